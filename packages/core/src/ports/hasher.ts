/** The port (injected interface) for hash functions. All are synchronous and deterministic. */
export interface Hasher {
  /** CRC-32 (IEEE 802.3, as in zlib) of the bytes, continued from `seed`; an unsigned 32-bit number. */
  crc32(bytes: Uint8Array, seed?: number): number;
  /** SHA-256 of the parts, one after the other: 32 bytes. */
  sha256(...parts: readonly Uint8Array[]): Uint8Array;
  /**
   * Returns the SHA-256 of the bytes in lower-case hex. Implement it if it is faster than converting the
   * result of `sha256`: every checkpoint chunk is hashed this way when it is received, stored and read.
   */
  sha256Hex?(bytes: Uint8Array): string;
  /** HMAC-SHA-256 of the parts, one after the other: 32 bytes. */
  hmacSha256(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array;
  /** Compares in constant time: the duration depends only on the lengths. */
  equal(a: Uint8Array, b: Uint8Array): boolean;
}
