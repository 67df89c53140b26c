import { SmaltiError } from '@smalti/core';
import { isOptionsObject, versionsOf } from '@smalti/core/internal';
import type { CommandContext, InputSchema, MachineDeclaration } from './types.ts';

export type Handler = (state: object, input: unknown, context?: CommandContext) => unknown;

/** A command or query whose declaration has been validated. */
export interface Operation {
  /** The handlers, newest first, each with the first machine version in which it applies. */
  readonly handlers: readonly { readonly since: number; readonly run: Handler }[];
  /** The version of the oldest handler. */
  readonly since: number;
  readonly schema: InputSchema | undefined;
  readonly grows: boolean;
}

/** The checked declaration of a machine, which all its replicas in a process share. */
export interface HandlerTable {
  readonly name: string;
  readonly version: number;
  readonly oldestVersion: number;
  readonly maps: readonly string[];
  readonly commands: ReadonlyMap<string, Operation>;
  readonly queries: ReadonlyMap<string, Operation>;
}

const MACHINE_NAME_PATTERN = /^[\x21-\x7e]{1,128}$/;
const MEMBER_NAME_PATTERN = /^[\p{L}_$][\p{L}\p{N}_$.:-]{0,127}$/u;

/** Checks a declaration, also for programs without type checking. @throws SmaltiError `BAD_OPTION`. */
export function createHandlerTable(declaration: MachineDeclaration<unknown, unknown, unknown>): HandlerTable {
  checkKeys('the argument', declaration, [
    'name',
    'version',
    'oldestVersion',
    'state',
    'commands',
    'queries',
  ]);
  const { name, state, commands, queries = {} } = declaration;
  if (typeof name !== 'string' || !MACHINE_NAME_PATTERN.test(name))
    throw invalid('name must be 1 to 128 ASCII characters without spaces, such as example.com/bank');
  const { newest: version, oldest: oldestVersion } = checkedVersions(declaration);
  const maps = parseMembers('state', state).map(([map, declared]) => {
    if (!isOptionsObject(declared) || declared.kind !== 'map')
      throw invalid(`state.${map} must be declared with mapOf(); a map always starts empty`);
    return map;
  });
  const operations = (kind: 'commands' | 'queries', declared: unknown) =>
    new Map(
      parseMembers(kind, declared).map(([key, each]) => [key, parseOperation(kind, key, each, version)]),
    );
  return {
    name,
    version,
    oldestVersion,
    maps,
    commands: operations('commands', commands),
    queries: operations('queries', queries),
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
): Operation {
  const path = `${kind}.${name}`;
  // The typed calls are methods of one object. If that object had a method named `then`, `await` would call it.
  if (name === 'then') throw invalid(`${path} is a reserved name`);
  const options = isOptionsObject(declared) ? declared : { run: declared };
  checkKeys(path, options, kind === 'commands' ? ['run', 'schema', 'grows'] : ['run', 'schema']);
  const { run, schema, grows = true } = options;
  if (typeof grows !== 'boolean') throw invalid(`${path}.grows must be true or false`);
  if (schema !== undefined && !isSchema(schema))
    throw invalid(`${path}.schema must be a Standard Schema, as those of Zod, Valibot and ArkType are`);
  const handlers = Object.entries(kind === 'commands' && isOptionsObject(run) ? run : { 1: run })
    .map(([version, handler]) => {
      const since = Number(version);
      if (!/^[1-9]\d*$/.test(version) || since > newest)
        throw invalid(`${path} has a handler for version ${version}, but the machine's version is ${newest}`);
      return { since, run: checkedHandler(path, handler) };
    })
    .sort((a, b) => b.since - a.since);
  const oldest = handlers.at(-1);
  if (oldest === undefined) throw invalid(`${path}.run has no handler`);
  return { handlers, since: oldest.since, schema, grows };
}

function checkedHandler(path: string, handler: unknown): Handler {
  if (typeof handler !== 'function')
    throw invalid(`${path} must be a function, or an object whose run property is a function`);
  if (/Async|Generator/.test(handler.constructor.name))
    throw invalid(`${path} must be synchronous, and not a generator: do asynchronous work before the call`);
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
  return new SmaltiError('BAD_OPTION', `defineMachine: ${text}`);
}
