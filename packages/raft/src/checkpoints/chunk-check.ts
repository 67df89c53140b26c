import {
  type Clock,
  DamagedPart,
  type Hasher,
  isNameOf,
  type PartName,
  reach,
  type Scheduler,
  type SnapshotStore,
} from '@smalti/core';
import { type Steps, yieldToForeground } from '@smalti/core/steps';
import { getParts } from './checkpoint-reader.ts';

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
  reads(name: PartName): boolean;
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
  root: PartName,
  check: ChunkCheck,
): Steps<DamagedPart | null> {
  const { store, hasher, clock, scheduler } = deps;
  let lost: DamagedPart | null = null;
  function* read(names: readonly PartName[]): Steps<readonly (Uint8Array | null)[]> {
    const parts = yield* getParts(store, names);
    const began = clock.now();
    const name = names.find((each, i) => parts[i] == null || !isNameOf(each, parts[i], hasher));
    if (name !== undefined) lost ??= new DamagedPart(name, 'it is missing or damaged');
    yield* yieldToForeground(clock, scheduler, clock.now() - began);
    return parts;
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
      if (missing !== undefined) lost ??= new DamagedPart(missing, 'it is missing');
      const unread = names.filter((name) => check.reads(name));
      if (unread.length > 0) yield* read(unread);
      step = search.next();
    }
  } catch (error) {
    if (!(error instanceof DamagedPart)) throw error;
    lost ??= error;
  }
  return lost;
}
