/** Describes the commands that take items from a list, a sorted set or a consumer group. */
import type { KvCommand, KvResult } from '@smalti/keyspace';
import type { KvStep } from '@smalti/keyspace/internal';
import type { Want } from '../context/wait-queues.ts';

/** A command counts as wanting at most this many items, so that sums stay exact. */
const MAX_WANTED_ITEMS = 2 ** 24;
const NO_WANTS: readonly Want[] = [];

/** Returns the items that a command, or the steps of a transaction, would take. */
export function wantsOf(command: KvCommand | KvStep): readonly Want[] {
  switch (command.op) {
    case 'pop':
      return createWants(command, command.keys, 'list', command.count ?? 1);
    case 'lmove':
      return createWants(command, [command.key], 'list', 1);
    case 'zpop':
      return createWants(command, command.keys, 'zset', command.count);
    case 'xreadgroup': {
      const keys = command.streams.flatMap(([key, after]) => (after === null ? [key] : []));
      return createWants(command, keys, 'stream', command.count || MAX_WANTED_ITEMS, command.group);
    }
    case 'transaction':
      return command.steps.flatMap(wantsOf);
    default:
      return NO_WANTS;
  }
}

function createWants(
  { db = 0 }: { readonly db?: number },
  keys: readonly string[],
  type: Want['type'],
  count: number,
  group = '',
): readonly Want[] {
  return count === 0
    ? NO_WANTS
    : keys.map((key) => ({ db, key, type, group, count: Math.min(count, MAX_WANTED_ITEMS) }));
}

/**
 * Returns the command without the keys that are not in `allowed`. Reads of a consumer's pending entries stay.
 */
export function restrictToKeys(command: KvCommand, allowed: ReadonlySet<string>): KvCommand {
  if (command.op === 'pop' || command.op === 'zpop')
    return { ...command, keys: command.keys.filter((key) => allowed.has(key)) };
  if (command.op !== 'xreadgroup') return command;
  return {
    ...command,
    streams: command.streams.filter(([key, after]) => after !== null || allowed.has(key)),
  };
}

/** Returns true if the command has a result even if it takes nothing. */
export function readsPending(command: KvCommand): boolean {
  return command.op === 'xreadgroup' && command.streams.some(([, after]) => after !== null);
}

/** Returns the result of a command that finds no item. */
export function emptyResultOf({ op }: KvCommand): KvResult {
  return op === 'zpop' ? { kind: 'scored', key: null, members: [] } : { kind: 'value', value: null };
}

export function isEmptyResult(result: KvResult): boolean {
  return result.kind === 'scored' ? result.key === null : result.kind === 'value' && result.value === null;
}
