import { toHex } from '@smalti/core';
import { expect, it } from 'vitest';
import { cborCodec } from '../../src/keys/cbor-codec.ts';
import type { CollectionCodec } from '../../src/keys/values.ts';

const UNIT = 2 ** -24;
const codec: CollectionCodec<unknown> = cborCodec();

// A set finds a member by its bytes. These are the bytes that 0.8.0 has stored.
it.each<[string, unknown, string]>([
  ['a subnormal', 3 * UNIT, 'fa34400000'],
  ['the lowest subnormal', -1023 * UNIT, 'fab87fc000'],
  ['a subnormal that is a power of two', 4 * UNIT, 'f90004'],
  ['a normal half-precision float', 1.5, 'f93e00'],
  [
    'subnormals among other items',
    [3 * UNIT, 'a', { b: -3 * UNIT }, 1],
    '84fa344000006161a16162fab440000001',
  ],
  ['an integer that contains the bytes of a subnormal', 0xf9_0003, '1a00f90003'],
])('cborCodec keeps the bytes of %s', (_, value, hex) => {
  const bytes = codec.encode(value);
  expect(toHex(bytes)).toBe(hex);
  expect(codec.encodeChecked?.(value)).toEqual(bytes);
  expect(codec.decode(bytes)).toEqual(value);
});
