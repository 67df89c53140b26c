import {
  type Anchor,
  type Index,
  type Manifest,
  SmaltiError,
  type SnapshotStore,
  showCursor,
} from '@smalti/core';
import { call, run, type Steps } from '@smalti/core/steps';
import { checkStoreSupports } from '@smalti/core-internal';
import { isTooOldError } from '../api/too-old.ts';
import type { Driver } from '../driver/driver.ts';
import type { Applier } from '../machine/applier.ts';
import { discardState } from '../machine/machine-calls.ts';
import { CheckpointReader } from './checkpoint-reader.ts';
import { excludeIntactChunks, findLostChunks } from './chunk-check.ts';
import { EarlyLoad } from './early-load.ts';
import { type InitialState, type LoadedCheckpoint, loadSteps } from './load.ts';
import { isContinuedByLog, type LocalAttempt, type LocalRepairDeps, loadOwnState } from './local-repair.ts';
import type { DeferredLoad } from './start/deferred-load.ts';

/** How long chunks stay leased for an install that makes no progress, in milliseconds. */
const LEASE_MS = 60_000;

/** The dependencies of the installer. */
export interface InstallerDeps extends LocalRepairDeps {
  readonly driver: LocalRepairDeps['driver'] &
    Pick<Driver, 'syncSession' | 'mayInstall' | 'install' | 'step'>;
  readonly applier: Pick<Applier, 'paused' | 'pause' | 'resume' | 'install'>;
  /** Returns the load of this node's own checkpoint while the node has no state yet; otherwise null. */
  deferredLoad(): Pick<DeferredLoad, 'yieldToFetch' | 'yieldToInstall'> | null;
  /** Returns why this node's own state may not be replaced by the checkpoint yet, or null. */
  refusal(anchor: Anchor): string | null;
  /** Called when the checkpoint has replaced the state, before any later entry is applied. */
  installed(loaded: LoadedCheckpoint | InitialState): void;
  /** Finds the skip entries after `index`, which applying from there needs. */
  findSkips(index: Index, done: (error: Error | null) => void): void;
  note(text: string): void;
  /** Called when only newer code can read a fetched checkpoint. */
  tooOld(error: SmaltiError): void;
  /** Called when the snapshot store has failed fatally. */
  fault(error: SmaltiError): void;
}

/**
 * Replaces the state with a checkpoint. A crash between any two steps is safe:
 *
 * 1. Read and verify the whole checkpoint, mostly while it is being fetched. Nothing has changed yet. With
 *    paging, the state machine only opens a view, and the store checks in the next step that all chunks are
 *    present.
 * 2. Mark it as agreed in the store. From here on, a restart loads it and finishes the install.
 * 3. Reset the log to the checkpoint's position, in one durable write. A paged repair keeps a log that
 *    continues the checkpoint, because the leaves are not verified yet, and the next repair may need an
 *    earlier state.
 * 4. Replace the state machine, the client sessions and the applied index in memory.
 */
export class Installer {
  readonly #deps: InstallerDeps;
  /** The load of the checkpoint that is being fetched. */
  #earlyLoad: EarlyLoad | null = null;
  /** How often the state was replaced. */
  #replacementCount = 0;
  #busy = false;
  #closed = false;

  constructor(deps: InstallerDeps) {
    this.#deps = deps;
  }

