import { describe, expect, it } from 'vitest';
import { isNameOf, nameOfChunk } from '../../src/building-blocks/checkpoint/index.ts';
import type { ChunkName } from '../../src/index.ts';
import { nodeHasher } from '../node-hasher.ts';
import { cutTree, item, seededBytes } from './fixtures.ts';

/** Returns a hasher that counts its work. */
function countingHasher() {
  let hashed = 0;
  const hasher = {
    ...nodeHasher,
    sha256: (...parts: readonly Uint8Array[]) => {
      hashed += 1;
      return nodeHasher.sha256(...parts);
    },
  };
  return { hasher, count: () => hashed };
}

describe('the name of a chunk', () => {
  it('is computed once per array, and again for an equal copy', () => {
    const { hasher, count } = countingHasher();
    const bytes = seededBytes(2_000, 1);
    const name = nameOfChunk(bytes, nodeHasher);
    for (let i = 0; i < 3; i++) expect(isNameOf(name, bytes, hasher)).toBe(true);
    expect(count()).toBe(1);
    // A read from disk returns a different array from the one that was stored.
    const read = bytes.slice();
    expect(isNameOf(name, read, hasher)).toBe(true);
    expect(count()).toBe(2);
    read[7] = (read[7] as number) ^ 1;
    expect(isNameOf(name, read.slice(), hasher)).toBe(false);
    expect(isNameOf(name, read.subarray(), hasher)).toBe(false);
  });

  it('never matches another name, even when cached', () => {
    const { hasher } = countingHasher();
    const bytes = seededBytes(100, 2);
    const other = nameOfChunk(seededBytes(100, 3), nodeHasher);
    expect(isNameOf(other, bytes, hasher)).toBe(false);
    expect(isNameOf(nameOfChunk(bytes, nodeHasher), bytes, hasher)).toBe(true);
    expect(isNameOf(other, bytes, hasher)).toBe(false);
  });

  it('is cached for locally built chunks', () => {
    const { hasher, count } = countingHasher();
    const { chunks } = cutTree([item(1), item(2, 0, 50_000)]);
    for (const [name, bytes] of chunks as ReadonlyMap<ChunkName, Uint8Array>) {
      expect(isNameOf(name, bytes, hasher)).toBe(true);
    }
    expect(chunks.size).toBeGreaterThan(3);
    expect(count()).toBe(0);
  });
});
