import {
  type ChunkName,
  type Clock,
  DamagedChunk,
  type Hasher,
  isNameOf,
  reach,
  type Scheduler,
  type SnapshotStore,
} from '@smalti/core';
import { type Steps, yieldToForeground } from '@smalti/core/steps';
import { getChunks } from './checkpoint-reader.ts';

/** The dependencies of {@link findLostChunk}. */
export interface ChunkCheckDeps {
  readonly store: Pick<SnapshotStore, 'has' | 'get'>;
  readonly hasher: Hasher;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** Selects what a check reads, and when it ends early. */
export interface ChunkCheck {
  /** Returns true for a chunk that must be read and verified. The others only have to be in the store, unless they have children. */
  reads(name: ChunkName): boolean;
  isCancelled(): boolean;
}

/**
 * Returns the first chunk of a checkpoint that is missing or damaged, or null. The check is background work. It goes on past damage, so
 * that the store forgets every damaged chunk, and one repair fetches them all. The caller must keep the checkpoint from being deleted.
 *
 * @throws the store's errors.
 */
export function* findLostChunk(
  deps: ChunkCheckDeps,
  root: ChunkName,
  check: ChunkCheck,
): Steps<DamagedChunk | null> {
  const { store, hasher, clock, scheduler } = deps;
  let lost: DamagedChunk | null = null;
  function* read(names: readonly ChunkName[]): Steps<readonly (Uint8Array | null)[]> {
    const chunks = yield* getChunks(store, names);
    const began = clock.now();
    const name = names.find((each, i) => chunks[i] == null || !isNameOf(each, chunks[i], hasher));
    if (name !== undefined) lost ??= new DamagedChunk(name, 'it is missing or damaged');
    yield* yieldToForeground(clock, scheduler, clock.now() - began);
    return chunks;
  }
  try {
    const search = reach(root, hasher, () => false);
    for (let step = search.next(); step.done !== true && !check.isCancelled(); ) {
      if ('get' in step.value) {
        step = search.next(yield* read(step.value.get));
        continue;
      }
      const { names } = step.value;
      const missing = names.find((name) => !store.has(name));
      if (missing !== undefined) lost ??= new DamagedChunk(missing, 'it is missing');
      const unread = names.filter((name) => check.reads(name));
      if (unread.length > 0) yield* read(unread);
      step = search.next();
    }
  } catch (error) {
    if (!(error instanceof DamagedChunk)) throw error;
    lost ??= error;
  }
  return lost;
}
