import { type ChunkName, type Hasher, type Manifest, SmaltiError, type SnapshotStore } from '@smalti/core';
import { DamagedChunk, type ReachStep, reach } from '@smalti/core/checkpoint';

/**
 * The number of chunks requested at once. Together with the maximum chunk size, this number bounds the memory
 * of a Merkle tree walk.
 */
const MAX_BATCH_CHUNKS = 64;

/** How many names are remembered: about 2 MiB of them. */
const NAME_SLOTS = 16 * 1024;

/** The source of a checkpoint's chunks, e.g. a `SnapshotStore` wrapped by {@link chunkSourceOf}. */
export interface ChunkSource {
  /**
   * Returns the bytes of each chunk in order, with null for a missing or corrupt chunk. Called with at most
   * 64 names.
   */
  get(names: readonly ChunkName[]): Promise<readonly (Uint8Array | null)[]>;
}

/** Adapts a store as the source of a backup's chunks. */
export function chunkSourceOf(store: SnapshotStore): ChunkSource {
  const get = (name: ChunkName): Promise<Uint8Array | null> =>
    new Promise((resolve, reject) => {
      store.get(name, (error, bytes) => (error === null ? resolve(bytes) : reject(error)));
    });
  return { get: (names) => Promise.all(names.map(get)) };
}

/** A checkpoint to back up. */
export interface BackupContent {
  /** An agreed checkpoint. The caller must hold a lease on its root until the backup is complete. */
  readonly manifest: Manifest;
  /** Reads the chunks of the checkpoint. */
  readonly parts: ChunkSource;
  /** Computes hashes and checksums. */
  readonly hasher: Hasher;
}

/** @throws SmaltiError `STORAGE_RANGE` if the checkpoint is not agreed. */
export function requireAgreed({ agreed, anchor }: Manifest): void {
  if (agreed) return;
  const message = `the checkpoint at index ${anchor.index} is not agreed yet, and only an agreed checkpoint can be backed up`;
  throw new SmaltiError('STORAGE_RANGE', message, { retryable: true });
}

/**
 * Yields the chunks reachable from the root, in batches. The root comes first, and every other chunk comes
 * after a chunk that refers to it. A chunk that `isWanted` rejects is left out, but its descendants are still
 * visited. A chunk that `isKnown` accepts is left out with its descendants. A batch may be empty.
 *
 * @throws SmaltiError `STORAGE_CORRUPT` with `details.part` if a chunk is missing or corrupt.
 */
export async function* reachableChunks(
  { manifest, parts: chunks, hasher }: BackupContent,
  isWanted: (name: ChunkName) => boolean = () => true,
  isKnown: (name: ChunkName) => boolean = () => false,
): AsyncGenerator<readonly (readonly [ChunkName, Uint8Array])[], void> {
  const recent = new RecentNames();
  const search = reach(
    manifest.root,
    hasher,
    (name) => /* mark: skips-subtree */ recent.has(name) || isKnown(name),
  );
  try {
    let step: IteratorResult<ReachStep, void> = search.next();
    while (step.done !== true) {
      if ('get' in step.value) {
        step = search.next(await readAll(chunks, step.value.get));
        continue;
      }
      const names = [...new Set(step.value.names)];
      for (let at = 0; at < names.length; at += MAX_BATCH_CHUNKS) {
        const some = names.slice(at, at + MAX_BATCH_CHUNKS).filter(isWanted);
        const read = some.length === 0 ? [] : await readAll(chunks, some);
        yield read.map((bytes, i) => [some[i] as ChunkName, bytes]);
      }
      for (const name of names) recent.add(name);
      step = search.next();
    }
  } catch (error) {
    if (error instanceof DamagedChunk) throw damageError(error.part, error.message, error);
    throw error;
  }
}

/** @throws SmaltiError `STORAGE_CORRUPT` if a chunk is missing. */
export async function readAll(
  from: ChunkSource,
  names: readonly ChunkName[],
): Promise<readonly Uint8Array[]> {
  const answers = await from.get(names);
  return names.map((name, i) => answers[i] ?? throwMissingChunk(name));
}

function throwMissingChunk(chunk: ChunkName): never {
  throw damageError(chunk, `chunk ${chunk}: it is missing`);
}

function damageError(chunk: ChunkName, what: string, cause?: unknown): SmaltiError {
  const message = `the checkpoint cannot be backed up: ${what}; back up another node, or wait until this one has repaired it`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { part: chunk } });
}

/**
 * A fixed-size cache of recently written chunk names. It has no false positives, and an evicted chunk is
 * merely written again. Duplicate chunks are usually close together or rare.
 */
class RecentNames {
  readonly #slots: (ChunkName | undefined)[] = new Array(NAME_SLOTS);

  has(name: ChunkName): boolean {
    return this.#slots[slotOf(name)] === name;
  }

  add(name: ChunkName): void {
    this.#slots[slotOf(name)] = name;
  }
}

function slotOf(name: ChunkName): number {
  return Number.parseInt(name.slice(0, 8), 16) % NAME_SLOTS;
}
