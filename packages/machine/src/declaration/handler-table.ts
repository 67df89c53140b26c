// This file validates the declaration that a user passes to `defineMachine` or `defineService`, and converts
// it into a table in which replicas look up handlers by name. An invalid declaration throws here, before any
// replica exists.
import { SmaltiError } from '@smalti/core';
import { isOptionsObject, versionsOf } from '@smalti/core-internal';
import { ACTION_OPTIONS, type Action, parseAction } from './action-options.ts';
import { type IndexDeclaration, parseIndexes } from './map-declarations.ts';
import type { InputSchema, MachineDeclaration } from './types.ts';

export type Handler = (state: object, input: unknown, context?: object) => unknown;

type Declaration = MachineDeclaration<unknown, unknown, unknown> & {
  readonly logWritesSince?: number;
  readonly actions?: unknown;
};

/** A command or query whose declaration has been validated. */
export interface Operation {
  /** The handlers, newest first, each with the first machine version in which it applies. */
  readonly handlers: readonly { readonly since: number; readonly run: Handler }[];
  /** The version of the oldest handler. */
  readonly since: number;
  readonly schema: InputSchema | undefined;
  readonly grows: boolean;
  /** True for a command or query of a service that only members may call. */
  readonly internal: boolean;
}

/** The checked declaration of a machine, which all its replicas in a process share. */
export interface HandlerTable {
  readonly name: string;
  /** The signature is part of the group id, so it includes neither the version nor the handlers. */
  readonly signature: string;
  readonly version: number;
  readonly oldestVersion: number;
  /** Only a service uses this version. */
  readonly logWritesSince: number;
  readonly maps: readonly string[];
  readonly indexes: readonly IndexDeclaration[];
  readonly commands: ReadonlyMap<string, Operation>;
  readonly queries: ReadonlyMap<string, Operation>;
  readonly actions: ReadonlyMap<string, Action>;
}

/** Smalti's own maps and calls start with this character, which no declared name can have. */
export const HIDDEN_PREFIX = '@';

/** Identifies the encoding of values, commands and snapshot items. It is part of the machine's signature. */
export const ENCODING_ID = 'defined/1';
const MACHINE_OPTIONS = {
  argument: ['name', 'version', 'oldestVersion', 'state', 'commands', 'queries'],
  commands: ['run', 'schema', 'grows'],
  queries: ['run', 'schema'],
};
const SERVICE_OPTIONS = {
  argument: [...MACHINE_OPTIONS.argument, 'logWritesSince', 'actions', 'repeat'],
  commands: [...MACHINE_OPTIONS.commands, 'internal'],
  queries: [...MACHINE_OPTIONS.queries, 'internal'],
};
const MACHINE_NAME_PATTERN = /^[\x21-\x7e]{1,128}$/;
export const MEMBER_NAME_PATTERN = /^[\p{L}_$][\p{L}\p{N}_$.:-]{0,127}$/u;

