import type { Index, Manifest, SnapshotStore } from '@smalti/core';
import { call, type Steps } from '@smalti/core/steps';
import type { Driver } from '../group/driver.ts';
import { CheckpointReader } from './checkpoint-reader.ts';
import { type ChunkCheckDeps, findLostChunk } from './chunk-check.ts';
import {
  discard,
  type InitialState,
  initialState,
  isDamage,
  type LoadDeps,
  type Loaded,
  loadSteps,
} from './load.ts';

/** The dependencies of {@link loadOwnState}. */
export interface LocalRepairDeps extends Omit<LoadDeps, 'store' | 'clock'>, Omit<ChunkCheckDeps, 'store'> {
  readonly store: SnapshotStore;
  readonly driver: Pick<Driver, 'commit' | 'termAt'>;
  /** Finds the skip entries after `index`, which applying from there needs. */
  findSkips(index: Index, done: (error: Error | null) => void): void;
}

/**
 * Finds a state on this node from which its log can be replayed: the newest agreed checkpoint that has all its chunks, or the initial
 * state if the log was never compacted. Returns null if there is none. Otherwise the damaged newer checkpoints have been deleted, so that
 * the replay writes them again.
 *
 * Nothing else may compact the log, delete a checkpoint or install one meanwhile.
 *
 * @throws the store's errors, and those of {@link loadSteps} that are not about damage.
 */
export function* loadOwnState(
  deps: LocalRepairDeps,
  isOver: () => boolean,
): Steps<Loaded | InitialState | null> {
  const { store, driver } = deps;
  // The engine's log counts, because the store's compaction can lag. A refused install can leave a checkpoint that is ahead of the log.
  const joinsLog = ({ anchor: { index, term } }: Manifest): boolean =>
    index <= driver.commit && /* mark: repair-joins-log */ driver.termAt(index) === term;
  const damaged: Manifest[] = [];
  let state: Loaded | InitialState | null = null;
  for (const manifest of store
    .manifests()
    .filter((each) => each.agreed && joinsLog(each))
    .reverse()) {
    state = yield* loadIfWhole(deps, manifest, isOver);
    if (state !== null || isOver()) break;
    damaged.push(manifest);
  }
  if (state === null && !isOver() && driver.termAt(0 as Index) !== undefined) state = initialState(deps);
  if (state === null) return null;
  try {
    for (const { anchor } of damaged) yield* call<void>((done) => store.drop(anchor, done));
    const { index } = state.anchor.at;
    yield (resume) => deps.findSkips(index, (error) => resume(error, undefined));
    return state;
  } catch (error) {
    discard(state);
    throw error;
  }
}

function* loadIfWhole(
  deps: LocalRepairDeps,
  manifest: Manifest,
  isOver: () => boolean,
): Steps<Loaded | null> {
  // A store need not have forgotten a chunk that only failed the check against its parent.
  const suspect = deps.views?.damage?.part;
  const check = { reads: (name: string) => name === suspect, isCancelled: isOver };
  if ((yield* findLostChunk(deps, manifest.root, check)) !== null || isOver()) return null;
  const anchor = { at: manifest.anchor, root: manifest.root };
  try {
    return yield* loadSteps(new CheckpointReader(deps, anchor, isOver), anchor, deps.machine, deps);
  } catch (error) {
    if (isDamage(error)) return null;
    throw error;
  }
}
