import type { KvResult, KvScored } from '../result.ts';

/**
 * A computation that can be interrupted. Each step costs about one tree lookup, and yields the next item of
 * the result, or undefined if it found none.
 */
export type Steps<Item> = Iterable<Item | undefined>;

interface ListingOf<Kind extends KvResult['kind'], Item> {
  /** The kind of result that the items make up. */
  readonly kind: Kind;
  /** The number of items; null if only running the steps can determine it. */
  readonly length: number | null;
  /** Returns the steps from the beginning. Every call produces the same items. */
  steps(): Steps<Item>;
  /** Produces as many items as `steps` does, but in any order. Defined only if it is cheaper than `steps`. */
  unordered?(): Steps<Item>;
  /** The working memory of the steps in bytes, where it is significant. */
  readonly memory?: number;
  /** Releases the state snapshot that the steps read. */
  release?(): void;
}

/**
 * The result of a query, before its items are computed. A listing opens its collections when it is created,
 * and its steps read only those collections. Once the collections are copy-on-write, the steps can run at any
 * later time.
 */
export type Listing = ListingOf<'values', string | null> | ListingOf<'scored', KvScored | null>;

/** Returns a listing of strings. */
export function valueListing(length: number | null, steps: () => Steps<string | null>): Listing {
  return { kind: 'values', length, steps };
}

/** Returns a listing of members of a sorted set. */
export function scoredListing(length: number | null, steps: () => Steps<KvScored | null>): Listing {
  return { kind: 'scored', length, steps };
}

/** Yields what `convert` returns for each item. */
export function* mapSteps<From, To>(steps: Steps<From>, convert: (item: From) => To): Steps<To> {
  for (const item of steps) yield item === undefined ? undefined : convert(item);
}

/** Stops after `limit` items; 0 means no limit. */
export function* limitSteps<Item>(steps: Steps<Item>, limit: number): Steps<Item> {
  let left = limit;
  for (const item of steps) {
    yield item;
    if (item !== undefined && --left === 0) return;
  }
}

/** Runs all steps without interruption, and returns their items. */
export function runToArray<Item>(steps: Steps<Item>): Item[] {
  const items: Item[] = [];
  for (const item of steps) if (item !== undefined) items.push(item);
  return items;
}

/** Returns the bytes of the strings in an item. */
export function itemBytes(item: string | KvScored | null): number {
  if (item === null) return 0;
  return typeof item === 'string' ? item.length : item.member.length + (item.value?.length ?? 0);
}