  /** Starts loading a checkpoint while a session fetches its chunks. */
  beginEarlyLoad(anchor: Anchor): EarlyLoad | null {
    if (this.#closed || this.#busy || this.#deps.views !== undefined) return null;
    if (this.#deps.deferredLoad()?.yieldToFetch() === false) return null;
    this.stopEarlyLoad();
    this.#earlyLoad = new EarlyLoad(anchor, this.#deps);
    return this.#earlyLoad;
  }

  /** Frees the memory of the early load. An install then reads the checkpoint from the store. */
  stopEarlyLoad(): void {
    this.#earlyLoad?.stop();
  }

  /**
   * Starts an install for the sync session with this number. That session's leader announced the checkpoint.
   * Returns the reason for a refusal, or null. If it returns null, `done` is called once unless the session
   * ends first. A missing or damaged chunk gives `SYNC_REFUSED` with `details.part`; other errors are passed
   * on. A refused install leaves the state unchanged. `progressed` is called for each chunk that is read, and
   * while the store checks the checkpoint.
   */
  install(
    sessionNumber: number,
    anchor: Anchor,
    done: (error: SmaltiError | null) => void,
    progressed?: () => void,
  ): string | null {
    const refusal = this.#refusalReason(sessionNumber, anchor);
    if (refusal !== null) return refusal;
    this.#busy = true;
    const { store, clock } = this.#deps;
    const lease = store.lease(anchor.root, clock.now() + LEASE_MS);
    let renewAt = clock.now() + LEASE_MS / 4;
    const onRead = (): void => {
      progressed?.();
      if (clock.now() < renewAt) return;
      renewAt = clock.now() + LEASE_MS / 4;
      lease.renew(clock.now() + LEASE_MS);
    };
    run(this.#installSteps(sessionNumber, anchor, onRead), (error) => {
      lease.release();
      this.#busy = false;
      if (error?.code === 'STORAGE_FAILED') this.#deps.fault(error as SmaltiError);
      if (isTooOldError(error)) this.#deps.tooOld(error);
      if (!this.#isSessionOver(sessionNumber))
        done(error === null ? null : toChunkRefusal(error as SmaltiError));
    });
    return null;
  }

  /** True while a state is being loaded or installed. */
  get isBusy(): boolean {
    return this.#busy;
  }

  /**
   * Replaces a state that cannot be read with one from this node's disk, and leaves the log as it is. An
   * install may overtake the search. `done` is called once, with true if this node has no such state at the
   * moment.
   */
  repairLocally(done: (isImpossible: boolean) => void): void {
    const replacements = this.#replacementCount;
    const isOver = (): boolean => this.#closed || this.#replacementCount !== replacements;
    let hasClaimed = false;
    const claim = (): boolean => {
      hasClaimed ||= !this.#busy && !isOver();
      this.#busy ||= hasClaimed;
      return hasClaimed;
    };
    run(this.#repairSteps({ isOver, claim }), (error) => {
      if (hasClaimed) this.#busy = false;
      if (error?.code === 'STORAGE_FAILED') this.#deps.fault(error as SmaltiError);
      else if (error !== null && !this.#closed)
        this.#deps.note(`cannot repair the state from this node's disk: ${error.message}`);
      done(error === null && !isOver() && !this.#busy);
    });
  }

  *#repairSteps(attempt: LocalAttempt): Steps<void> {
    const state = yield* loadOwnState(this.#deps, attempt);
    if (state === null) return;
    try {
      yield* this.#findSkips(state);
    } catch (error) {
      discardState(state);
      throw error;
    }
    this.#deps.applier.pause();
    this.#deps.driver.step({ type: 'end-repair', cancels: true });
    this.#replaceState(state);
  }

  *#findSkips({ anchor }: LoadedCheckpoint | InitialState): Steps<void> {
    yield (resume) => this.#deps.findSkips(anchor.at.index, (error) => resume(error, undefined));
  }

  close(): void {
    this.#closed = true;
    this.stopEarlyLoad();
  }

  *#installSteps(sessionNumber: number, anchor: Anchor, onRead: () => void): Steps<void> {
    const { store, applier, views, driver } = this.#deps;
    const deferredLoad = this.#deps.deferredLoad();
    if (deferredLoad !== null) yield* deferredLoad.yieldToInstall();
    const wasPaused = applier.paused;
    let loaded: LoadedCheckpoint | null = null;
    // A state machine decides in `openSnapshot` what it must change, so its state has to stay as it is from
    // then on.
    let isPaused = views !== undefined;
    if (isPaused) applier.pause();
    try {
      yield* this.#checkDamagedChunks(anchor, () => this.#isSessionOver(sessionNumber));
      loaded = yield* this.#load(sessionNumber, anchor, onRead);
      const manifest = createManifest(loaded);
      checkStoreSupports(store, manifest.format);
      this.#checkCheckpoint(sessionNumber, loaded);
      yield* call<void>((done) => store.commit(manifest, done, onRead));
      if (isContinuedByLog(driver, anchor.at)) yield* this.#findSkips(loaded);
      this.#checkCheckpoint(sessionNumber, loaded);
      // No entry may be applied to the old state once the log is reset.
      isPaused = true;
      applier.pause();
      if (views !== undefined && isContinuedByLog(driver, anchor.at))
        driver.step({ type: 'end-repair', cancels: false });
      else yield* this.#resetLog(sessionNumber, loaded);
    } catch (error) {
      if (isPaused && !wasPaused) applier.resume();
      if (loaded !== null) discardState(loaded);
      throw error;
    }
    this.#replaceState(loaded);
  }

  /**
   * Refuses a checkpoint that needs a chunk which still cannot be read. A store's commit need only check that
   * chunks are present.
   */
  *#checkDamagedChunks({ at, root }: Anchor, isCancelled: () => boolean): Steps<void> {
    const deps = this.#deps;
    if (deps.views === undefined) return;
    const { suspects } = deps.views;
    for (const name of suspects) if (!deps.store.has(name)) suspects.delete(name);
    yield* excludeIntactChunks(deps, suspects, isCancelled);
    if (suspects.size === 0) return;
    const parts = yield* findLostChunks(deps, root, { mustRead: (name) => suspects.has(name), isCancelled });
    const [part] = parts;
    if (part === undefined) return;
    const text = `chunk ${part} of the checkpoint at ${showCursor(at)} cannot be read`;
    throw new SmaltiError('SYNC_REFUSED', text, { details: { part, parts } });
  }

