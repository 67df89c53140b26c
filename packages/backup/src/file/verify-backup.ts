import { type ChunkName, type Hasher, type Manifest, type SmaltiError, sameCursor } from '@smalti/core';
import { type CheckpointRoot, DamagedChunk, nameOfChunk, verifyCheckpoint } from '@smalti/core/checkpoint';
import type { ChunkSource } from '../checkpoint/reachable-chunks.ts';
import { BackupReader } from './backup-reader.ts';
import type { ByteSource, ReadOptions } from './byte-source.ts';
import { ChunkOffsets } from './chunk-offsets.ts';
import { damagedBackup } from './errors.ts';
import { MAX_RECORD_BYTES, RECORD_HEAD_BYTES, readLength } from './format.ts';
import { ReadAhead } from './read-ahead.ts';

/** The result of verifying a backup. */
export interface VerifiedBackup {
  readonly manifest: Manifest;
  readonly root: CheckpointRoot;
  /** The number of distinct chunks. */
  readonly parts: number;
  /** The size of the backup in bytes. */
  readonly bytes: number;
}

/** The read-ahead in bytes. A tree walk visits the chunks in roughly the order they were written. */
const READ_AHEAD_BYTES = 256 * 1024;
/** The number of chunks between progress reports. */
const PROGRESS_EVERY_CHUNKS = 256;

/**
 * Verifies a backup offline. It must be complete and unmodified, and hold exactly one correctly chunked
 * checkpoint. The backup is read twice. Memory use is 1 MiB, plus the largest item, plus about 32 bytes per
 * chunk (about 16 MiB for 1 GiB of state).
 *
 * @throws SmaltiError `STORAGE_CORRUPT` with the file and offset in `details`, `STORAGE_FOREIGN` if the
 *   source is not a backup, or `STORAGE_VERSION` if the backup or its checkpoint has an unknown version.
 *   Errors of the source are passed on.
 *
 * @example
 * ```ts
 * import { verifyBackup } from '@smalti/backup';
 * import { nodeHasher } from '@smalti/platform-node';
 *
 * declare const bytes: Uint8Array;
 * const read = async (offset: number, length: number) => bytes.slice(offset, offset + length);
 * const { root } = await verifyBackup({ name: 'backup', length: bytes.length, read }, { hasher: nodeHasher });
 * console.log(`cluster ${root.cluster} at index ${root.anchor.index}`);
 * ```
 */
export async function verifyBackup(source: ByteSource, options: ReadOptions): Promise<VerifiedBackup> {
  const { chunks: _, ...verified } = await openBackup(source, options);
  return verified;
}

/**
 * Verifies a backup like {@link verifyBackup}, and also returns a reader of its chunks, which stay in the
 * source.
 */
export async function openBackup(
  source: ByteSource,
  options: ReadOptions,
): Promise<VerifiedBackup & { readonly chunks: ChunkSource }> {
  const { hasher, progress = () => {} } = options;
  const all = 2 * source.length;
  const reader = await BackupReader.open(source, hasher);
  const { manifest } = reader;
  const offsets = new ChunkOffsets();
  const chunks = new ChunkLookup(source, offsets, hasher);
  for await (const { name, offset } of reader.parts()) {
    // Duplicates have identical bytes, so only the first is indexed.
    if ((await chunks.find(name)) === null) offsets.add(name, offset);
    progress(offset, all);
  }
  const root = await verifyChunkTree(source, manifest, chunks, hasher, () =>
    progress(source.length + Math.round((source.length * offsets.marked) / Math.max(1, offsets.size)), all),
  );
  const top = await chunks.find(manifest.root);
  checkManifest(source, manifest, root, top?.bytes.length ?? 0);
  if (offsets.marked < offsets.size) {
    throw damagedBackup(source, 0, `${offsets.size - offsets.marked} chunks do not belong to its checkpoint`);
  }
  progress(all, all);
  return { manifest, root, parts: offsets.size, bytes: source.length, chunks };
}

async function verifyChunkTree(
  source: ByteSource,
  manifest: Manifest,
  chunks: ChunkLookup,
  hasher: Hasher,
  onProgress: () => void,
): Promise<CheckpointRoot> {
  const search = verifyCheckpoint(manifest.root, hasher);
  try {
    let step = search.next();
    for (let gets = 0; step.done !== true;) {
      if ('items' in step.value) {
        step = search.next();
        continue;
      }
      const bytes: (Uint8Array | null)[] = [];
      for (const name of step.value.get) {
        bytes.push(await chunks.take(name));
        gets += 1;
        if (gets % PROGRESS_EVERY_CHUNKS === 0) onProgress();
      }
      step = search.next(bytes);
    }
    return step.value;
  } catch (error) {
    if (error instanceof DamagedChunk) {
      const found = await chunks.find(error.part);
      const offset = found === null ? 0 : found.offset;
      throw damagedBackup(source, offset, error.message, error);
    }
    throw error;
  }
}

/** Checks that the manifest matches the root, whose encoding has `length` bytes. */
function checkManifest(source: ByteSource, manifest: Manifest, root: CheckpointRoot, length: number): void {
  const { anchor, format, agreed } = manifest;
  const bytes = root.sections.reduce((sum, section) => sum + section.bytes, length);
  const isRight = agreed && sameCursor(anchor, root.anchor) && format === root.format.version;
  if (!isRight || bytes !== manifest.bytes) {
    throw damagedBackup(source, 0, 'its manifest does not match its checkpoint');
  }
}

/** Looks up a backup's chunks by name. */
class ChunkLookup implements ChunkSource {
  readonly #source: ByteSource;
  readonly #offsets: ChunkOffsets;
  readonly #hasher: Hasher;
  readonly #buffer: ReadAhead;

  constructor(source: ByteSource, offsets: ChunkOffsets, hasher: Hasher) {
    this.#source = source;
    this.#offsets = offsets;
    this.#hasher = hasher;
    this.#buffer = new ReadAhead(source, READ_AHEAD_BYTES);
  }

  async get(names: readonly ChunkName[]): Promise<(Uint8Array | null)[]> {
    const found: (Uint8Array | null)[] = [];
    for (const name of names) found.push(await this.take(name));
    return found;
  }

  /** Returns a chunk's bytes and marks the chunk as reachable. Returns null if the backup lacks the chunk. */
  async take(name: ChunkName): Promise<Uint8Array | null> {
    const found = await this.find(name);
    if (found === null) return null;
    this.#offsets.mark(found.slot);
    return found.bytes;
  }

  async find(
    name: ChunkName,
  ): Promise<{ readonly slot: number; readonly offset: number; readonly bytes: Uint8Array } | null> {
    for (const slot of this.#offsets.slots(name)) {
      const offset = this.#offsets.offsetAt(slot);
      const bytes = await this.#readAt(offset);
      if (nameOfChunk(bytes, this.#hasher) === name) return { slot, offset, bytes };
    }
    return null;
  }

  async #readAt(offset: number): Promise<Uint8Array> {
    const length = readLength(await this.#read(offset, RECORD_HEAD_BYTES));
    if (length > MAX_RECORD_BYTES) throw this.#fileChangedError(offset);
    return await this.#read(offset + RECORD_HEAD_BYTES, length);
  }

  async #read(offset: number, length: number): Promise<Uint8Array> {
    const bytes = await this.#buffer.take(offset, length);
    if (bytes.length < length) throw this.#fileChangedError(offset);
    return bytes;
  }

  #fileChangedError(offset: number): SmaltiError {
    return damagedBackup(this.#source, offset, 'it was changed while it was read');
  }
}
