/*
 * The contents of an archive's objects. Numbers are varints, and names and ids have 32 bytes.
 *
 *   index      for each chunk of the pack, in order: its name and its length
 *   manifest   the checkpoint's manifest as in a backup file, preceded by its length; then the id of each
 *              pack that it may need
 */
import {
  ByteReader,
  ByteWriter,
  type ChunkName,
  DecodeError,
  fromHex,
  type Hasher,
  type Manifest,
  toHex,
} from '@smalti/core';
import { decodeManifest, encodeManifest } from '../checkpoint/manifest.ts';
import type { ArchiveClient } from './archive-client.ts';
import { type ArchivedCheckpoint, manifestKey } from './layout.ts';

const NAME_BYTES = 32;
/** The maximum size of an archive object. Reads are limited to this size, whatever the archive holds. */
export const MAX_OBJECT_BYTES = 16 * 1024 * 1024;

/** The location of a chunk in its pack. */
export interface IndexEntry {
  readonly name: ChunkName;
  readonly offset: number;
  readonly length: number;
}

/** The content of a manifest object. */
export interface ManifestObject {
  readonly manifest: Manifest;
  /**
   * The ids of the packs that hold the checkpoint's chunks. Some may hold only chunks of earlier checkpoints.
   */
  readonly packs: readonly string[];
}

export function encodeIndex(entries: readonly IndexEntry[]): Uint8Array {
  const writer = new ByteWriter(entries.length * (NAME_BYTES + 3));
  for (const { name, length } of entries) writer.raw(fromHex(name)).varint(length);
  return writer.finish();
}

export function computePackId(index: Uint8Array, hasher: Hasher): string {
  return toHex(hasher.sha256(index));
}

/** Returns the entries of an index, or null if it is corrupt or does not describe a pack of `packBytes`. */
export function decodeIndex(
  bytes: Uint8Array,
  id: string,
  packBytes: number,
  hasher: Hasher,
): IndexEntry[] | null {
  if (computePackId(bytes, hasher) !== id || packBytes > MAX_OBJECT_BYTES) return null;
  return decodeOrNull(bytes, (reader) => {
    const entries: IndexEntry[] = [];
    let offset = 0;
    while (reader.remaining > 0) {
      const [name, length] = [toHex(reader.raw(NAME_BYTES)) as ChunkName, reader.varint()];
      if (length === 0) return null;
      entries.push({ name, offset, length });
      offset += length;
    }
    return offset === packBytes ? entries : null;
  });
}

export function encodeManifestObject({ manifest, packs }: ManifestObject): Uint8Array {
  const writer = new ByteWriter().bytes(encodeManifest(manifest));
  for (const id of packs) writer.raw(fromHex(id));
  return writer.finish();
}

export function computeChecksum(object: Uint8Array, hasher: Hasher): string {
  return toHex(hasher.sha256(object)).slice(0, 16);
}

/** Reads a checkpoint's manifest. Returns null if it is missing or corrupt, or does not match its key. */
export async function readManifestObject(
  client: ArchiveClient,
  checkpoint: ArchivedCheckpoint,
  signal: AbortSignal,
): Promise<ManifestObject | null> {
  const bytes = await client.get(manifestKey(checkpoint), { offset: 0, length: MAX_OBJECT_BYTES }, signal);
  if (bytes === null || computeChecksum(bytes, client.ports.hasher) !== checkpoint.checksum) return null;
  return decodeOrNull(bytes, (reader) => {
    const manifest = decodeManifest(reader.bytes());
    const packs: string[] = [];
    while (reader.remaining > 0) packs.push(toHex(reader.raw(NAME_BYTES)));
    const matches = manifest.root === checkpoint.root && manifest.anchor.index === checkpoint.index;
    return matches ? { manifest, packs } : null;
  });
}

export function decodeOrNull<T>(bytes: Uint8Array, decode: (reader: ByteReader) => T | null): T | null {
  try {
    return decode(new ByteReader(bytes));
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}
