import { DATA_TYPES } from '../storage/data-types.ts';
import type { Content, Type } from '../storage/entries/types.ts';
import { textOf } from '../storage/values/item.ts';
import type { Database } from './database.ts';
import { itemBytes, type Steps } from './reads/listing.ts';
import type { KvScored } from './result.ts';

/*
 * Costs decide whether a logged command is applied, so every number here and in the operations' `cost`
 * functions is part of the definition of state machine version 4. A cost may depend on what the state holds,
 * but never on how it is stored or on how an operation is implemented.
 */

/**
 * The cost of running an operation on the current state, in addition to the cost that is evident from the
 * operation's arguments.
 */
export interface Cost {
  /** The CPU work, in units of about a microsecond. */
  readonly work: number;
  /** Memory that is needed while the operation runs. */
  readonly temporaryBytes?: number;
  /** Memory of the result, which is needed until the reply to the whole entry is built. */
  readonly answerBytes?: number;
  /** Memory by which the state grows. */
  readonly retainedBytes?: number;
  /**
   * A key for which this cost has to be paid only once. After the cost is charged, `isOneTimeCostPaid`
   * returns true for the key, until the key is evicted from the short list of recently paid keys.
   */
  readonly paysFor?: string;
}

export const FREE: Cost = Object.freeze({ work: 0 });

/** The work of comparing one element of a list. */
export const SCAN_WORK = 1 / 8;
/** The work of visiting one member of an input of a union, intersection or difference. */
export const VISIT_WORK = 1 / 2;
/** The work of returning one item. */
const ANSWER_WORK = 2;
/**
 * The work of finding a member of a sorted set from its place in the order of scores, or of choosing a member
 * at random.
 */
const LOOKUP_WORK = 6;
/** The work of adding or removing one member. */
export const WRITE_WORK: Readonly<Record<Type, number>> = { hash: 1, list: 1, set: 1, zset: 5, stream: 1 };
/** The work of storing one member in a new collection that is built in order. */
const STORE_WORK = { set: 1, zset: 3 } as const;
/** Copying this many bytes is one unit of work. */
export const BYTES_PER_WORK = 512;

/** The temporary memory of one member that is returned or moved. */
const TEMP_BYTES_PER_ITEM = 192;
/** The temporary memory of one member that is removed. */
const TEMP_BYTES_PER_REMOVAL = 64;
/** An item longer than this is shared with the state rather than copied into the reply. */
const MAX_COPIED_BYTES = 16 * 1024;

/**
 * Returns the cost of an operation on the collection at `key`. The cost is zero if the key holds no
 * collection of that type.
 */
export function costAt(database: Database, key: string, type: Type, cost: (found: Content) => Cost): Cost {
  const found = database.read(key, type, (content) => (content === null ? FREE : cost(content)));
  return 'kind' in found ? FREE : found;
}

/** Returns the cost of an operation on the first of `keys` that exists. */
export function costAtFirst(
  database: Database,
  keys: readonly string[],
  type: Type,
  cost: (found: Content) => Cost,
): Cost {
  const key = keys.find((each) => database.typeOf(each) !== null);
  return key === undefined ? FREE : costAt(database, key, type, cost);
}

/** Returns `cost` with more work. */
export function plusWork(cost: Cost, work: number): Cost {
  return { ...cost, work: cost.work + work };
}

/**
 * Returns the cost of returning the items. It stops counting above `maxWork`.
 * @param workEach is added for each item.
 */
export function answerCost(items: Steps<string | KvScored | null>, maxWork: number, workEach = 0): Cost {
  let [work, answerBytes] = [0, 0];
  for (const item of items) {
    if (item === undefined) continue;
    work += ANSWER_WORK + workEach + (typeof item === 'string' ? 0 : LOOKUP_WORK);
    answerBytes += TEMP_BYTES_PER_ITEM + Math.min(itemBytes(item), MAX_COPIED_BYTES);
    if (work > maxWork) break;
  }
  return { work, answerBytes };
}

/** Returns the cost of returning `count` items that are short, or that are not copied. */
export function itemsCost(count: number): Cost {
  return { work: count * ANSWER_WORK, answerBytes: count * TEMP_BYTES_PER_ITEM };
}

/**
 * Returns the cost of choosing and returning members at random.
 * @param count is negative to allow repetitions.
 */
export function sampleCost(found: Content, count: number): Cost {
  const chosen = count < 0 ? -count : Math.min(count, found.size);
  const { size } = found.stored;
  // While a hash holds expired fields, each random choice scans the hash.
  const search = size === found.size ? LOOKUP_WORK : size * SCAN_WORK;
  const bytes = 2 * TEMP_BYTES_PER_ITEM + Math.min(found.bytes / size, MAX_COPIED_BYTES);
  return { work: chosen * (ANSWER_WORK + search), answerBytes: chosen * bytes };
}

/** Returns the cost of removing members one by one. */
export function removalCost(type: Type, count: number): Cost {
  return { work: count * WRITE_WORK[type], temporaryBytes: count * TEMP_BYTES_PER_REMOVAL };
}

/**
 * Returns the cost of removing a range. If the range covers most of the collection, the collection is rebuilt
 * from the remaining members instead.
 */
export function rangeRemovalCost(type: Type, removed: number, size: number): Cost {
  const kept = size - removed;
  return removed <= kept ? removalCost(type, removed) : rebuildCost(type, kept);
}

/** Returns the cost of building a collection again from `count` of its members. */
export function rebuildCost(type: Type, count: number): Cost {
  return { work: count * WRITE_WORK[type], temporaryBytes: count * TEMP_BYTES_PER_ITEM };
}

/**
 * Returns the cost of replacing the key `to` by a collection of these members. It stops counting above
 * `maxWork`.
 */
export function storeCost(
  database: Database,
  to: string,
  type: 'set' | 'zset',
  members: Steps<string | KvScored>,
  maxWork: number,
): Cost {
  let [count, bytes, work] = [0, 0, 0];
  for (const member of members) {
    if (member === undefined) continue;
    count += 1;
    bytes += itemBytes(member) + (type === 'zset' ? 11 : 2);
    work = count * STORE_WORK[type] + bytes / BYTES_PER_WORK;
    if (work > maxWork) break;
  }
  const stored = DATA_TYPES[type].size(count, bytes);
  const retainedBytes = Math.max(0, stored - bytesAt(database, to));
  // The old value of `to` stays in memory until the new one is complete.
  return { work, retainedBytes, temporaryBytes: stored - retainedBytes + count * TEMP_BYTES_PER_ITEM };
}

/** Returns the work of looking up `count` members of a sorted set, and sorting them by name. */
export function sortingWork(count: number): number {
  return count * (LOOKUP_WORK + ANSWER_WORK);
}

/** Returns the memory of the value at `key`. */
export function bytesAt(database: Database, key: string): number {
  const type = database.typeOf(key);
  if (type === null) return 0;
  if (type === 'string') return textOf(database.item(key) ?? '').length;
  const bytes = database.read(key, type, (found) =>
    DATA_TYPES[type].size(found?.stored.size ?? 0, found?.bytes ?? 0),
  );
  return typeof bytes === 'number' ? bytes : 0;
}
