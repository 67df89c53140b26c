import type { PackedMap } from '../packed/index.ts';
import { OrderedTree, orderBy, textOrder } from '../tree/index.ts';
import type { KvInteger } from './integer.ts';

/** Strings at keys, in the unsigned byte order of those. */
export type OrderedMap = PackedMap;

/** Something at latin1 strings, in the unsigned byte order of those. */
export type MapOf<Value> = OrderedTree<string, Value>;

/** An empty one. */
export function mapOf<Value>(): MapOf<Value> {
  return new OrderedTree<string, Value>(textOrder);
}

/** A key and when it expires, in milliseconds of group time. */
export interface Deadline {
  readonly at: KvInteger;
  readonly key: string;
}

/** The keys that expire, the earliest first. */
export type DeadlineSet = OrderedTree<Deadline, undefined>;

/** An empty set. */
export function deadlineSet(): DeadlineSet {
  return new OrderedTree<Deadline, undefined>(timeOrder);
}

/** Keys by a number of each: one, or several of the same number. */
export type HashMap = OrderedTree<number, string | readonly string[]>;

/** An empty map. */
export function hashMap(): HashMap {
  return new OrderedTree<number, string | readonly string[]>(hashOrder);
}

// Numbers and bigints compare exactly.
const timeOrder = orderBy<Deadline>((a, b) => a.at < b.at || (a.at === b.at && a.key < b.key));
const hashOrder = orderBy<number>((a, b) => a < b);
