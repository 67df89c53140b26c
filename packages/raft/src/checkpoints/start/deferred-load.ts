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
  /** The size of this node's newest checkpoint, for progress reports. */
  readonly bytes: number;
  readonly fetch: FetchPort;
  /**
   * Scans the log after `index` for skip entries. They name the commands that must not be applied, so the
   * scan must end before the replay starts.
   */
  findSkips(index: Index, done: (error: Error | null) => void): void;
  /** Called when the load begins, and then once in each heartbeat interval. */
  onProgress(progress: LoadProgress): void;
  /** Called with the result of the load. Neither this callback nor `failed` follows `close`. */
  loaded(state: StartState): void;
  failed(error: SmaltiError): void;
}

/** The parts of the catch-up from peers that a deferred load needs. */
export interface FetchPort {
  sync(): Pick<SyncSummary, 'session' | 'totals'> | null;
  /** Returns a counter that grows while a sync session or an install advances. */
  progressCount(): number;
  isInstalling(): boolean;
  /** Frees the state that the installer has decoded from a checkpoint that is still being fetched. */
  stopEarlyLoad(): void;
}

/**
 * Loads this node's own checkpoint in the background, so that the node replicates and votes before it has a
 * state.
 *
 * The node may turn out to be so far behind that it must fetch a newer checkpoint from its peers. The local
 * load is then cancelled, because it would waste time and memory. But a start must not depend on the peers,
 * so the load restarts if that sync session ends or stalls without an install. It is cancelled at most twice,
 * for the first fetch and for the first install, so it eventually finishes.
 *
 * Nothing may compact the log or delete a checkpoint until the node has a state.
 */
export class DeferredLoad {
  readonly #deps: DeferredLoadDeps;
  readonly #checkTimer: Retry;
  /** The load in progress, or null while it is cancelled. */
  #runningLoad: { bytesDone: number } | null = null;
  /** The number of the sync session for which the load was last cancelled, or null if it never was. */
  #cancelledForSession: number | null = null;
  #wasCancelledForInstall = false;
  /** Resumes the install that waits for the load. */
  #resumeInstall: (() => void) | null = null;
  #lastProgressCount = 0;
  /**
   * The number of consecutive checks at which the fetch had not advanced. Checks are counted instead of time,
   * so that a pause of the process does not look like a stalled fetch.
   */
  #idleChecks = 0;

  constructor(deps: DeferredLoadDeps) {
    this.#deps = deps;
    this.#checkTimer = new Retry(deps.clock, deps.timing.heartbeatMs, () => this.#checkFetch());
  }

  begin(): void {
    this.#checkTimer.schedule();
    this.#deps.onProgress({ source: 'disk', bytesDone: 0, bytesTotal: this.#deps.bytes });
    this.#startLoad();
  }

  /**
   * Cancels the load if this is the first fetch of a checkpoint. Returns true if the load is cancelled for
   * the running sync session. Only then may the installer decode the chunks as they arrive, because memory
   * must not hold both states.
   */
  yieldToFetch(): boolean {
    if (this.#cancelledForSession === null) this.#cancel();
    return this.#runningLoad === null && this.#cancelledForSession === this.#sessionNumber();
  }

  /**
   * Cancels the load before the first install of a fetched checkpoint. If that install has failed, a later
   * one waits here until the load has finished.
   */
  *yieldToInstall(): Steps<void> {
    if (this.#runningLoad === null) return;
    if (this.#wasCancelledForInstall)
      yield* call<void>((done) => {
        this.#resumeInstall = () => this.#deps.scheduler.endOfTurn(() => done(null, undefined));
      });
    this.#wasCancelledForInstall = true;
    this.#cancel();
  }

  close(): void {
    this.#runningLoad = null;
    this.#checkTimer.close();
    this.#resumeInstall?.();
    this.#resumeInstall = null;
  }

  #cancel(): void {
    this.#runningLoad = null;
    this.#cancelledForSession = this.#sessionNumber();
    this.#idleChecks = 0;
  }

  /** Returns the number of the running sync session, or 0. */
  #sessionNumber(): number {
    const sync = this.#deps.fetch.sync();
    return sync?.session == null ? 0 : sync.totals.sessions;
  }

  /** Restarts a cancelled load if its sync session has ended or stalled, and reports the progress. */
  #checkFetch(): void {
    const { fetch, timing } = this.#deps;
    this.#checkTimer.schedule();
    const progressCount = fetch.progressCount();
    this.#idleChecks = progressCount === this.#lastProgressCount ? this.#idleChecks + 1 : 0;
    this.#lastProgressCount = progressCount;
    const hasStalled = this.#idleChecks * timing.heartbeatMs >= timing.electionMaxMs;
    const isFetchOver = hasStalled || this.#cancelledForSession !== this.#sessionNumber();
    if (this.#runningLoad === null && !fetch.isInstalling() && /* mark: own-load-resumes */ isFetchOver) {
      fetch.stopEarlyLoad();
      this.#startLoad();
    }
    this.#deps.onProgress(this.#progress());
  }

  #progress(): LoadProgress {
    const { bytes, fetch } = this.#deps;
    if (this.#runningLoad !== null)
      return { source: 'disk', bytesDone: Math.min(this.#runningLoad.bytesDone, bytes), bytesTotal: bytes };
    const { bytesDone = 0, bytesTotal = null } = fetch.sync()?.session?.progress ?? {};
    return { source: 'peers', bytesDone, bytesTotal: bytesTotal ?? Math.max(bytes, bytesDone) };
  }

  #startLoad(): void {
    const deps = this.#deps;
    const load = { bytesDone: 0 };
    this.#runningLoad = load;
    const isCancelled = (): boolean => this.#runningLoad !== load;
    const get: SnapshotStore['get'] = (name, done) =>
      deps.store.get(name, (error, bytes) => {
        load.bytesDone += bytes?.length ?? 0;
        done(error, bytes);
      });
    run(this.#loadState({ ...deps, store: { ...deps.store, get }, isCancelled }), (error, state) => {
      if (isCancelled()) {
        if (state?.type === 'checkpoint') discardState(state.loaded);
        return;
      }
      this.close();
      if (state === undefined) deps.failed(error as SmaltiError);
      else deps.loaded(state);
    });
  }

  *#loadState(restoreDeps: RestoreDeps): Steps<StartState> {
    const { store, driver, findSkips } = this.#deps;
    // A refused install can leave a fetched checkpoint in the store, which this node's log does not reach.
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
