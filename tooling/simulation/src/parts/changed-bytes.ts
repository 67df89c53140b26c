import { type Codec, compareBytes, DecodeError, toHex } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';

const TIMES = 8;

/** Bytes that somebody has changed, cut off or gone on with. */
export function changed(bytes: Uint8Array, random: SimRandom): Uint8Array {
  if (random.chance(0.1)) return bytes.slice(0, random.below(bytes.length));
  if (random.chance(0.1)) return Uint8Array.of(...bytes, random.below(256));
  const copy = bytes.slice();
  const at = random.below(copy.length);
  copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
  return copy;
}

/**
 * Changes the bytes of a value, some times. They are refused, or are those of another value: what is read of them is written as
 * the same bytes again, so that nothing was passed over.
 *
 * @throws Error if they are not; and what reading throws, unless it says that the bytes are none.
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
