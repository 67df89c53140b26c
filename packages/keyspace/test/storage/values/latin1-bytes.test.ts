import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { narrowInteger } from '../../../src/storage/values/integer.ts';
import { fieldBytes, Latin1Reader, Latin1Writer } from '../../../src/storage/values/latin1-bytes.ts';
import { idField } from '../../../src/types/streams/id.ts';

/** Integers around the powers of two, where the encodings change. */
function aroundPowers(maxBits: number): fc.Arbitrary<bigint> {
  return fc
    .tuple(fc.nat({ max: maxBits }), fc.bigInt({ min: -2n, max: 2n }))
    .map(([bits, offset]) => (1n << BigInt(bits)) + offset);
}

it('an integer has the bytes of a bigint, and is read as a number if that is exact', async () => {
  const value = fc
    .oneof(
      aroundPowers(63),
      aroundPowers(63).map((each) => -each),
      fc.bigInt(),
    )
    .map((each) => BigInt.asIntN(64, each));
  await fc.assert(
    fc.property(value, (each) => {
      const bytes = new Latin1Writer(8).integer(narrowInteger(each)).finish();
      expect(Buffer.from(bytes).readBigInt64LE()).toBe(each);
      expect(new Latin1Reader(bytes).integer()).toBe(narrowInteger(each));
    }),
    { numRuns: 2_000 },
  );
});

it('a stream ID is written as its two halves', async () => {
  const id = fc.oneof(aroundPowers(66), aroundPowers(128)).map((each) => BigInt.asUintN(128, each));
  await fc.assert(
    fc.property(id, (each) => {
      const writer = new Latin1Writer(16);
      idField.write(writer, each);
      const bytes = Buffer.from(writer.finish());
      expect((bytes.readBigUInt64LE(0) << 64n) | bytes.readBigUInt64LE(8)).toBe(each);
      expect(idField.read(new Latin1Reader(bytes))).toBe(each);
    }),
    { numRuns: 1_000 },
  );
});

it('strings of any length are read back, whether or not the writer knew their length', async () => {
  const text = fc
    .tuple(fc.oneof(fc.nat({ max: 14 }), fc.constantFrom(127, 128, 250, 16_383, 16_384)), fc.nat())
    .map(([length, seed]) => Buffer.alloc(length, `${seed}\xff`, 'latin1').toString('latin1'));
  await fc.assert(
    fc.property(fc.array(fc.tuple(text, fc.boolean()), { size: 'medium' }), fc.boolean(), (all, isBuffer) => {
      const writer = new Latin1Writer(all.reduce((sum, [each]) => sum + fieldBytes(each), 0));
      for (const [each, isKnown] of all) {
        if (isKnown) writer.field(each);
        else writer.prefixed(each, (into, value) => into.raw(value));
      }
      const reader = new Latin1Reader(
        isBuffer ? writer.finish() : Uint8Array.from([0, ...writer.finish()]).subarray(1),
      );
      expect(all.map(() => reader.field())).toEqual(all.map(([each]) => each));
      reader.end();
    }),
    { numRuns: 40 },
  );
});
