/* This file defines the keys and values in a medium. Stores from the older template have them too. */
import { jsonCodec } from '../../../codec/codec.ts';
import type { ChunkName, Manifest } from '../../../contracts/storage/snapshot-store.ts';
import { SmaltiError } from '../../../errors/smalti-error.ts';
import type { Hasher } from '../../../ports/hasher.ts';
import type { Cursor } from '../../../vocabulary/cursor.ts';
import { toChunkName } from '../../checkpoint/chunk-name.ts';

const CHUNK_PREFIX = 'chunk-';
const MANIFEST_PREFIX = 'manifest-';
/** These match whole keys, because a medium may list a temporary key that adds a suffix to one of them. */
const CHUNK_KEY = /^chunk-[0-9a-f]{64}$/;
const MANIFEST_KEY = /^manifest-\d+$/;

/** A manifest is stored with a checksum. A chunk needs none, because its name is its hash. */
interface SavedManifest {
  readonly manifest: Manifest;
  readonly checksum: number;
}

export function chunkKey(name: ChunkName): string {
  return CHUNK_PREFIX + name;
}

export function manifestKey({ index }: Cursor): string {
  return MANIFEST_PREFIX + index;
}

export function chunkNamesIn(keys: readonly string[]): ChunkName[] {
  return keys.filter((key) => CHUNK_KEY.test(key)).map((key) => toChunkName(key.slice(CHUNK_PREFIX.length)));
}

export function manifestKeysIn(keys: readonly string[]): string[] {
  return keys.filter((key) => MANIFEST_KEY.test(key));
}

export function encodeManifest(manifest: Manifest, hasher: Hasher): Uint8Array {
  return jsonCodec<SavedManifest>().encode({ manifest, checksum: checksumOf(manifest, hasher) });
}

/**
 * @param place names the value in the error.
 * @throws SmaltiError `STORAGE_CORRUPT`.
 */
export function decodeManifest(bytes: Uint8Array, hasher: Hasher, place: string): Manifest {
  let cause: unknown;
  try {
    const { manifest, checksum } = jsonCodec<SavedManifest>().decode(bytes);
    if (checksum === checksumOf(manifest, hasher)) return manifest;
  } catch (error) {
    cause = error;
  }
  const text = `${place} is damaged. If a majority of the nodes have their data, give this node an empty directory and another, empty store. Otherwise, restore the group from a backup`;
  throw new SmaltiError('STORAGE_CORRUPT', text, { cause });
}

function checksumOf(manifest: Manifest, hasher: Hasher): number {
  return hasher.crc32(jsonCodec<Manifest>().encode(manifest));
}
