import { type Codec, compareBytes, DecodeError, toHex } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

const TIMES = 8;

/** Returns the bytes modified, truncated or extended. */
export function changed(bytes: Uint8Array, random: SimRandom): Uint8Array {
  if (random.chance(0.1)) return bytes.slice(0, random.below(bytes.length));
  if (random.chance(0.1)) return Uint8Array.of(...bytes, random.below(256));
  const copy = bytes.slice();
  const at = random.below(copy.length);
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
  return copy;
}

/**
 * Corrupts a value's encoding several times. Each result must be rejected, or decode to a value that encodes to the same bytes,
 * which shows that the decoder ignored no bytes.
 *
 * @throws Error if neither holds. Decoder errors other than a rejection of the bytes are rethrown.
 */
export function readChanged<T>({ encode, decode }: Codec<T>, value: T, random: SimRandom): void {
  const whole = encode(value);
  for (let i = 0; i < TIMES; i++) {
    const bytes = changed(whole, random);
    let again: Uint8Array;
    try {
      again = encode(decode(bytes));
    } catch (error) {
      if (error instanceof DecodeError) continue;
      throw error;
    }
    if (compareBytes(again, bytes) !== 0)
      throw new Error(`${toHex(bytes)} was read, and is written as ${toHex(again)}`);
  }
}
