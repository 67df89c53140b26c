import {
  type CheckpointRoot,
  DamagedPart,
  type Hasher,
  type Manifest,
  nameOfPart,
  type PartName,
  type SmaltiError,
  sameCursor,
  verifyCheckpoint,
} from '@smalti/core';
import { ArchiveReader } from './backup-reader.ts';
import type { ByteSource, ReadOptions } from './byte-source.ts';
import { PartPlaces } from './chunk-offsets.ts';
import { damagedArchive } from './damage.ts';
import { lengthIn, MAX_RECORD_BYTES, RECORD_HEAD } from './format.ts';
import { Window } from './window.ts';

/** The result of verifying an archive. */
export interface VerifiedArchive {
  readonly manifest: Manifest;
  readonly root: CheckpointRoot;
  /** The number of distinct chunks. */
  readonly parts: number;
  /** The size of the archive in bytes. */
  readonly bytes: number;
}

/** The read-ahead in bytes. A tree walk visits the chunks in roughly the order they were written. */
const AHEAD_BYTES = 64 * 1024;
/** The number of chunks between progress reports. */
const PROGRESS_EVERY_PARTS = 256;

/**
 * Verifies an archive offline. It must be complete and unmodified, and hold exactly one correctly chunked checkpoint. The archive is read
 * twice. Memory use is 1 MiB, plus the largest item, plus about 32 bytes per chunk (about 16 MiB for 1 GiB of state).
 *
 * @throws SmaltiError `STORAGE_CORRUPT` with the file and offset in `details`, `STORAGE_FOREIGN` if the source is not an archive, or
 *   `STORAGE_VERSION` if the archive or its checkpoint has an unknown version. Errors of the source are passed on.
 *
 * @example
 * ```ts
 * import { verifyArchive } from '@smalti/backup';
 * import { nodeHasher } from '@smalti/platform-node';
 *
 * declare const bytes: Uint8Array;
 * const read = async (offset: number, length: number) => bytes.slice(offset, offset + length);
 * const { root } = await verifyArchive({ name: 'backup', length: bytes.length, read }, { hasher: nodeHasher });
 * console.log(`cluster ${root.cluster} at index ${root.anchor.index}`);
 * ```
 */
export async function verifyArchive(source: ByteSource, options: ReadOptions): Promise<VerifiedArchive> {
  const { hasher, progress = () => {} } = options;
  const all = 2 * source.length;
  const reader = await ArchiveReader.open(source, hasher);
  const { manifest } = reader;
  const places = new PartPlaces();
  const parts = new PartsAtPlaces(source, places, hasher);
  for await (const { name, offset } of reader.parts()) {
    // Duplicates have identical bytes, so only the first is indexed.
    if ((await parts.find(name)) === null) places.add(name, offset);
    progress(offset, all);
  }
  const root = await walk(source, manifest, parts, hasher, () =>
    progress(source.length + Math.round((source.length * places.marked) / Math.max(1, places.size)), all),
  );
  const top = await parts.find(manifest.root);
  check(source, manifest, root, top?.bytes.length ?? 0);
  if (places.marked < places.size) {
    throw damagedArchive(source, 0, `${places.size - places.marked} chunks do not belong to its checkpoint`);
  }
  progress(all, all);
  return { manifest, root, parts: places.size, bytes: source.length };
}

async function walk(
  source: ByteSource,
  manifest: Manifest,
  parts: PartsAtPlaces,
  hasher: Hasher,
  onProgress: () => void,
): Promise<CheckpointRoot> {
  const search = verifyCheckpoint(manifest.root, hasher);
  try {
    let step = search.next();
    for (let gets = 0; step.done !== true; ) {
      if ('items' in step.value) {
        step = search.next();
        continue;
      }
      const bytes: (Uint8Array | null)[] = [];
      for (const name of step.value.get) {
        bytes.push(await parts.take(name));
        gets += 1;
        if (gets % PROGRESS_EVERY_PARTS === 0) onProgress();
      }
      step = search.next(bytes);
    }
    return step.value;
  } catch (error) {
    if (error instanceof DamagedPart) {
      const found = await parts.find(error.part);
      const offset = found === null ? 0 : found.offset;
      throw damagedArchive(source, offset, error.message, error);
    }
    throw error;
  }
}

/** Checks that the manifest matches the root, whose encoding has `length` bytes. */
function check(source: ByteSource, manifest: Manifest, root: CheckpointRoot, length: number): void {
  const { anchor, format, agreed } = manifest;
  const bytes = root.sections.reduce((sum, section) => sum + section.bytes, length);
  const isRight = agreed && sameCursor(anchor, root.anchor) && format === root.format.version;
  if (!isRight || bytes !== manifest.bytes) {
    throw damagedArchive(source, 0, 'its manifest does not match its checkpoint');
  }
}

/** Looks up an archive's chunks by name. */
class PartsAtPlaces {
  readonly #source: ByteSource;
  readonly #places: PartPlaces;
  readonly #hasher: Hasher;
  readonly #window: Window;

  constructor(source: ByteSource, places: PartPlaces, hasher: Hasher) {
    this.#source = source;
    this.#places = places;
    this.#hasher = hasher;
    this.#window = new Window(source, AHEAD_BYTES);
  }

  /** Returns a chunk's bytes and marks the chunk as reachable. Returns null if the archive lacks the chunk. */
  async take(name: PartName): Promise<Uint8Array | null> {
    const found = await this.find(name);
    if (found === null) return null;
    this.#places.mark(found.slot);
    return found.bytes;
  }

  async find(
    name: PartName,
  ): Promise<{ readonly slot: number; readonly offset: number; readonly bytes: Uint8Array } | null> {
    for (const slot of this.#places.slots(name)) {
      const offset = this.#places.offsetAt(slot);
      const bytes = await this.#readAt(offset);
      if (nameOfPart(bytes, this.#hasher) === name) return { slot, offset, bytes };
    }
    return null;
  }

  async #readAt(offset: number): Promise<Uint8Array> {
    const length = lengthIn(await this.#read(offset, RECORD_HEAD));
    if (length > MAX_RECORD_BYTES) throw this.#changed(offset);
    return await this.#read(offset + RECORD_HEAD, length);
  }

  async #read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = await this.#window.take(offset, length);
    if (bytes.length < length) throw this.#changed(offset);
    return bytes;
  }

  #changed(offset: number): SmaltiError {
    return damagedArchive(this.#source, offset, 'it was changed while it was read');
  }
}
