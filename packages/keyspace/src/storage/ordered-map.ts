import type { PackedMap } from './packed/index.ts';
import { OrderedTree, orderBy, textOrder } from './tree/index.ts';
import type { KvInteger } from './values/integer.ts';

/** A map from keys to strings, in the unsigned byte order of the keys. */
export type OrderedMap = PackedMap;

/** A map with latin1 keys, in their unsigned byte order. */
export type MapOf<Value> = OrderedTree<string, Value>;

/** Creates an empty map. */
export function createMap<Value>(): MapOf<Value> {
  return new OrderedTree<string, Value>(textOrder);
}

/** A key and when it expires, in milliseconds of group time. */
export interface Deadline {
  readonly at: KvInteger;
  readonly key: string;
}

/** The keys that expire, the earliest first. */
export type DeadlineSet = OrderedTree<Deadline, undefined>;

/** Creates an empty set of deadlines. */
export function createDeadlineSet(): DeadlineSet {
  return new OrderedTree<Deadline, undefined>(timeOrder);
}

// Numbers and bigints compare exactly.
const timeOrder = orderBy<Deadline>((a, b) => a.at < b.at || (a.at === b.at && a.key < b.key));
