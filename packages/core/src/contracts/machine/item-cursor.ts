import { DecodeError } from '../../codec/byte-reader.ts';
import { compareBytes } from '../../codec/compare-bytes.ts';
import type { SnapshotItem } from './state-machine.ts';

/**
 * Reads sorted snapshot items in place, without an object for each. The fields describe the current item: its
 * key is in `keyBytes` from `keyFrom` up to, but excluding, `keyTo`, and its value likewise. The arrays are
 * views of larger buffers, so code that uses their `buffer` must add their `byteOffset`.
 */
export interface ItemCursor {
  /** The array that contains the current item's key. */
  readonly keyBytes: Uint8Array;
  /** The offset in `keyBytes` at which the key starts. */
  readonly keyFrom: number;
  /** The offset in `keyBytes` just after the key. */
  readonly keyTo: number;
  /** The array that contains the current item's value. */
  readonly valueBytes: Uint8Array;
  /** The offset in `valueBytes` at which the value starts. */
  readonly valueFrom: number;
  /** The offset in `valueBytes` just after the value. */
  readonly valueTo: number;
  /** Moves to the next item, which is the first one at the first call. Returns false if there is none. */
  next(): boolean;
}

/**
 * Returns a cursor over a list of items. With it, a snapshot can implement `append` by calling its own
 * `appendFrom`.
 * @throws DecodeError unless each key is greater than the one before.
 */
export function itemCursor(items: readonly SnapshotItem[]): ItemCursor {
  if (items.some(({ key }, i) => i > 0 && compareBytes((items[i - 1] as SnapshotItem).key, key) >= 0))
    throw new DecodeError('items are not sorted by key', 0);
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
