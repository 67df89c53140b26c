import { fromHex, toHex } from '../../codec/hex.ts';
import type { ChunkName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';

/** The size of a chunk's name (its SHA-256) inside another chunk, in bytes. */
export const NAME_BYTES = 32;

/**
 * Validates a SHA-256 hash in hex, and returns it as a chunk name.
 *
 * @throws RangeError if the text is not 64 lower-case hex digits.
 */
export function toChunkName(text: string): ChunkName {
  if (!/^[0-9a-f]{64}$/.test(text)) {
    throw new RangeError(`invalid chunk name ${JSON.stringify(text.slice(0, 80))}: must be 64 hex digits`);
  }
  return text as ChunkName;
}

/** Returns the name of a chunk: the SHA-256 of its uncompressed bytes. */
export function nameOfChunk(bytes: Uint8Array, hasher: Hasher): ChunkName {
  return (hasher.sha256Hex?.(bytes) ?? toHex(hasher.sha256(bytes))) as ChunkName;
}

/**
 * Caches the names (hashes) of byte arrays that this process has hashed, for as long as each array is alive.
 */
const nameCache = new WeakMap<Uint8Array, ChunkName>();

/**
 * Returns true if `name` is the hash of `bytes`. A match is cached for this array, so the caller must not
 * modify the array afterwards.
 *
 * The cache lets the sync session, the store and later readers all verify a chunk at the cost of one hash.
 * Bytes read from disk are always a new array, so they are always hashed.
 */
export function isNameOf(name: ChunkName, bytes: Uint8Array, hasher: Hasher): boolean {
  if (nameCache.get(bytes) === name) return true;
  if (nameOfChunk(bytes, hasher) !== name) return false;
  nameCache.set(bytes, name);
  return true;
}

/**
 * Returns true if {@link isNameOf} has already verified that this same array object has the hash `name`.
 * Computes no hash, and relies on the array being unmodified.
 */
export function isCachedAsVerified(name: ChunkName, bytes: Uint8Array): boolean {
  return nameCache.get(bytes) === name;
}

/**
 * Records that `name` is the hash of this array, so that {@link isNameOf} does not hash it again. The caller
 * must have computed the hash from these bytes, as `DiskFile.readHashed` does, and must not modify them
 * afterwards.
 */
export function cacheAsVerified(name: ChunkName, bytes: Uint8Array): void {
  nameCache.set(bytes, name);
}

/**
 * Hashes a newly built chunk and caches the name for {@link isNameOf}. The caller must not modify the bytes
 * afterwards.
 */
export function nameNewChunk(bytes: Uint8Array, hasher: Hasher): ChunkName {
  const name = nameOfChunk(bytes, hasher);
  nameCache.set(bytes, name);
  return name;
}

/** Converts a name to the 32 bytes stored in a chunk. */
export function nameToBytes(name: ChunkName): Uint8Array {
  return fromHex(name);
}

/** Converts the 32 bytes stored in a chunk to a name. */
export function nameFromBytes(bytes: Uint8Array): ChunkName {
  return toHex(bytes) as ChunkName;
}
