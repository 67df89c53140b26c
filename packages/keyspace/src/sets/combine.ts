import type { Content } from '../entries/types.ts';
import type { Database } from '../machine/database.ts';
import { type KvResult, OK, TOO_MUCH } from '../machine/result.ts';

/** What is made of several sets: what is in all, in any, or in the first alone. */
export type Combination = 'inter' | 'union' | 'diff';

/**
 * Opens sets, null for those that are not there; or gives the error, also of one behind others that decide already. What is named again
 * changes nothing, unless it is taken away.
 */
export function openSets(
  database: Database,
  how: Combination,
  keys: readonly string[],
): readonly (Content | null)[] | KvResult {
  const sets: (Content | null)[] = [];
  for (const key of how === 'diff' ? keys : new Set(keys)) {
    const result = database.read(key, 'set', (found) => {
      sets.push(found);
      return OK;
    });
    if (result.kind === 'error') return result;
  }
  const size = sets.reduce((sum, each) => sum + (each?.size ?? 0), 0);
  return database.mayLook(size) ? sets : TOO_MUCH;
}

/** Members of the combination, in byte order. */
export function combine(how: Combination, sets: readonly (Content | null)[]): Iterable<string> {
  if (how === 'union') return union(sets.filter((each) => each !== null));
  const [first = null, ...others] = sets;
  if (how === 'diff') {
    return first === null
      ? []
      : filtered(first, (member) => !others.some((each) => each?.get(member) !== undefined));
  }
  const all = sets.filter((each) => each !== null).sort((a, b) => a.size - b.size);
  const [least, ...larger] = all;
  if (least === undefined || all.length < sets.length) return [];
  return filtered(least, (member) => larger.every((each) => each.get(member) !== undefined));
}

function union(sets: readonly Content[]): Iterable<string> {
  const [only, ...others] = sets;
  if (only === undefined) return [];
  if (others.length === 0) return filtered(only, () => true);
  const all = new Set<string>();
  for (const each of sets) for (const [member] of each.walk()) all.add(member);
  return [...all].sort();
}

function* filtered(set: Content, isIn: (member: string) => boolean): Iterable<string> {
  for (const [member] of set.walk()) if (isIn(member)) yield member;
}
