import { Console } from 'node:console';
import { inspect } from 'node:util';
import { type LogFields, type Logger, SmaltiError, silentLogger } from '@smalti/core';
import { printable } from './printable.ts';

/** A logger that takes the fields first, as pino does. */
export interface FieldsFirstLogger {
  /** Logs a detail that matters only for diagnosis. */
  debug(fields: object, message: string): void;
  /** Logs an event of normal operation. */
  info(fields: object, message: string): void;
  /** Logs a problem despite which the node continues. */
  warn(fields: object, message: string): void;
  /** Logs a failure that needs an operator's attention. */
  error(fields: object, message: string): void;
  /** Returns a logger that adds the given fields to each message. */
  child(fields: object): FieldsFirstLogger;
}

/**
 * Adapts a pino-style logger to the `Logger` port. A field named `error` is renamed to `err`, which pino
 * serializes in full.
 */
export function adaptLogger(logger: FieldsFirstLogger): Logger {
  return {
    debug: (message, fields) => logger.debug(renameErrorField(fields), message),
    info: (message, fields) => logger.info(renameErrorField(fields), message),
    warn: (message, fields) => logger.warn(renameErrorField(fields), message),
    error: (message, fields) => logger.error(renameErrorField(fields), message),
    with: (fields) => adaptLogger(logger.child(renameErrorField(fields))),
  };
}

/** Prints fields on one line, except for multi-line values such as stack traces. */
const INSPECT_OPTIONS = Object.freeze({ breakLength: Number.POSITIVE_INFINITY, compact: true, depth: 4 });

/**
 * Returns the text that follows a message. A user's text can be in the stack of an error, whose lines are
 * therefore indented.
 */
function formatFields(fields: LogFields): string {
  if (Object.keys(fields).length === 0) return '';
  return ` ${inspect(fields, INSPECT_OPTIONS).split('\n').map(printable).join('\n  ')}`;
}

function createStderrLogger(common: LogFields): Logger {
  const write = (level: string, message: string, fields?: LogFields): void => {
    process.stderr.write(`smalti ${level}: ${printable(message)}${formatFields({ ...common, ...fields })}\n`);
  };
  return {
    debug: () => {},
    info: () => {},
    warn: (message, fields) => write('warning', message, fields),
    error: (message, fields) => write('error', message, fields),
    with: (fields) => createStderrLogger({ ...common, ...fields }),
  };
}

/**
 * Writes warnings and errors to stderr, one line each, and drops the rest. It is the default logger, so that
 * problems which keep a node out of its group are visible without any configuration. Control characters are
 * escaped, and only the indented stack of an error takes further lines.
 */
export const stderrLogger: Logger = createStderrLogger({});

function renameErrorField(fields: LogFields = {}): object {
  if (!('error' in fields)) return fields;
  const { error, ...others } = fields;
  return { ...others, err: error };
}

/** A logger that takes the message first, as `console` and winston do. Every method is optional. */
export interface MessageFirstLogger {
  /** Logs a detail that matters only for diagnosis. */
  debug?(message: string, fields?: LogFields): unknown;
  /** Logs an event of normal operation. */
  info?(message: string, fields?: LogFields): unknown;
  /** Logs a problem despite which the node continues. */
  warn?(message: string, fields?: LogFields): unknown;
  /** Logs a failure that needs an operator's attention. */
  error?(message: string, fields?: LogFields): unknown;
  /** Stands in for `info` if the logger has no `info` method. */
  log?(message: string, fields?: LogFields): unknown;
  /** Returns a logger that adds the given fields to each message. */
  with?(fields: LogFields): LoggerLike;
}

/**
 * The values that a `logger` option accepts: `console`, pino, winston, bunyan, a `Logger`, or an object with
 * some of their methods.
 */
export type LoggerLike =
  | Logger
  | MessageFirstLogger
  | {
      /** Returns a logger that adds the given fields to each message. */
      child(...args: never[]): unknown;
    };

type Level = 'debug' | 'info' | 'warn' | 'error';
type Methods = Readonly<Record<string, unknown>>;

