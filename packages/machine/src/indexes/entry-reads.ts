// This file finds the rows between two positions of an index. An unusable index never answers: a small map is
// sorted instead, and the read of a large one is rejected.
import { OwnRejection } from '../calls/failures.ts';
import { type HandlerScope, PREFIX_END } from '../maps/machine-map.ts';
import { PagedState } from '../store/paged-state.ts';
import { decodeStored } from '../values/value-codec.ts';
import { countKeys, describeIndex, type Index, type Layout } from './catalog.ts';
import { encodeParts } from './entry-keys.ts';

const MAX_SORTED_ROWS = 2_000;
/** Reading more from a disk could exceed the time limit, which would fail a scheduled command for good. */
const MAX_SORTED_PAGED_BYTES = 8 * 1024 * 1024;

/** One run of a handler reads indexes through this interface. */
export interface IndexAccess {
  readonly scope: HandlerScope;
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
  if (index === undefined) {
    const selected = computeEntries(access, layout).filter(
      ({ position }) => position >= low && position < high,
    );
    return selected.sort((a, b) => (a.position < b.position !== reverse ? -1 : 1)).slice(0, limit);
  }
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
    void scope.store;
  }
  /* mark: records-entries */ scope.reads?.addRange(from, to);
  return entries;
}

export function countEntries(access: IndexAccess, layout: Layout, range: PositionRange): number {
  if (range.low >= range.high) return 0;
  const index = access.findUsable(layout);
  if (index === undefined) return readEntries(access, layout, range, false, Number.POSITIVE_INFINITY).length;
  const [from, to] = [index.prefix + range.low, index.prefix + range.high];
  access.scope.reads?.addRange(from, to);
  return access.scope.store.count(from, to);
}

/** @param value the stored value of the entry. */
export function toEntry(position: string, value: string): Entry {
  return { position, rowKey: position.slice(decodeStored(value) as number) };
}

export function partsOf({ position, rowKey }: Entry): string {
  return position.slice(0, position.length - rowKey.length);
}

/** Computes the entries of a small map from its rows, in the order of their keys. */
export function computeEntries(access: IndexAccess, layout: Layout): Entry[] {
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
