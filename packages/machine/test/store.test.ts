import type { ItemCursor, SnapshotItem } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Store } from '../src/store/store.ts';

/** The keys are sorted, and the values have every byte, and lengths from 0 up to that of a large leaf. */
const ITEMS: readonly SnapshotItem[] = [0, 1, 12, 13, 256, 257, 5_000, 30_000].map((length, i) => ({
  key: Uint8Array.of(0x7c + i, 0, 0xff),
  value: Uint8Array.from({ length }, (_, at) => at + i),
}));

/** Passes the items in one view of a larger buffer, as a chunk holds them, and then overwrites it. */
function appendInPlace(store: Store, items: readonly SnapshotItem[]): void {
  const bytes = Uint8Array.from([0, ...items.flatMap(({ key, value }) => [...key, ...value])]).subarray(1);
  const left = [...items];
  const cursor = {
    ...{ keyBytes: bytes, keyFrom: 0, keyTo: 0, valueBytes: bytes, valueFrom: 0, valueTo: 0 },
    next(): boolean {
      const item = left.shift();
      if (item === undefined) return false;
      cursor.keyFrom = cursor.valueTo;
      cursor.keyTo = cursor.keyFrom + item.key.length;
      cursor.valueFrom = cursor.keyTo;
      cursor.valueTo = cursor.valueFrom + item.value.length;
      return true;
    },
  } satisfies ItemCursor;
  store.appendFrom(cursor);
  bytes.fill(0xaa);
}

describe('loading a store', () => {
  it('gives the items and the estimate of memory that writes give, whichever method gets each item', () => {
    const written = new Store();
    for (const { key, value } of ITEMS)
      written.put(String.fromCharCode(...key), String.fromCharCode(...value));
    for (let from = 0; from <= ITEMS.length; from++) {
      const loaded = new Store();
      loaded.append(ITEMS.slice(0, from));
      appendInPlace(loaded, ITEMS.slice(from));
      expect([...loaded.entries('', false)]).toEqual([...written.entries('', false)]);
      expect(loaded.bytes).toBe(written.bytes);
    }
  });

  it('refuses a cursor whose first key does not follow the last one', () => {
    const store = new Store();
    appendInPlace(store, ITEMS.slice(0, 2));
    expect(() => appendInPlace(store, ITEMS.slice(1))).toThrow('not sorted by key');
  });
});
