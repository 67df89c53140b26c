import { type Cost, plusWork, VISIT_WORK } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { Heap } from '../../operation/reads/heap.ts';
import type { Steps } from '../../operation/reads/listing.ts';
import { ANSWER_TOO_LARGE, type KvError, OK } from '../../operation/result.ts';
import type { Content, Entry } from '../../storage/entries/types.ts';
import type { KvItem } from '../../storage/values/item.ts';

/**
 * How several sets are combined: the members that are in all of them, in any of them, or only in the first.
 */
export type Combination = 'inter' | 'union' | 'diff';

/** The inputs of a combination; null for a key that is absent. */
export type Inputs = readonly (Content | null)[];

/**
 * A member of a combination (a union, intersection or difference). It comes with its item from each input
 * that contains it, in the order of the inputs.
 */
export interface Match {
  readonly member: string;
  readonly items: readonly (readonly [input: number, item: KvItem])[];
}

/**
 * Opens the sets. It checks the type of every key, even if earlier keys already determine the result. A
 * repeated key matters only in a difference.
 */
export function openSets(database: Database, how: Combination, keys: readonly string[]): Inputs | KvError {
  const sets: (Content | null)[] = [];
  for (const key of how === 'diff' ? keys : new Set(keys)) {
    const result = database.read(key, 'set', (found) => {
      sets.push(found);
      return OK;
    });
    if (result.kind === 'error') return result;
  }
  return database.mayLook(totalSize(sets)) ? sets : ANSWER_TOO_LARGE;
}

/** Returns the sum of the sizes. */
export function totalSize(inputs: Inputs): number {
  return inputs.reduce((sum, each) => sum + (each?.size ?? 0), 0);
}

/**
 * Returns the cost of a union, intersection or difference. It starts with the cost of visiting the inputs. If
 * that cost is within `maxWork`, the cost of the result is added.
 */
export function combinationCost(
  how: Combination,
  inputs: Inputs,
  maxWork: number,
  resultCost: (maxWork: number) => Cost,
): Cost {
  const sizes = inputs.map((each) => each?.size ?? 0);
  const candidates = how === 'diff' ? (sizes[0] ?? 0) : sizes.reduce((a, b) => Math.min(a, b), sizes[0] ?? 0);
  // A union merges its inputs through a heap, whose depth grows with the number of inputs.
  const visits =
    how === 'union' ? totalSize(inputs) * (32 - Math.clz32(inputs.length)) : candidates * inputs.length;
  const work = visits * VISIT_WORK;
  return work > maxWork ? { work } : plusWork(resultCost(maxWork - work), work);
}

/** Yields the members of the combination in byte order. Memory use depends only on the number of inputs. */
export function combine(how: Combination, inputs: Inputs): Steps<Match> {
  if (how === 'union') return union(inputs);
  return how === 'inter' ? intersection(inputs) : difference(inputs[0]?.walk() ?? [], inputs.slice(1));
}

/** Yields the entries whose member is in none of `others`, in the order in which they come. */
export function* difference(entries: Iterable<Entry>, others: Inputs): Steps<Match> {
  candidates: for (const [member, item] of entries) {
    for (const other of others) {
      yield;
      if (other?.get(member) !== undefined) continue candidates;
    }
    yield { member, items: [[0, item]] };
  }
}

function* intersection(inputs: Inputs): Steps<Match> {
  const smallest = inputs.reduce((a, b) => ((b?.size ?? 0) < (a?.size ?? 0) ? b : a), inputs[0] ?? null);
  candidates: for (const [member, own] of smallest?.walk() ?? []) {
    const items: [number, KvItem][] = [];
    for (const input of inputs) {
      if (input !== smallest) yield;
      const item = input === smallest ? own : input?.get(member);
      if (item === undefined) continue candidates;
      items.push([items.length, item]);
    }
    yield { member, items };
  }
}

/** A position in one input of a union. */
interface Cursor {
  readonly input: number;
  readonly rest: Iterator<Entry>;
  entry: Entry;
}

/** Merges the inputs, each of which is in byte order. */
function* union(inputs: Inputs): Steps<Match> {
  const cursors = new Heap<Cursor>(
    (a, b) => a.entry[0] < b.entry[0] || (a.entry[0] === b.entry[0] && a.input < b.input),
  );
  for (const [input, content] of inputs.entries()) {
    const rest = content?.walk();
    const first = rest?.next();
    if (rest !== undefined && first?.done === false) cursors.push({ input, rest, entry: first.value });
    yield;
  }
  let items: [number, KvItem][] = [];
  for (let cursor = cursors.top; cursor !== undefined; cursor = cursors.top) {
    const [member, item] = cursor.entry;
    items.push([cursor.input, item]);
    const next = cursor.rest.next();
    if (next.done === true) {
      cursors.pop();
    } else {
      cursor.entry = next.value;
      cursors.replaceTop(cursor);
    }
    if (cursors.top?.entry[0] === member) {
      yield;
    } else {
      yield { member, items };
      items = [];
    }
  }
}
