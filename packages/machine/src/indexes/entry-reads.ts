// This file finds the rows between two positions of an index. An unusable index never answers: a small map is
// sorted instead, once for each run of a handler, and the read of a large one is rejected.
import { OwnRejection } from '../calls/failures.ts';
import { type HandlerScope, PREFIX_END } from '../maps/machine-map.ts';
import { PagedState } from '../store/paged-state.ts';
import { decodeStored } from '../values/value-codec.ts';
import { countKeys, describeIndex, type Index, type Layout } from './catalog.ts';
import { encodeParts } from './entry-keys.ts';

const MAX_SORTED_ROWS = 2_000;
/** Reading more from a disk could exceed the time limit. */
const MAX_SORTED_PAGED_BYTES = 8 * 1024 * 1024;
/** Reading the clock costs about as much as reading an entry. */
const ENTRIES_PER_TIME_CHECK = 16;

/** One run of a handler reads indexes through this interface. */
export interface IndexAccess {
  readonly scope: HandlerScope;
  /** The entries that this run has computed for unusable indexes, by the identities of those indexes. */
  readonly computed: Map<string, SortedEntries>;
  findUsable(layout: Layout): Index | undefined;
  /** Ends the run with this rejection. */
  rejectWith(rejection: OwnRejection): never;
}

/** The positions `low`, inclusive, to `high`, exclusive. */
export interface PositionRange {
  readonly low: string;
  readonly high: string;
}

export interface Entry {
  readonly position: string;
  /** The key of the row within its map, as a binary string. */
  readonly rowKey: string;
}

/** Holds the entries of an unusable index in memory, in the order of their positions. */
export class SortedEntries {
  readonly #entries: Entry[];

  constructor(entries: Entry[]) {
    this.#entries = entries.sort((a, b) => (a.position < b.position ? -1 : 1));
  }

  read({ low, high }: PositionRange, reverse: boolean, limit: number): Entry[] {
    const [from, to] = [this.#rankOf(low), this.#rankOf(high)];
    const count = Math.min(to - from, limit);
    return reverse ? this.#entries.slice(to - count, to).reverse() : this.#entries.slice(from, from + count);
  }

  count({ low, high }: PositionRange): number {
    return this.#rankOf(high) - this.#rankOf(low);
  }

  /** Follows a write to a row, which had the parts `before` and has `after`. A missing row has none. */
  move(rowKey: string, before: string | undefined, after: string | undefined): void {
    if (before !== undefined) this.#entries.splice(this.#rankOf(before + rowKey), 1);
    if (after !== undefined)
      this.#entries.splice(this.#rankOf(after + rowKey), 0, { position: after + rowKey, rowKey });
  }

  /** Returns the number of entries before a position. */
  #rankOf(position: string): number {
    let [low, high] = [0, this.#entries.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#entries[middle] as Entry).position < position) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Returns the first entries of a range, in the given direction. */
export function readEntries(
  access: IndexAccess,
  layout: Layout,
  { low, high }: PositionRange,
  reverse: boolean,
  limit: number,
): Entry[] {
  if (low >= high || limit === 0) return [];
  const index = access.findUsable(layout);
  if (index === undefined) return sortedEntriesOf(access, layout).read({ low, high }, reverse, limit);
  const { scope } = access;
  const { prefix } = index;
  let [from, to] = [prefix + low, prefix + high];
  const entries: Entry[] = [];
  for (const [key, value] of scope.store.entries(reverse ? to : from, reverse)) {
    if (reverse && key === to) continue;
    if (key < from || key >= to) break;
    if (entries.push(toEntry(key.slice(prefix.length), value)) === limit) {
      [from, to] = reverse ? [key, to] : [from, `${key}\0`];
      break;
    }
    // This throws if the handler has run out of time.
    if (entries.length % ENTRIES_PER_TIME_CHECK === 0) void scope.store;
  }
  /* mark: records-entries */ scope.reads?.addRange(from, to);
  return entries;
}

export function countEntries(access: IndexAccess, layout: Layout, range: PositionRange): number {
  if (range.low >= range.high) return 0;
  const index = access.findUsable(layout);
  if (index === undefined) return sortedEntriesOf(access, layout).count(range);
  const [from, to] = [index.prefix + range.low, index.prefix + range.high];
  access.scope.reads?.addRange(from, to);
  return access.scope.store.count(from, to);
}

/** Returns the stored value of an entry's row. */
export function readStoredRow({ scope }: IndexAccess, layout: Layout, { rowKey }: Entry): string {
  const { store, reads } = scope;
  const key = layout.mapPrefix + rowKey;
  /* mark: records-indexed-row */ reads?.addKey(key);
  const stored = store.get(key);
  if (stored !== undefined) return stored;
  throw new RangeError(
    `${describeIndex(layout)} has an entry without a row: drop the index, and declare it again`,
  );
}

/** @param value the stored value of the entry. */
export function toEntry(position: string, value: string): Entry {
  // A length below 128 is stored as a tag and one byte, and needs no decoder.
  const partsLength = value.length === 2 ? value.charCodeAt(1) : (decodeStored(value) as number);
  return { position, rowKey: position.slice(partsLength) };
}

export function partsOf({ position, rowKey }: Entry): string {
  return position.slice(0, position.length - rowKey.length);
}

function sortedEntriesOf(access: IndexAccess, layout: Layout): SortedEntries {
  // This throws if the handler has returned, or has run out of time.
  void access.scope.store;
  const sorted = access.computed.get(layout.identity) ?? new SortedEntries(computeEntries(access, layout));
  access.computed.set(layout.identity, sorted);
  return sorted;
}

/** Computes the entries of a small map from its rows, in the order of their keys. */
function computeEntries(access: IndexAccess, layout: Layout): Entry[] {
  const { scope } = access;
  const { mapPrefix, parsedFields } = layout;
  const refuse = (size: string): never => {
    const text = `${describeIndex(layout)} is not ready, and the map has more than ${size}: try again when smalti status shows that the index is built`;
    return access.rejectWith(new OwnRejection('index-not-ready', text, { awaitsIndex: true }));
  };
  if (countKeys(scope.store, mapPrefix) > MAX_SORTED_ROWS) refuse(`${MAX_SORTED_ROWS} rows`);
  let bytesLeft = scope.store instanceof PagedState ? MAX_SORTED_PAGED_BYTES : Number.POSITIVE_INFINITY;
  scope.reads?.addRange(mapPrefix, mapPrefix + PREFIX_END);
  const entries: Entry[] = [];
  for (const [key, value] of scope.store.entries(mapPrefix, false)) {
    if (!key.startsWith(mapPrefix)) break;
    bytesLeft -= value.length;
    if (bytesLeft < 0) refuse(`${MAX_SORTED_PAGED_BYTES} bytes`);
    const rowKey = key.slice(mapPrefix.length);
    entries.push({ position: encodeParts(value, parsedFields) + rowKey, rowKey });
    void scope.store;
  }
  return entries;
}
