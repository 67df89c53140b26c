import { crc32 as ofZlib } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { crc32, crc32OfLatin1 } from '../src/codec/crc32.ts';

it('returns what zlib returns, from any seed', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 60 }), fc.nat(2 ** 32 - 1), (bytes, seed) => {
      expect(crc32(bytes, seed)).toBe(ofZlib(bytes, seed));
    }),
  );
});

it('returns for a latin1 string what zlib returns for its UTF-8 bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      const text = Buffer.from(bytes).toString('latin1');
      expect(crc32OfLatin1(text)).toBe(ofZlib(text));
    }),
  );
});
