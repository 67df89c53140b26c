import { inspect } from 'node:util';
import type { LogFields, Logger } from '@smalti/core';

/** What a logger like pino offers. */
export interface FieldsFirstLogger {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
  child(fields: object): FieldsFirstLogger;
}

/** The logger port on a logger like pino. An `error` among the fields is called `err`, which pino writes in full. */
export function adaptLogger(logger: FieldsFirstLogger): Logger {
  return {
    debug: (message, fields) => logger.debug(named(fields), message),
    info: (message, fields) => logger.info(named(fields), message),
    warn: (message, fields) => logger.warn(named(fields), message),
    error: (message, fields) => logger.error(named(fields), message),
    with: (fields) => adaptLogger(logger.child(named(fields))),
  };
}

/** On one line, but for what has lines of its own, such as the stack of an error. */
const INSPECTION = Object.freeze({ breakLength: Number.POSITIVE_INFINITY, compact: true, depth: 4 });

function onStderr(common: LogFields): Logger {
  const say = (level: string, message: string, fields?: LogFields): void => {
    const all = { ...common, ...fields };
    const more = Object.keys(all).length === 0 ? '' : ` ${inspect(all, INSPECTION)}`;
    process.stderr.write(`smalti ${level}: ${message}${more}\n`);
  };
  return {
    debug: () => {},
    info: () => {},
    warn: (message, fields) => say('warning', message, fields),
    error: (message, fields) => say('error', message, fields),
    with: (fields) => onStderr({ ...common, ...fields }),
  };
}

/**
 * Warnings and errors, a line each, on stderr; the rest is dropped. For programs that have not chosen a logger: what keeps a
 * node from its group must not stay unsaid.
 */
export const stderrLogger: Logger = onStderr({});

function named(fields: LogFields = {}): object {
  if (!('error' in fields)) return fields;
  const { error, ...others } = fields;
  return { ...others, err: error };
}
