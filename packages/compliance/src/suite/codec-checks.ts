import type { Codec } from '@smalti/core';
import type { SimRandom } from '@smalti/simulator';
import { check, same } from './expect.ts';

/** Returns damaged variants of an encoded message, such as truncations and bit flips. */
export function damagedVariants(bytes: Uint8Array, random: SimRandom): Uint8Array[] {
  const cuts = Array.from({ length: 12 }, (_, i) => (i < 6 ? i : random.below(bytes.length + 1)));
  const flipped = Array.from({ length: 12 }, (_, i) => {
    const copy = Uint8Array.from(bytes);
    // Always damage the first bytes, because they determine how the rest is parsed.
    const at = i < 6 ? i : random.below(copy.length);
    if (at < copy.length) copy[at] = (copy[at] ?? 0) ^ (1 << random.below(8));
    return copy;
  });
  return [
    ...cuts.map((length) => bytes.slice(0, length)),
    ...flipped,
    new Uint8Array([...bytes, ...random.bytes(3)]),
    random.bytes(random.below(60)),
    new Uint8Array(40).fill(0xff),
  ];
}

/** Asserts that decoding and re-encoding gives the same bytes. */
export function checkRoundTrip<T>(codec: Codec<T>, bytes: Uint8Array, what: string): void {
  same([...codec.encode(codec.decode(Uint8Array.from(bytes)))], [...bytes], `${what}, after a round trip`);
}

/** Asserts that decoding either throws an Error, or returns a value that survives a round trip. */
export function checkDecodesOrThrows<T>(codec: Codec<T>, bytes: Uint8Array): void {
  let value: T;
  try {
    value = codec.decode(bytes);
  } catch (error) {
    check(error instanceof Error, `decode threw ${String(error)}, which is not an Error`);
    return;
  }
  const written = codec.encode(value);
  same([...codec.encode(codec.decode(written))], [...written], 'the decoded value, after another round trip');
}

/** Returns true if the codec accepts the bytes but re-encodes them differently. */
export function misreads<T>(codec: Codec<T>, bytes: Uint8Array): boolean {
  try {
    return String(codec.encode(codec.decode(bytes))) !== String(bytes);
  } catch {
    return false;
  }
}

/** Asserts that the codec rarely misreads random bytes. */
export function checkRejectsRandomBytes<T>(codec: Codec<T>, random: SimRandom): void {
  let misread = 0;
  for (let i = 0; i < 500; i++) if (misreads(codec, random.bytes(random.below(64)))) misread += 1;
  check(misread < 50, `decode accepted random bytes ${misread} times out of 500`);
}
