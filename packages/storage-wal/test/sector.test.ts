import { nodeHasher } from '@smalti/platform-node';
import { expect, it } from 'vitest';
import { SECTOR_BYTES, SectorReader } from '../src/format/sector.ts';

it('a sector is blank only if each of its bytes is zero', () => {
  // A disk may return bytes at any offset of a buffer.
  const bytes = new Uint8Array(3 * SECTOR_BYTES + 1).subarray(1);
  const reader = new SectorReader(bytes, 0, nodeHasher);
  for (let at = SECTOR_BYTES; at < 2 * SECTOR_BYTES; at++) {
    bytes.fill(0)[at] = 0x80;
    expect([0, 1, 2].map((sector) => reader.isBlank(sector))).toEqual([true, false, true]);
  }
});