  *#load(sessionNumber: number, anchor: Anchor, onRead: () => void): Steps<LoadedCheckpoint> {
    const deps = this.#deps;
    const get: SnapshotStore['get'] = (name, done) => {
      onRead();
      deps.store.get(name, done);
    };
    const reader = new CheckpointReader({ ...deps, store: { get } }, anchor, () =>
      this.#isSessionOver(sessionNumber),
    );
    const early =
      this.#earlyLoad?.anchor.root === anchor.root ? yield* this.#earlyLoad.takeResult(onRead) : null;
    this.#earlyLoad = null;
    return early ?? (yield* loadSteps(reader, anchor, deps.machine, deps));
  }

  *#resetLog(sessionNumber: number, { anchor, configuration, root }: LoadedCheckpoint): Steps<void> {
    yield* call<void>((done) => {
      const why = this.#deps.driver.install(sessionNumber, anchor, configuration, root.time, (error) =>
        done(error, undefined),
      );
      if (why !== null) done(new SmaltiError('SYNC_REFUSED', why), undefined);
    });
  }

  /** If the install meets a damaged chunk, applying stays paused until the next repair. */
  #replaceState(state: LoadedCheckpoint | InitialState): void {
    const { applier } = this.#deps;
    this.#replacementCount += 1;
    if (!applier.install(state)) return;
    this.#deps.installed(state);
    applier.resume();
  }

  #checkCheckpoint(sessionNumber: number, { anchor, genesisEntry: { genesis } }: LoadedCheckpoint): void {
    const { cluster } = this.#deps.genesisEntry.genesis;
    const isOurs = genesis.cluster === cluster;
    const why = isOurs
      ? this.#refusalIgnoringBusy(sessionNumber, anchor)
      : `the checkpoint at ${showCursor(anchor.at)} belongs to cluster ${genesis.cluster}`;
    if (why !== null) throw new SmaltiError('SYNC_REFUSED', why);
  }

  #refusalReason(sessionNumber: number, anchor: Anchor): string | null {
    return this.#busy
      ? 'an install is already in progress'
      : this.#refusalIgnoringBusy(sessionNumber, anchor);
  }

  #refusalIgnoringBusy(sessionNumber: number, anchor: Anchor): string | null {
    if (this.#closed) return 'the group was closed';
    return this.#deps.driver.mayInstall(sessionNumber, anchor) ?? this.#deps.refusal(anchor);
  }

  #isSessionOver(sessionNumber: number): boolean {
    return this.#closed || this.#deps.driver.syncSession?.sessionNumber !== sessionNumber;
  }
}

function createManifest({ anchor, root, bytes }: LoadedCheckpoint): Manifest {
  return { anchor: anchor.at, root: anchor.root, format: root.format.version, bytes, agreed: true };
}

/**
 * Converts the error for a missing or damaged chunk into a refusal that names the chunk, so that the session
 * can fetch it again.
 */
function toChunkRefusal(error: SmaltiError): SmaltiError {
  const isAboutChunks = error.code === 'STORAGE_CORRUPT' || error.code === 'STORAGE_RANGE';
  if (!isAboutChunks) return error;
  return new SmaltiError('SYNC_REFUSED', error.message, { cause: error, details: error.details });
}