/**
 * The logger methods that can write each level, in order of preference. A line is dropped if the logger has
 * none of the methods for its level.
 */
const METHODS_BY_LEVEL: Readonly<Record<Level, readonly string[]>> = {
  debug: ['debug'],
  info: ['info', 'log'],
  warn: ['warn', 'warning', 'info', 'log'],
  error: ['error', 'warn', 'warning', 'info', 'log'],
};

/** Loggers that never throw, and so need no second wrapper. */
const safeLoggers = new WeakSet<object>([silentLogger, stderrLogger]);

/**
 * Converts the value of a `logger` option to a `Logger` that never throws. `false` logs nothing; `true`, null
 * and undefined give `fallback`; a function receives every line from `info` up.
 *
 * @throws SmaltiError `BAD_OPTION` if the value has no logging method.
 */
export function toLogger(given: LoggerLike | boolean | null | undefined, fallback = stderrLogger): Logger {
  if (given === undefined || given === null || given === true) return fallback;
  if (given === false) return silentLogger;
  if (safeLoggers.has(given)) return given as Logger;
  const target = Object(given) as Methods;
  if ([...METHODS_BY_LEVEL.error, ...METHODS_BY_LEVEL.debug].some((name) => hasMethod(target, name)))
    return wrapLogger(target, {});
  if (typeof given === 'function') return wrapLogger({ info: given }, {});
  throw new SmaltiError(
    'BAD_OPTION',
    `logger ${inspect(given, { depth: 0 })}: must have a debug, info, warn or error method; pass console, or a pino or winston logger`,
    { details: { option: 'logger' } },
  );
}

function hasMethod(target: Methods, method: string): boolean {
  return typeof target[method] === 'function';
}

/** @param bound fields to add to every line, used if `target` cannot create a child logger with them. */
function wrapLogger(target: Methods, bound: LogFields): Logger {
  const toArguments = chooseCallConvention(target);
  const writer = (level: Level) => (message: string, fields?: LogFields) => {
    try {
      const method = METHODS_BY_LEVEL[level].find((name) => hasMethod(target, name));
      if (method === undefined) return;
      const args = toArguments(printable(message), { ...bound, ...fields });
      const result: unknown = Reflect.apply(target[method] as () => unknown, target, args);
      if (result instanceof Promise) result.catch(() => {});
    } catch {
      // The line is lost. A broken logger must not stop the node, and there is no other log to report it to.
    }
  };
  const logger: Logger = {
    debug: writer('debug'),
    info: writer('info'),
    warn: writer('warn'),
    error: writer('error'),
    with(fields) {
      try {
        const child = (target as MessageFirstLogger).with?.(fields);
        if (child) return wrapLogger(Object(child) as Methods, bound);
      } catch {
        // If no child logger can be created, the fields are added to each line instead.
      }
      return wrapLogger(target, { ...bound, ...fields });
    },
  };
  safeLoggers.add(logger);
  return logger;
}

/**
 * Chooses the calling convention. pino and bunyan have `child` and take the fields first; winston has `child`
 * too, but also `log`.
 */
function chooseCallConvention(target: Methods): (message: string, fields: LogFields) => unknown[] {
  // A console would print the text of an error as it is, and take a % in the message for a placeholder.
  if (Object.is(target, console) || target instanceof Console)
    return (message, fields) => [message + formatFields(fields)];
  if (hasMethod(target, 'with') || !hasMethod(target, 'child')) {
    return (message, fields) => (Object.keys(fields).length === 0 ? [message] : [message, fields]);
  }
  if (hasMethod(target, 'bindings') || !hasMethod(target, 'log'))
    return (message, fields) => [renameErrorField(fields), message];
  return (message, fields) => [message, withPlainErrors(fields)];
}

/** winston writes fields as JSON, which would drop the message and stack of an error. */
function withPlainErrors(fields: LogFields): LogFields {
  const plain = (value: unknown): unknown =>
    value instanceof Error
      ? { ...value, name: value.name, message: value.message, stack: value.stack }
      : value;
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, plain(value)]));
}
