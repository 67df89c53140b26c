import type { ChunkName } from '@smalti/core';
import { isNameOf, nameOfChunk } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it } from 'vitest';
import { cutTree, item, seededBytes } from './fixtures.ts';

/** Returns a hasher that counts its work. */
function countingHasher() {
  let hashed = 0;
  const hasher = {
    ...simHasher,
    sha256: (...parts: readonly Uint8Array[]) => {
      hashed += 1;
      return simHasher.sha256(...parts);
    },
  };
  return { hasher, count: () => hashed };
}

describe('the name of a chunk', () => {
  it('is computed once per array, and again for an equal copy', () => {
    const { hasher, count } = countingHasher();
    const bytes = seededBytes(2_000, 1);
    const name = nameOfChunk(bytes, simHasher);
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
    const other = nameOfChunk(seededBytes(100, 3), simHasher);
    expect(isNameOf(other, bytes, hasher)).toBe(false);
    expect(isNameOf(nameOfChunk(bytes, simHasher), bytes, hasher)).toBe(true);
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
