import { compareBytes, type ItemCursor, type SnapshotItem } from '@smalti/core';
import { unsortedError } from '../storage/items/value.ts';

/**
 * Returns a cursor over a list of items. With it, a snapshot can implement `append` by calling its own
 * `appendFrom`.
 * @throws DecodeError unless each key is greater than the one before.
 */
export function itemCursor(items: readonly SnapshotItem[]): ItemCursor {
  if (items.some(({ key }, i) => i > 0 && compareBytes((items[i - 1] as SnapshotItem).key, key) >= 0))
    throw unsortedError();
  return new ListCursor(items);
}

class ListCursor implements ItemCursor {
  keyBytes: Uint8Array;
  readonly keyFrom = 0;
  keyTo = 0;
  valueBytes: Uint8Array;
  readonly valueFrom = 0;
  valueTo = 0;
  readonly #items: readonly SnapshotItem[];
  #position = 0;

  constructor(items: readonly SnapshotItem[]) {
    this.#items = items;
    this.keyBytes = this.valueBytes = new Uint8Array(0);
  }

  next(): boolean {
    const item = this.#items[this.#position++];
    if (item === undefined) return false;
    this.keyBytes = item.key;
    this.keyTo = item.key.length;
    this.valueBytes = item.value;
    this.valueTo = item.value.length;
    return true;
  }
}
