import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { crc32, declareBorrower, type Hasher } from '@smalti/core';

/** Up to this length, computing a CRC in JavaScript is faster than a native call. */
const MAX_JS_CRC_BYTES = 48;

interface NativeModules {
  crypto: { createHash(name: string): { update(bytes: Uint8Array): unknown; digest(): Uint8Array } };
  zlib: { crc32?(bytes: Uint8Array, seed: number): number };
}

// The modules are not imported, so that the simulator still loads in a runtime without them.
const { process: host } = globalThis as {
  process?: {
    getBuiltinModule?<Name extends keyof NativeModules>(name: Name): NativeModules[Name] | undefined;
  };
};
const nativeCrypto = host?.getBuiltinModule?.('crypto');
const nativeCrc32 = host?.getBuiltinModule?.('zlib')?.crc32;

/**
 * This stateless `Hasher` uses the runtime's native hashes if it has them, and plain JavaScript otherwise.
 * The results are the same.
 */
export const simHasher: Hasher = Object.freeze({
  crc32: declareBorrower((bytes: Uint8Array, seed = 0): number => {
    if (nativeCrc32 && bytes.length > MAX_JS_CRC_BYTES) return nativeCrc32(bytes, seed >>> 0);
    return crc32(bytes, seed);
  }),

  sha256: declareBorrower((...parts: readonly Uint8Array[]): Uint8Array => {
    const hash = nativeCrypto?.createHash('sha256') ?? sha256.create();
    for (const part of parts) hash.update(part);
    return new Uint8Array(hash.digest());
  }),

  hmacSha256(key: Uint8Array, ...parts: readonly Uint8Array[]): Uint8Array {
    // The library refuses a `Buffer` of another realm, as under jsdom.
    const hash = hmac.create(sha256, new Uint8Array(key));
    for (const part of parts) hash.update(new Uint8Array(part));
    return hash.digest();
  },

  equal(a: Uint8Array, b: Uint8Array): boolean {
    if (a.length !== b.length) return false;
    let differs = 0;
    for (let i = 0; i < a.length; i++) differs |= (a[i] as number) ^ (b[i] as number);
    return differs === 0;
  },
});
