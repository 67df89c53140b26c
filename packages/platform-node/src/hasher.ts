import { createHash, createHmac, hash as hashAtOnce, timingSafeEqual } from 'node:crypto';
import { crc32 as nativeCrc32 } from 'node:zlib';
import { crc32, declareBorrower, type Hasher } from '@smalti/core';

/**
 * Up to this length, computing a CRC in JavaScript is faster than calling `zlib`. Most keys in a checkpoint
 * are this short.
 */
const MAX_JS_CRC_BYTES = 48;

/** The Node.js hasher, which uses OpenSSL for hashes and zlib for CRC-32. */
export const nodeHasher: Hasher = Object.freeze({
  crc32: declareBorrower((bytes: Uint8Array, seed = 0) =>
    bytes.length > MAX_JS_CRC_BYTES ? nativeCrc32(bytes, seed) : crc32(bytes, seed),
  ),
  sha256: (...parts: readonly Uint8Array[]) => {
    const [only] = parts;
    // Use the one-shot API: checkpoint chunks are hashed one by one, and creating a Hash object costs as much
    // as hashing a chunk.
    if (parts.length === 1 && only !== undefined) return new Uint8Array(hashAtOnce('sha256', only, 'buffer'));
    const hash = createHash('sha256');
    for (const part of parts) hash.update(part);
    return new Uint8Array(hash.digest());
  },
  sha256Hex: declareBorrower((bytes: Uint8Array) => hashAtOnce('sha256', bytes, 'hex')),
  hmacSha256: (key: Uint8Array, ...parts: readonly Uint8Array[]) => {
    const hmac = createHmac('sha256', key);
    for (const part of parts) hmac.update(part);
    return new Uint8Array(hmac.digest());
  },
  equal: (a: Uint8Array, b: Uint8Array) => a.length === b.length && timingSafeEqual(a, b),
});
