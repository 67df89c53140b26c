/*
 * This file parses the arguments of `smalti rows`, `smalti command` and `smalti query`. It checks only their
 * form: the node validates the names of maps and handlers, and the input.
 */
import { checks, type Flags, readFlag, UsageError } from '@smalti/node/internal';
import { MAX_LIST_LIMIT } from './job-command.ts';

/** A command that lists the rows of a service's map or, without `map`, its maps and handlers. */
export interface RowsCommand {
  readonly name: 'rows';
  readonly map: string | null;
  readonly prefix: string | null;
  readonly after: string | null;
  readonly limit: number;
}

/** A command that calls a handler of a service. */
export interface CallCommand {
  readonly name: 'command' | 'query';
  readonly handler: string;
  /** The JSON as it was typed, `-` for standard input, or null for no input. */
  readonly input: string | null;
}

export type ServiceCommand = RowsCommand | CallCommand;

export const DEFAULT_ROW_LIMIT = 100;

export function isServiceCommandName(name: string): name is ServiceCommand['name'] {
  return name === 'rows' || name === 'command' || name === 'query';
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
  if (name !== 'rows') {
    if (!first) throw new UsageError('NAME', undefined, 'is empty: smalti rows lists the names');
    return { name, handler: first, input: input ?? null };
  }
  const pageFlag = ['prefix', 'after', 'limit'].find((flag) => flags[flag] !== undefined);
  if (first === undefined && pageFlag !== undefined)
    throw new UsageError(`--${pageFlag}`, undefined, 'needs the name of a map: smalti rows lists them');
  // Keys are taken as they are: they may be empty, or have spaces at their ends.
  const { prefix = null, after = null } = flags as { readonly prefix?: string; readonly after?: string };
  const limit = readFlag(flags, 'limit', checks.wholeNumber(1, MAX_LIST_LIMIT), DEFAULT_ROW_LIMIT);
  return { name, map: first ?? null, prefix, after, limit };
}
