import { expect, it } from 'vitest';
import { ownPieces } from '../../src/calls/own-pieces.ts';

it('copies the views of one buffer together, or not at all', () => {
  const memory = Uint8Array.from({ length: 1_000 }, (_, i) => i);
  const large = [memory.subarray(0, 400), memory.subarray(600)];
  expect(ownPieces(large)).toBe(large);
  const some = [memory.subarray(3, 5), memory.subarray(0, 0), memory.subarray(100, 200)];
  const kept = ownPieces(some);
  expect(kept).toEqual(some);
  expect(new Set(kept.map(({ buffer }) => buffer)).size).toBe(1);
  expect(kept[0]?.buffer.byteLength).toBe(102);
  expect(ownPieces([])).toEqual([]);
});
