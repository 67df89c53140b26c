import { ByteWriter, compareBytes } from '@smalti/core';
import { DamagedChunk, nameOfChunk, walkTree } from '@smalti/core/checkpoint';
import { ChunkKind, decodeChunk, writeChild, writeEntry } from '@smalti/core/internal';
import { simHasher } from '@smalti/simulator';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { cutTree, item, runWalk, SMALL_FORMAT } from './fixtures.ts';

const short = fc.uint8Array({ max: 3 });

describe('items', () => {
  it('must be in key order within a leaf', async () => {
    const of = fc.array(fc.record({ key: short, value: short }), { minLength: 1, maxLength: 6 });
    await fc.assert(
      fc.property(of, (items) => {
        const writer = new ByteWriter().u8(ChunkKind.leaf);
        for (const one of items) writeEntry(writer, one);
        const inOrder = items.every(
          (one, i) => i === 0 || compareBytes(items[i - 1]?.key ?? one.key, one.key) < 0,
        );
        const read = (): unknown => decodeChunk(writer.finish());
        if (inOrder) expect(read()).toMatchObject({ kind: 'leaf', items: items.length });
        else expect(read).toThrow('not sorted by key');
      }),
    );
  });

  it('are decoded lazily, by a getter that all leaves share', () => {
    const writer = new ByteWriter().u8(ChunkKind.leaf);
    writeEntry(writer, item(1));
    const leaf = decodeChunk(writer.finish());
    if (leaf.kind !== 'leaf') throw new Error('it is no leaf');
    // A getter defined on the leaf itself would stay in memory, together with the leaf's bytes, long after
    // the leaf is gone.
    expect(Object.getOwnPropertyDescriptor(leaf, 'entries')).toBeUndefined();
    expect(leaf.entries).toEqual([item(1)]);
  });

  it('must be in key order across leaves, even if all hashes are valid', () => {
    const items = Array.from({ length: 9 }, (_, i) => item(i));
    const { tree, chunks } = cutTree(items, SMALL_FORMAT);
    const top = decodeChunk(chunks.get(tree.top as never) as Uint8Array);
    if (top.kind !== 'inner') throw new Error('the items fit into one leaf');
    const writer = new ByteWriter().u8(ChunkKind.inner).u8(top.level);
    for (const child of [...top.children].reverse()) writeChild(writer, child, false);
    const bytes = writer.finish();
    const name = nameOfChunk(bytes, simHasher);
    const turned = new Map([...chunks, [name, bytes]]);
    const walk = walkTree({ ...tree, top: name }, SMALL_FORMAT, simHasher);
    let error: unknown = null;
    try {
      runWalk(walk, (chunk) => turned.get(chunk) ?? null);
    } catch (caught) {
      error = caught;
    }
    expect(error).toBeInstanceOf(DamagedChunk);
    expect((error as DamagedChunk).message).toContain('not sorted by key');
  });
});
