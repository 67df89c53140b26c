import { ByteWriter, type ChunkName, compareBytes, type SnapshotItem, textCodec } from '@smalti/core';
import { type CutChunk, ReusedChunkMemory, SEGMENT_BOUNDS, TreeBuilder } from '@smalti/core/checkpoint';
import { ChunkKind, decodeChunk, nameToBytes, writeChild, writeEntry } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  addedBytes,
  bytesOf,
  cutTree,
  FORMAT,
  formatItems,
  item,
  readItems,
  SMALL_FORMAT,
  seededBytes,
} from './fixtures.ts';

/** Items of all lengths, including ones that are split, in canonical order. */
const states = fc
  .uniqueArray(
    fc.record({
      key: fc.oneof(fc.uint8Array({ maxLength: 6 }), fc.uint8Array({ minLength: 500, maxLength: 700 })),
      length: fc.oneof(fc.nat(80), fc.nat(80), fc.nat(80), fc.integer({ min: 380, max: 20_000 })),
    }),
    { maxLength: 120, selector: ({ key }) => String(key) },
  )
  .map((list) =>
    list
      .map(({ key, length }, i) => ({ key, value: seededBytes(length, i) }))
      .sort((a, b) => compareBytes(a.key, b.key)),
  );

/** Decodes a chunk and encodes it again. */
function reencode(bytes: Uint8Array): Uint8Array {
  const chunk = decodeChunk(bytes);
  const writer = new ByteWriter();
  switch (chunk.kind) {
    case 'leaf':
      writer.u8(ChunkKind.leaf);
      for (const entry of chunk.entries) writeEntry(writer, entry);
      return writer.finish();
    case 'inner':
      writer.u8(chunk.isKeyed ? ChunkKind.keyedInner : ChunkKind.inner).u8(chunk.level);
      for (const child of chunk.children) writeChild(writer, child, chunk.isKeyed);
      return writer.finish();
    case 'segment':
      return writer.u8(ChunkKind.segment).raw(chunk.bytes).finish();
    case 'segments':
      writer.u8(ChunkKind.segments);
      for (const name of chunk.names) writer.raw(nameToBytes(name));
      return writer.finish();
    case 'root':
      return chunk.bytes;
  }
}

