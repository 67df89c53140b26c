import type { ChunkName, Cursor, Index, SnapshotStore } from '@smalti/core';
import type { Steps } from '@smalti/core/steps';
import type { GenesisEntry } from '../bootstrap/bootstrap.ts';
import type { Driver } from '../driver/driver.ts';
import { CheckpointReader } from './checkpoint-reader.ts';
import { type ChunkCheckDeps, findLostChunks } from './chunk-check.ts';
import {
  canReplayFromStart,
  type InitialState,
  isDamage,
  isUnsupported,
  type LoadDeps,
  type LoadedCheckpoint,
  loadSteps,
  openInitialState,
} from './load.ts';

/** The dependencies of {@link loadOwnState}. */
export interface LocalRepairDeps extends Omit<LoadDeps, 'store' | 'clock'>, Omit<ChunkCheckDeps, 'store'> {
  readonly store: SnapshotStore;
  readonly genesisEntry: GenesisEntry;
  readonly driver: Pick<Driver, 'commit' | 'termAt'>;
}

/** Coordinates a local repair with the sync session that asks the peers meanwhile. */
export interface LocalAttempt {
  isOver(): boolean;
  /** Excludes installs for the rest of the attempt. Returns false if one has come first. */
  claim(): boolean;
}

/**
 * Returns true if the committed log continues a checkpoint. The engine's log counts, because the store's
 * compaction can lag. A refused install can leave a checkpoint that is ahead of the log.
 */
export function isContinuedByLog(log: LocalRepairDeps['driver'], { index, term }: Cursor): boolean {
  return index <= log.commit && log.termAt(index) === term;
}

/**
 * Loads a state on this node from which its log can be replayed: the newest agreed checkpoint that has all
 * its chunks, or the initial state if the log was never compacted. Returns null if there is none that the
 * state machine supports. It changes nothing on disk.
 *
 * Nothing may compact the log or delete a checkpoint until the attempt is over.
 *
 * @throws the store's errors, and those of {@link loadSteps} that are not about damage or versions.
 */
export function* loadOwnState(
  deps: LocalRepairDeps,
  { isOver, claim }: LocalAttempt,
): Steps<LoadedCheckpoint | InitialState | null> {
  const { store, driver, machine, views } = deps;
  // The store still has a chunk that was unreadable, or that only failed the check against its parent.
  const check = { mustRead: (name: ChunkName) => views?.suspects.has(name) === true, isCancelled: isOver };
  for (const { anchor: at, root, agreed } of store.manifests().toReversed()) {
    if (!agreed || !isContinuedByLog(driver, at)) continue;
    const lost = yield* findLostChunks(deps, root, check);
    if (lost.length > 0) continue;
    if (!claim()) return null;
    try {
      return yield* loadSteps(new CheckpointReader(deps, { at, root }, isOver), { at, root }, machine, deps);
    } catch (error) {
      if (!isDamage(error) && !isUnsupported(error)) throw error;
    }
  }
  const hasWholeLog = driver.termAt(0 as Index) !== undefined;
  return hasWholeLog && canReplayFromStart(machine, deps.genesisEntry) && claim()
    ? openInitialState(deps)
    : null;
}
