import { type Codec, compareBytes, DecodeError, type SnapshotItem, toHex } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

const FUZZ_ROUNDS = 8;

/** Returns the bytes modified, truncated or extended. */
export function mutateBytes(bytes: Uint8Array, random: SimRandom): Uint8Array {
  if (random.chance(0.1)) return bytes.slice(0, random.below(bytes.length));
  if (random.chance(0.1)) return Uint8Array.of(...bytes, random.below(256));
  const copy = bytes.slice();
  const at = random.below(copy.length);
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
  return copy;
}

/** Returns the result of `decode`, or null if it rejects its input. Other errors are rethrown. */
export function decodedOrNull<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

export function areSameItems(one: readonly SnapshotItem[], other: readonly SnapshotItem[]): boolean {
  return (
    one.length === other.length &&
    one.every(({ key, value }, i) => {
      const item = other[i] as SnapshotItem;
      return compareBytes(key, item.key) === 0 && compareBytes(value, item.value) === 0;
    })
  );
}

/**
 * Corrupts a value's encoding several times. Each result must be rejected, or decode to a value that encodes
 * to the same bytes, which shows that the decoder ignored no bytes.
 *
 * @throws Error if neither holds. Decoder errors other than a rejection of the bytes are rethrown.
 */
export function fuzzDecoder<T>({ encode, decode }: Codec<T>, value: T, random: SimRandom): void {
  const whole = encode(value);
  for (let i = 0; i < FUZZ_ROUNDS; i++) {
    const bytes = mutateBytes(whole, random);
    const again = decodedOrNull(() => encode(decode(bytes)));
    if (again !== null && compareBytes(again, bytes) !== 0)
      throw new Error(`${toHex(bytes)} was read, and is written as ${toHex(again)}`);
  }
}