/**
 * Checks a declaration, also for programs without type checking.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function createHandlerTable(
  definer: 'defineMachine' | 'defineService',
  declaration: object,
): HandlerTable {
  try {
    return parseDeclaration(
      declaration as Declaration,
      definer === 'defineService' ? SERVICE_OPTIONS : MACHINE_OPTIONS,
    );
  } catch (error) {
    throw error instanceof SmaltiError ? invalid(`${definer}: ${error.message}`) : error;
  }
}

function parseDeclaration(declaration: Declaration, known: typeof MACHINE_OPTIONS): HandlerTable {
  checkKeys('the argument', declaration, known.argument);
  const { name, state, commands, queries = {}, actions = {}, logWritesSince = 1 } = declaration;
  if (typeof name !== 'string' || !MACHINE_NAME_PATTERN.test(name))
    throw invalid('name must be 1 to 128 ASCII characters without spaces, such as example.com/bank');
  const { newest: version, oldest: oldestVersion } = checkedVersions(declaration);
  if (!Number.isInteger(logWritesSince) || logWritesSince < 1 || logWritesSince > version)
    throw invalid(
      `logWritesSince is ${logWritesSince}, but must be an integer from 1 to version, which is ${version}`,
    );
  const indexes: IndexDeclaration[] = [];
  const maps = parseMembers('state', state).map(([map, declared]) => {
    if (!isOptionsObject(declared) || declared.kind !== 'map')
      throw invalid(`state.${map} must be declared with mapOf(); a map always starts empty`);
    indexes.push(...parseIndexes(map, declared, MEMBER_NAME_PATTERN));
    if (indexes.length > 0 && known !== SERVICE_OPTIONS)
      throw invalid(
        `state.${map} has an index, which only defineService keeps: use that, or remove the index`,
      );
    return map;
  });
  const operations = (kind: 'commands' | 'queries', declared: unknown) =>
    new Map(
      parseMembers(kind, declared).map(([key, each]) => [
        key,
        parseOperation(kind, key, each, version, known),
      ]),
    );
  const commandsByName = operations('commands', commands);
  return {
    name,
    signature: `${name}/${ENCODING_ID}`,
    version,
    oldestVersion,
    logWritesSince,
    maps,
    indexes,
    commands: commandsByName,
    queries: operations('queries', queries),
    actions: new Map(
      parseMembers('actions', actions).map(([key, each]) => [key, checkedAction(key, each, commandsByName)]),
    ),
  };
}

function checkedVersions(declaration: Parameters<typeof versionsOf>[0]) {
  try {
    return versionsOf(declaration);
  } catch (error) {
    throw invalid(`invalid version or oldestVersion: ${(error as Error).message}`);
  }
}

function parseOperation(
  kind: 'commands' | 'queries',
  name: string,
  declared: unknown,
  newest: number,
  known: typeof MACHINE_OPTIONS,
): Operation {
  const path = `${kind}.${name}`;
  // The typed calls are methods of one object. If that object had a method named `then`, `await` would call
  // it.
  if (name === 'then') throw invalid(`${path} is a reserved name`);
  const options = isOptionsObject(declared) ? declared : { run: declared };
  checkKeys(path, options, known[kind]);
  const { run, schema, grows = true, internal = false } = options;
  if (typeof internal !== 'boolean') throw invalid(`${path}.internal must be true or false`);
  if (typeof grows !== 'boolean') throw invalid(`${path}.grows must be true or false`);
  if (schema !== undefined && !isSchema(schema))
    throw invalid(`${path}.schema must be a Standard Schema, as those of Zod, Valibot and ArkType are`);
  const asyncAdvice =
    known === SERVICE_OPTIONS && kind === 'commands'
      ? 'declare asynchronous work under actions, and start it with schedule'
      : 'do asynchronous work before the call';
  const handlers = Object.entries(kind === 'commands' && isOptionsObject(run) ? run : { 1: run })
    .map(([version, handler]) => {
      const since = Number(version);
      if (!/^[1-9]\d*$/.test(version) || since > newest)
        throw invalid(`${path} has a handler for version ${version}, but the machine's version is ${newest}`);
      return { since, run: checkedHandler(path, handler, asyncAdvice) };
    })
    .sort((a, b) => b.since - a.since);
  const oldest = handlers.at(-1);
  if (oldest === undefined) throw invalid(`${path}.run has no handler`);
  return { handlers, since: oldest.since, schema, grows, internal };
}

function checkedAction(name: string, declared: unknown, commands: HandlerTable['commands']): Action {
  const path = `actions.${name}`;
  if (commands.has(name)) throw invalid(`${path} has the name of a command: rename one of them`);
  const options = isOptionsObject(declared) ? declared : { run: declared };
  checkKeys(path, options, ACTION_OPTIONS);
  return parseAction(path, options, commands);
}

function checkedHandler(path: string, handler: unknown, asyncAdvice: string): Handler {
  if (typeof handler !== 'function')
    throw invalid(`${path} must be a function, or an object whose run property is a function`);
  if (/Async|Generator/.test(handler.constructor.name))
    throw invalid(`${path} must be synchronous, and not a generator: ${asyncAdvice}`);
  return handler as Handler;
}

function parseMembers(path: string, members: unknown): [string, unknown][] {
  if (!isOptionsObject(members)) throw invalid(`${path} must be an object`);
  const bad = Object.keys(members).find((name) => !MEMBER_NAME_PATTERN.test(name));
  if (bad !== undefined)
    throw invalid(`${path} has the invalid name ${JSON.stringify(bad)}: use a JavaScript identifier`);
  return Object.entries(members);
}

function checkKeys(path: string, options: unknown, known: readonly string[]): void {
  if (!isOptionsObject(options)) throw invalid(`${path} must be an object`);
  const unknown = Object.keys(options).find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw invalid(`${path} has the unknown option ${unknown}; the options are ${known.join(', ')}`);
}

function isSchema(value: unknown): value is InputSchema {
  return typeof (value as Partial<InputSchema> | null)?.['~standard']?.validate === 'function';
}

function invalid(text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', text);
}
