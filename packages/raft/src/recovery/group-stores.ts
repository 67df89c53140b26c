import { type ChunkName, type GroupLog, type Hasher, SmaltiError, type SnapshotStore } from '@smalti/core';
import { DamagedChunk, type ReachStep, reach } from '@smalti/core/checkpoint';
import { awaitCallback } from '../async/await-callback.ts';

/** The number of chunks read in one batch. Together with the maximum chunk size, it bounds memory use. */
const CHUNKS_PER_READ = 64;

/** A node's stores for one group. They must be open, and not in use elsewhere. */
export interface GroupStores {
  /** The group's open log. */
  readonly log: GroupLog;
  /** Null for a group that keeps no checkpoints. */
  readonly checkpoints: SnapshotStore | null;
}

/**
 * Yields, in batches, the root chunk and all chunks reachable from it.
 *
 * @throws SmaltiError `STORAGE_CORRUPT` if a chunk is missing or damaged, with its name in `details.part`.
 */
export async function* reachableChunks(
  store: Pick<SnapshotStore, 'get'>,
  root: ChunkName,
  hasher: Hasher,
): AsyncGenerator<ReadonlyMap<ChunkName, Uint8Array>, void> {
  const search = reach(root, hasher, () => false);
  try {
    let step: IteratorResult<ReachStep, void> = search.next();
    while (step.done !== true) {
      if ('get' in step.value) {
        // A repetitive value has equal chunks, so a name can occur twice.
        const { get } = step.value;
        const chunks = await readChunks(store, [...new Set(get)]);
        step = search.next(get.map((name) => chunks.get(name) ?? null));
        continue;
      }
      const names = [...new Set(step.value.names)];
      for (let at = 0; at < names.length; at += CHUNKS_PER_READ) {
        yield await readChunks(store, names.slice(at, at + CHUNKS_PER_READ));
      }
      step = search.next();
    }
  } catch (error) {
    throw error instanceof DamagedChunk ? damagedError(error.part, error.message, error) : error;
  }
}

/** Reads chunks with distinct names, and returns them in the same order. */
async function readChunks(
  store: Pick<SnapshotStore, 'get'>,
  names: readonly ChunkName[],
): Promise<ReadonlyMap<ChunkName, Uint8Array>> {
  const found = await Promise.all(
    names.map((name) => awaitCallback<Uint8Array | null>((done) => store.get(name, done))),
  );
  return new Map(names.map((name, i) => [name, found[i] ?? throwMissingChunk(name)]));
}

function throwMissingChunk(chunk: ChunkName): never {
  throw damagedError(chunk, `chunk ${chunk}: it is missing`);
}

function damagedError(chunk: ChunkName, what: string, cause?: unknown): SmaltiError {
  const message = `a checkpoint is damaged: ${what}`;
  return new SmaltiError('STORAGE_CORRUPT', message, { cause, details: { part: chunk } });
}
