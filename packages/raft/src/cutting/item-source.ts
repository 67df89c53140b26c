import type { Snapshot, SnapshotItem } from '@smalti/core';
import { invariant } from '@smalti/core';

/** A source of items in canonical order, such as a `Snapshot`. */
export type ItemSource = Pick<Snapshot, 'length' | 'items' | 'spans' | 'isPaged'>;

/** Wraps an array as an item source. */
export function itemSource(items: readonly SnapshotItem[]): ItemSource {
  return { length: items.length, items: (from, to) => items.slice(from, to) };
}

/** @throws InvariantError if the source returns the wrong number of items. */
export function readItems(source: ItemSource, from: number, to: number): readonly SnapshotItem[] {
  const items = source.items(from, to);
  invariant(items.length === to - from, `a snapshot returned ${items.length} items instead of ${to - from}`);
  return items;
}

/** The maximum number of items requested from a source at once. */
const MAX_BATCH_ITEMS = 256;

/**
 * Yields the items from `from` to `end`, exclusive, in batches of about `bytes`. A state machine may have to
 * encode items on demand, and must not be made to encode hundreds of large items at once.
 */
export function* readItemBatches(
  source: ItemSource,
  bytes: number,
  from = 0,
  end = source.length,
): Generator<readonly SnapshotItem[], void> {
  let average = bytes;
  for (let at = from; at < end;) {
    const count = Math.max(1, Math.min(MAX_BATCH_ITEMS, Math.floor(bytes / average)));
    const to = Math.min(end, at + count);
    const items = readItems(source, at, to);
    yield items;
    let length = 0;
    for (const { key, value } of items) length += key.length + value.length + 1;
    average = length / items.length;
    at = to;
  }
}
