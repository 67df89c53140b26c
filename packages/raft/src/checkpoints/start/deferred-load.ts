import type { Clock, Index, SmaltiError, SnapshotStore } from '@smalti/core';
import { call, run, type Steps } from '@smalti/core/steps';
import type { LoadProgress } from '../../api/checkpoints.ts';
import type { SyncSummary } from '../../api/sync.ts';
import { Retry } from '../../async/retry.ts';
import type { Driver } from '../../driver/driver.ts';
import { discardState } from '../../machine/machine-calls.ts';
import { isContinuedByLog } from '../local-repair.ts';
import { loadNewestState, type RestoreDeps, type StartState } from './restore.ts';

/** The dependencies of {@link DeferredLoad}. */
export interface DeferredLoadDeps extends Omit<RestoreDeps, 'clock' | 'isCancelled'> {
  readonly clock: Clock;
  readonly timing: { readonly heartbeatMs: number; readonly electionMaxMs: number };
  readonly driver: Pick<Driver, 'commit' | 'termAt'>;
  /** The size of the checkpoint that is loaded first. */
  readonly bytes: number;
  readonly fetch: FetchPort;
  /** Finds the skip entries after `index`, which applying from there needs. */
  findSkips(index: Index, done: (error: Error | null) => void): void;
  /** Called when the load begins, and then once in each heartbeat interval. */
  onProgress(progress: LoadProgress): void;
  /** Called with the result of the load. Neither this callback nor `failed` follows `close`. */
  loaded(state: StartState): void;
  failed(error: SmaltiError): void;
}

/** The sync sessions and the installer, as a deferred load sees them. */
export interface FetchPort {
  sync(): Pick<SyncSummary, 'session' | 'totals'> | null;
  /** Returns a counter that grows while a sync session or an install advances. */
  steps(): number;
  isInstalling(): boolean;
  stopEarlyLoad(): void;
}

/**
 * Loads this node's own checkpoint while the node already replicates and votes. If the node must fetch a
 * newer checkpoint, that load would be wasted, so it is dropped.
 *
 * A start must not depend on the peers. The load therefore begins again when the sync session ends or stops
 * advancing, and it is dropped at most twice: for the first fetch, and for the first install. Nothing may
 * compact the log or delete a checkpoint until the node has a state.
 */
export class DeferredLoad {
  readonly #deps: DeferredLoadDeps;
  readonly #sampleTimer: Retry;
  /** The load in progress, or null while it is dropped. */
  #attempt: { bytesDone: number } | null = null;
  /** The number of the sync session for which the load was last dropped, or null if it never was. */
  #droppedFor: number | null = null;
  #wasDroppedForInstall = false;
  /** Resumes the install that waits for the load. */
  #onClosed: (() => void) | null = null;
  #lastSteps = 0;
  /** Samples are counted instead of time, so that a pause of the process does not look like a stuck fetch. */
  #idleSamples = 0;

  constructor(deps: DeferredLoadDeps) {
    this.#deps = deps;
    this.#sampleTimer = new Retry(deps.clock, deps.timing.heartbeatMs, () => this.#sample());
  }

  begin(): void {
    this.#sampleTimer.schedule();
    this.#deps.onProgress({ source: 'disk', bytesDone: 0, bytesTotal: this.#deps.bytes });
    this.#load();
  }

  /** Called when a session begins to fetch a checkpoint. Returns false if it may not be loaded early. */
  yieldToFetch(): boolean {
    if (this.#droppedFor === null) this.#drop();
    return this.#attempt === null && this.#droppedFor === this.#sessionNumber();
  }

  /**
   * An install calls this first. It drops the load, or waits for its end if an earlier install has failed.
   */
  *yieldToInstall(): Steps<void> {
    if (this.#attempt === null) return;
    if (this.#wasDroppedForInstall)
      yield* call<void>((done) => {
        this.#onClosed = () => this.#deps.scheduler.endOfTurn(() => done(null, undefined));
      });
    this.#wasDroppedForInstall = true;
    this.#drop();
  }

  close(): void {
    this.#attempt = null;
    this.#sampleTimer.close();
    this.#onClosed?.();
    this.#onClosed = null;
  }

  #drop(): void {
    this.#attempt = null;
    this.#droppedFor = this.#sessionNumber();
    this.#idleSamples = 0;
  }

  /** Returns the number of the running sync session, or 0. */
  #sessionNumber(): number {
    const sync = this.#deps.fetch.sync();
    return sync?.session == null ? 0 : sync.totals.sessions;
  }

  #sample(): void {
    const { fetch, timing } = this.#deps;
    this.#sampleTimer.schedule();
    const steps = fetch.steps();
    this.#idleSamples = steps === this.#lastSteps ? this.#idleSamples + 1 : 0;
    this.#lastSteps = steps;
    const isStuck = this.#idleSamples * timing.heartbeatMs >= timing.electionMaxMs;
    const isFetchOver = isStuck || this.#droppedFor !== this.#sessionNumber();
    if (this.#attempt === null && !fetch.isInstalling() && /* mark: own-load-resumes */ isFetchOver) {
      fetch.stopEarlyLoad();
      this.#load();
    }
    this.#deps.onProgress(this.#progress());
  }

  #progress(): LoadProgress {
    const { bytes, fetch } = this.#deps;
    if (this.#attempt !== null)
      return { source: 'disk', bytesDone: Math.min(this.#attempt.bytesDone, bytes), bytesTotal: bytes };
    const { bytesDone = 0, bytesTotal = null } = fetch.sync()?.session?.progress ?? {};
    return { source: 'peers', bytesDone, bytesTotal: bytesTotal ?? Math.max(bytes, bytesDone) };
  }

  #load(): void {
    const deps = this.#deps;
    const attempt = { bytesDone: 0 };
    this.#attempt = attempt;
    const isCancelled = (): boolean => this.#attempt !== attempt;
    const get: SnapshotStore['get'] = (name, done) =>
      deps.store.get(name, (error, bytes) => {
        attempt.bytesDone += bytes?.length ?? 0;
        done(error, bytes);
      });
    run(this.#loadSteps({ ...deps, store: { ...deps.store, get }, isCancelled }), (error, state) => {
      if (isCancelled()) {
        if (state?.type === 'checkpoint') discardState(state.loaded);
        return;
      }
      this.close();
      if (state === undefined) deps.failed(error as SmaltiError);
      else deps.loaded(state);
    });
  }

  *#loadSteps(restoreDeps: RestoreDeps): Steps<StartState> {
    const { store, driver, findSkips } = this.#deps;
    // An install that was refused can have left a checkpoint that is ahead of the log.
    const usable = store.manifests().filter(({ anchor }) => isContinuedByLog(driver, anchor));
    const state = yield* loadNewestState(restoreDeps, usable);
    if (state.type === 'needs-state') return state;
    const from = state.type === 'log' ? (0 as Index) : state.loaded.anchor.at.index;
    try {
      yield* call<void>((done) => findSkips(from, (error) => done(error, undefined)));
    } catch (error) {
      if (state.type === 'checkpoint') discardState(state.loaded);
      throw error;
    }
    return state;
  }
}
