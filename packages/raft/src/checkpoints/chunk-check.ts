import type { ChunkName, Clock, Hasher, Scheduler, SnapshotStore } from '@smalti/core';
import { DamagedChunk, isNameOf, reach } from '@smalti/core/checkpoint';
import { type Steps, yieldToForeground } from '@smalti/core/steps';
import { getChunks } from './checkpoint-reader.ts';

/** The dependencies of {@link findLostChunks}. */
export interface ChunkCheckDeps {
  readonly store: Pick<SnapshotStore, 'has' | 'get'>;
  readonly hasher: Hasher;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
}

/** Selects what a check reads, and when it ends early. */
export interface ChunkCheckScope {
  /**
   * Returns true for a chunk that must be read and verified. The others only have to be in the store, unless
   * they have children.
   */
  mustRead(name: ChunkName): boolean;
  isCancelled(): boolean;
}

/**
 * Returns the chunks of a checkpoint that are missing, damaged or unreadable. The check is background work.
 * It goes on past damage, so that the store forgets every damaged chunk, and one repair fetches them all. The
 * caller must keep the checkpoint from being deleted.
 *
 * @throws the store's errors.
 */
export function* findLostChunks(
  deps: ChunkCheckDeps,
  root: ChunkName,
  check: ChunkCheckScope,
): Steps<ChunkName[]> {
  const { store, hasher, clock, scheduler } = deps;
  const lost = new Set<ChunkName>();
  function* read(names: readonly ChunkName[]): Steps<readonly (Uint8Array | null)[]> {
    const chunks = yield* getChunks(store, names);
    const began = clock.now();
    for (const [i, name] of names.entries())
      if (chunks[i] == null || !isNameOf(name, chunks[i], hasher)) lost.add(name);
    yield* yieldToForeground(clock, scheduler, clock.now() - began);
    return chunks;
  }
  try {
    const search = reach(root, hasher, () => false);
    for (let step = search.next(); step.done !== true && !check.isCancelled();) {
      if ('get' in step.value) {
        step = search.next(yield* read(step.value.get));
        continue;
      }
      const { names } = step.value;
      for (const name of names) if (!store.has(name)) lost.add(name);
      const unread = names.filter((name) => check.mustRead(name));
      if (unread.length > 0) yield* read(unread);
      step = search.next();
    }
  } catch (error) {
    if (!(error instanceof DamagedChunk)) throw error;
    lost.add(error.part);
  }
  return [...lost];
}

/** Reads the chunks again, and removes those that are intact from the set. */
export function* excludeIntactChunks(
  { store, hasher }: ChunkCheckDeps,
  names: Set<ChunkName>,
  isCancelled: () => boolean,
): Steps<void> {
  for (const name of [...names]) {
    if (isCancelled()) return;
    const [bytes] = yield* getChunks(store, [name]);
    if (bytes != null && isNameOf(name, bytes, hasher)) names.delete(name);
  }
}

/**
 * Reads all chunks of a checkpoint, and returns those that are lost. The findings are read again at the end,
 * because a repair may have replaced them, or an I/O error may have passed.
 */
export function* verifyChunks(
  deps: ChunkCheckDeps,
  root: ChunkName,
  isCancelled: () => boolean,
): Steps<DamagedChunk[]> {
  const lost = new Set(yield* findLostChunks(deps, root, { mustRead: () => true, isCancelled }));
  yield* excludeIntactChunks(deps, lost, isCancelled);
  return [...lost].map((name) => new DamagedChunk(name, 'it is missing or damaged'));
}
