/*
 * This file parses the arguments of `smalti rows`, `smalti drop-index`, `smalti command` and `smalti query`.
 * It checks only their form: the node validates the names of maps and handlers, and the input.
 */
import { checks, type Flags, readFlag, UsageError } from '@smalti/node/internal';
import { MAX_LIST_LIMIT } from './job-command.ts';

/** A command that lists the rows of a service's map or, without `map`, its maps and handlers. */
export interface RowsCommand {
  readonly name: 'rows';
  readonly map: string | null;
  readonly prefix: string | null;
  /** A key or, with an index, a cursor. */
  readonly after: string | null;
  readonly limit: number;
  /** The name of an index, or its fields joined by commas. */
  readonly index: string | null;
  /** The values of the index's first fields, as the JSON that was typed. */
  readonly where: string | null;
  readonly reverse: boolean;
}

export interface DropIndexCommand {
  readonly name: 'drop-index';
  readonly map: string;
  readonly index: string;
  readonly isUniqueOnly: boolean;
}

/** A command that calls a handler of a service. */
export interface CallCommand {
  readonly name: 'command' | 'query';
  readonly handler: string;
  /** The JSON as it was typed, `-` for standard input, or null for no input. */
  readonly input: string | null;
}

export type ServiceCommand = RowsCommand | DropIndexCommand | CallCommand;

export const DEFAULT_ROW_LIMIT = 100;

export function isServiceCommandName(name: string): name is ServiceCommand['name'] {
  return name === 'rows' || name === 'drop-index' || name === 'command' || name === 'query';
}

export function isServiceCommand(command: { readonly name: string }): command is ServiceCommand {
  return isServiceCommandName(command.name);
}

/** @throws UsageError */
export function parseServiceCommand(
  name: ServiceCommand['name'],
  [first, input]: readonly string[],
  flags: Flags,
): ServiceCommand {
  if (name === 'drop-index') return parseDropIndex(first ?? '', input ?? '', flags);
  if (name !== 'rows') {
    if (!first) throw new UsageError('NAME', undefined, 'is empty: smalti rows lists the names');
    return { name, handler: first, input: input ?? null };
  }
  const pageFlag = ['prefix', 'after', 'limit', 'index', 'where', 'reverse'].find(
    (flag) => flags[flag] !== undefined,
  );
  if (first === undefined && pageFlag !== undefined)
    throw new UsageError(`--${pageFlag}`, undefined, 'needs the name of a map: smalti rows lists them');
  // Keys are taken as they are: they may be empty, or have spaces at their ends.
  const {
    prefix = null,
    after = null,
    index = null,
    where = null,
  } = flags as Readonly<Record<string, string | undefined>>;
  const reverse = readFlag(flags, 'reverse', checks.flag, false);
  if (index === null && (where !== null || reverse))
    throw new UsageError(
      reverse ? '--reverse' : '--where',
      undefined,
      'needs --index: smalti rows lists the indexes',
    );
  if (index !== null && prefix !== null)
    throw new UsageError('--prefix', undefined, 'cannot be given with --index: select the rows with --where');
  const limit = readFlag(flags, 'limit', checks.wholeNumber(1, MAX_LIST_LIMIT), DEFAULT_ROW_LIMIT);
  return { name, map: first ?? null, prefix, after, limit, index, where, reverse };
}

function parseDropIndex(map: string, index: string, flags: Flags): DropIndexCommand {
  // The command accepts unknown flags as arguments, but no map starts with a hyphen, and no field with two.
  const flag = map.startsWith('-') ? map : index.startsWith('--') ? index : null;
  if (flag !== null)
    throw new UsageError(
      flag.replace(/=.*/s, ''),
      undefined,
      'is no flag of this command: use smalti drop-index MAP FIELDS [--unique]',
    );
  return { name: 'drop-index', map, index, isUniqueOnly: readFlag(flags, 'unique', checks.flag, false) };
}
