import { fromHex, toHex } from '../../codec/hex.ts';
import type { PartName } from '../../contracts/storage/snapshot-store.ts';
import type { Hasher } from '../../ports/hasher.ts';

/** The size of a chunk's name (its SHA-256) inside another chunk, in bytes. */
export const NAME_BYTES = 32;

/** @throws RangeError if the text is not 64 lower-case hex digits. */
export function toPartName(text: string): PartName {
  if (!/^[0-9a-f]{64}$/.test(text)) {
    throw new RangeError(`invalid chunk name ${JSON.stringify(text.slice(0, 80))}: must be 64 hex digits`);
  }
  return text as PartName;
}

/** Returns the name of a chunk: the SHA-256 of its uncompressed bytes. */
export function nameOfPart(bytes: Uint8Array, hasher: Hasher): PartName {
  return (hasher.sha256Hex?.(bytes) ?? toHex(hasher.sha256(bytes))) as PartName;
}

/** Caches the names (hashes) of byte arrays that this process has hashed, for as long as each array is alive. */
const known = new WeakMap<Uint8Array, PartName>();

/**
 * Returns true if `name` is the hash of `bytes`. A match is cached for this array, so the caller must not modify the array afterwards.
 *
 * The cache lets the sync session, the store and later readers all verify a chunk at the cost of one hash. Bytes read from disk are always a
 * new array, so they are always hashed.
 */
export function isNameOf(name: PartName, bytes: Uint8Array, hasher: Hasher): boolean {
  if (known.get(bytes) === name) return true;
  if (nameOfPart(bytes, hasher) !== name) return false;
  known.set(bytes, name);
  return true;
}

/** Returns true if {@link isNameOf} has already verified this very array. Computes no hash, and relies on the array being unmodified. */
export function isVerified(name: PartName, bytes: Uint8Array): boolean {
  return known.get(bytes) === name;
}

/** Hashes a newly built chunk and caches the name for {@link isNameOf}. The caller must not modify the bytes afterwards. */
export function nameNewPart(bytes: Uint8Array, hasher: Hasher): PartName {
  const name = nameOfPart(bytes, hasher);
  known.set(bytes, name);
  return name;
}

/** Converts a name to the 32 bytes stored in a chunk. */
export function nameToBytes(name: PartName): Uint8Array {
  return fromHex(name);
}

/** Converts the 32 bytes stored in a chunk to a name. */
export function nameFromBytes(bytes: Uint8Array): PartName {
  return toHex(bytes) as PartName;
}