describe('the tree of a checkpoint', () => {
  it('is the same with reused memory, if chunks are consumed before the reuse', async () => {
    await fc.assert(
      fc.property(states, (items) => {
        const { tree, chunks } = cutTree(items, SMALL_FORMAT);
        const memory = new ReusedChunkMemory();
        const copies = new Map<ChunkName, Uint8Array>();
        let open: CutChunk[] = [];
        const builder = new TreeBuilder(SMALL_FORMAT, simHasher, (chunk) => open.push(chunk), memory);
        const take = (): void => {
          for (const { name, bytes } of open) copies.set(name, Uint8Array.from(bytes));
          open = [];
          memory.reuse();
        };
        for (const [i, each] of items.entries()) {
          for (const _ of builder.add(each));
          if (i % 5 === 0) take();
        }
        expect(builder.finish()).toEqual(tree);
        take();
        expect(copies).toEqual(chunks);
      }),
    );
  });

  it('holds the input items, with every chunk within its size limits', async () => {
    await fc.assert(
      fc.property(states, (items) => {
        const cut = cutTree(items, SMALL_FORMAT);
        expect(formatItems(readItems(cut, SMALL_FORMAT))).toEqual(formatItems(items));
        for (const chunk of cut.chunks.values()) {
          const bounds = decodeChunk(chunk).kind === 'segment' ? SEGMENT_BOUNDS : 1;
          expect(chunk.length).toBeLessThanOrEqual(bounds * SMALL_FORMAT.maxBytes);
        }
        expect(cut.tree.items).toBe(items.length);
        expect(cut.tree.bytes).toBeGreaterThanOrEqual(bytesOf(cut.chunks));
      }),
    );
  });

  it('has exactly one encoding per name', async () => {
    await fc.assert(
      fc.property(
        states,
        fc.nat(),
        fc.integer({ min: 1, max: 255 }),
        fc.boolean(),
        (items, where, xor, cut) => {
          for (const bytes of cutTree(items, SMALL_FORMAT).chunks.values()) {
            expect(Buffer.from(reencode(bytes)).equals(bytes)).toBe(true);
            const other = cut ? bytes.slice(0, where % bytes.length) : Uint8Array.from(bytes);
            if (!cut) other[where % other.length] = (other[where % other.length] as number) ^ xor;
            let read: Uint8Array;
            try {
              read = reencode(other);
            } catch {
              continue;
            }
            expect(Buffer.from(read).equals(other)).toBe(true);
          }
        },
      ),
    );
  });

  it('has different names for different items', () => {
    const items = Array.from({ length: 200 }, (_, i) => item(i));
    const tops = new Set([cutTree(items).tree.top]);
    for (let i = 0; i < 200; i += 20) {
      tops.add(cutTree(items.with(i, item(i, 1))).tree.top);
      tops.add(cutTree(items.filter((_, n) => n !== i)).tree.top);
    }
    expect(tops.size).toBe(21);
  });

  it('is empty for no items and a single leaf for one, and counts an empty item', () => {
    expect(cutTree([])).toEqual({ tree: { top: null, items: 0, bytes: 0 }, chunks: new Map() });
    const nothing = { key: new Uint8Array(0), value: new Uint8Array(0) };
    const cut = cutTree([nothing]);
    expect([cut.tree.items, cut.tree.bytes, cut.chunks.size]).toEqual([1, 3, 1]);
    expect(readItems(cut)).toEqual([nothing]);
  });

  it('rejects unsorted items and duplicate keys', () => {
    for (const [a, b] of [
      [2, 1],
      [1, 1],
    ]) {
      expect(() => cutTree([item(a as number), item(b as number)])).toThrow(/sorted by key/);
    }
    const unsigned = [Uint8Array.of(0x7f), Uint8Array.of(0x80), Uint8Array.of(0x80, 0)];
    const items = unsigned.map((key) => ({ key, value: key }));
    expect(formatItems(readItems(cutTree(items)))).toEqual(formatItems(items));
  });

  it('splits an item that exceeds a chunk, exactly at the limit', () => {
    // The key has 4 bytes, and the value's length prefix has 2. So the item takes 7 bytes besides its value,
    // and the leaf adds 1 more.
    const key = textCodec.encode('edge');
    const fits: SnapshotItem = { key, value: seededBytes(FORMAT.maxBytes - 8, 1) };
    const exceeds: SnapshotItem = { key, value: seededBytes(FORMAT.maxBytes - 7, 1) };
    expect([...cutTree([fits]).chunks.values()].map(({ length }) => length)).toEqual([FORMAT.maxBytes]);
    expect(cutTree([exceeds]).chunks.size).toBeGreaterThan(1);
    for (const each of [fits, exceeds])
      expect(formatItems(readItems(cutTree([each])))).toEqual(formatItems([each]));
  });

  it('splits keys and values of several megabytes, and shares their unchanged segments', () => {
    const value = seededBytes(3_000_000, 5);
    const long: SnapshotItem[] = [
      { key: seededBytes(700_000, 3).fill(1, 0, 1), value: seededBytes(10, 1) },
      { key: textCodec.encode('long'), value },
    ];
    const before = cutTree(long);
    expect(formatItems(readItems(before))).toEqual(formatItems(long));
    const changed = value.slice();
    changed[1_500_000] = (changed[1_500_000] as number) ^ 1;
    const after = cutTree([long[0] as SnapshotItem, { key: textCodec.encode('long'), value: changed }]);
    // The new chunks are one segment, the two segment lists above it, and the leaf.
    expect(addedBytes(before.chunks, after.chunks)).toBeLessThanOrEqual(
      (SEGMENT_BOUNDS + 3) * FORMAT.maxBytes,
    );
  });

  it('keeps an item in one segment if it fits', () => {
    // The item is preceded by the length of its key and the kind of the chunk.
    const max = SEGMENT_BOUNDS * FORMAT.maxBytes - 5;
    for (const [length, chunks] of [
      [max, 2],
      [max + 1, 4],
    ] as const) {
      const each = { key: textCodec.encode('one'), value: seededBytes(length - 3, 1) };
      const cut = cutTree([each]);
      expect(cut.chunks.size).toBe(chunks);
      expect(formatItems(readItems(cut))).toEqual(formatItems([each]));
    }
  });

  it('holds only the open nodes, and emits chunks while items are added', () => {
    const lengths: number[] = [];
    let out = 0;
    const builder = new TreeBuilder(FORMAT, simHasher, ({ bytes }) => {
      out += bytes.length;
    });
    let given = 0;
    for (let i = 0; i < 20_000; i++) {
      for (const _ of builder.add(item(i))) out += 0;
      given += 100;
      lengths.push(given - out);
    }
    // At most one open node on each of three levels is buffered.
    expect(Math.max(...lengths)).toBeLessThanOrEqual(3 * FORMAT.maxBytes);
  });
});
