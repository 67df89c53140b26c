import { type ChunkName, type Index, SmaltiError, type SnapshotStore } from '@smalti/core';
import { DamagedChunk } from '@smalti/core/checkpoint';
import { run } from '@smalti/core/steps';
import type { ResolvedPaging } from '../api/checkpoint-options.ts';
import type { PagingStatus } from '../api/checkpoints.ts';
import { type AnyCheckedMachine, machineError } from '../checked/checked-machine.ts';
import type { GroupContext } from '../context/context.ts';
import { StateSection } from '../cutting/state-sections.ts';
import { votersOf } from '../engine/state/quorum.ts';
import type { Applier } from '../machine/applier.ts';
import type { StoredCheckpoint } from '../paging/checkpoint-views.ts';
import type { CapturedState } from './capture.ts';
import { verifyChunks } from './chunk-check.ts';
import { isCheckpointCheap, type MarkerView } from './marker-policy.ts';
import { MAX_OVERLAY_FACTOR, OverlayPace } from './overlay-pace.ts';

/**
 * The interval at which a waiting applier is checked while a checkpoint's progress grows with time, in
 * milliseconds.
 */
const PACE_POLL_MS = 50;
/** The delay before a failed private checkpoint is retried, in milliseconds. */
const RETRY_MS = 5_000;

/** The dependencies of the pager. */
export interface PagerDeps {
  readonly context: Pick<GroupContext, 'self' | 'platform' | 'consensus' | 'note' | 'wake'>;
  readonly paging: ResolvedPaging;
  readonly store: SnapshotStore;
  readonly machine: Pick<AnyCheckedMachine, 'descriptor' | 'overlayBytes' | 'needsPaging'>;
  readonly applier: Pick<Applier, 'at' | 'paused' | 'stopped' | 'advance' | 'fail'>;
  /**
   * Takes a snapshot of the state machine at the applied index, for a private checkpoint.
   * @throws any error from the machine.
   */
  capture(): CapturedState;
  isOnline(): boolean;
  /** True if the node may request checkpoints only to shorten the replay after a restart. */
  readonly boundsReplay: boolean;
}

/** The members of `CheckpointWriter` that the pager uses. */
interface PagerWriter {
  readonly isIdle: boolean;
  readonly waitsForSpace: boolean;
  readonly running: { readonly progress: number; readonly advancesWithTime: boolean } | null;
  readonly viewlessBytes: number;
  enqueue(captured: CapturedState): void;
}

/**
 * Bounds the overlay of a paged state machine: the changes that it holds in memory because no checkpoint on
 * disk has them yet. If the group's checkpoints do not come in time, the pager writes a private one, which
 * has no manifest and gets no vote. While a checkpoint runs, the pager slows applying to its pace. Appends
 * and proposals never wait, so a node slows only its own callers.
 */
export class Pager {
  readonly #deps: PagerDeps;
  readonly #getWriter: () => PagerWriter;
  readonly #pace: OverlayPace;
  /** An estimate of the part of the overlay that the newest snapshot has, in bytes. */
  #capturedBytes = 0;
  /**
   * True if a private checkpoint has begun since the last marker. It does not shorten the replay after a
   * restart.
   */
  #hasPrivateCheckpoint = false;
  #isApplyPaused = false;
  #isFailing = false;
  /** No private checkpoint starts before this time. */
  #retryAt = 0;
  /**
   * True from a marker until a checkpoint has made the overlay shrink. Another marker would not help
   * meanwhile.
   */
  #isMarkerUnused = false;
  /** The marker at which the machine's items last differed from its spans. */
  #mismatchIndex: Index | null = null;
  /** The index of the newest snapshot that the machine knows to be stored. */
  #storedIndex = 0;
  #hasWarnedOfSoleVoter = false;
  /** Identifies the running check of all chunks, or is null. */
  #runningCheck: { readonly root: ChunkName } | null = null;

  constructor(deps: PagerDeps, writer: () => PagerWriter) {
    this.#deps = deps;
    this.#getWriter = writer;
    this.#pace = new OverlayPace(deps.paging.overlayBytes);
    deps.paging.views.onDamage = () => deps.context.wake();
  }

  /** The failed read that the state must be repaired for, or null. */
  get damage(): DamagedChunk | null {
    return this.#deps.paging.views.damage;
  }

  /** True while applying waits for a checkpoint. */
  get isWaiting(): boolean {
    return this.#isApplyPaused;
  }

  /** True while the overlay is above its limit, and a running checkpoint will shrink it. */
  get isPacing(): boolean {
    return !this.#getWriter().isIdle && this.#isOverLimit();
  }

  /** True from the failure of a private checkpoint until a checkpoint is stored. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  /**
   * Returns true if this node needs a checkpoint marker, to free its overlay or to bound the log that a
   * restart replays.
   */
  wantsMarker(log: Pick<MarkerView, 'bytes' | 'entries' | 'markerIndex' | 'lastChangeIndex'>): boolean {
    const { isIdle, viewlessBytes } = this.#getWriter();
    if (isIdle && !this.#isMarkerUnused && this.#isOverLimit()) return true;
    if (this.#isFailing || log.lastChangeIndex <= log.markerIndex) return false;
    if (this.#hasPrivateCheckpoint) return true;
    return isIdle && isCheckpointCheap(log, this.#overlayBytes(), viewlessBytes) && this.#deps.boundsReplay;
  }

  /** Called when a checkpoint marker entry is applied. */
  onMarkerApplied(): void {
    this.#isMarkerUnused = this.#isOverLimit();
    this.#capturedBytes = this.#overlayBytes();
    this.#hasPrivateCheckpoint = false;
  }

  /** Allows a larger overlay until this node has caught up. */
  beginCatchUp(): void {
    this.#pace.enter('offline', 0, null);
  }

  /** Called when a checkpoint starts to store its chunks, also for a retry. */
  onPassStarted(): void {
    this.#pace.beginRamp(this.#overlayBytes(), this.#capturedBytes);
  }

  /** Called when the running checkpoint has advanced. */
  onProgress(): void {
    if (this.#isApplyPaused && !this.#mustPauseApplying()) this.#deps.context.wake();
  }

  /**
   * Handles a full pass whose root differs from that of the spans. The machine's own data is then not what
   * its views and its overlay say, so it is rebuilt. If that gives the same difference again, the machine has
   * a bug.
   */
  onRootMismatch(at: Index, cause?: Error): void {
    const { applier, paging, machine } = this.#deps;
    const detail = cause === undefined ? '' : ` (${cause.message})`;
    const message = `the items of ${machine.descriptor.name} at ${at} are not what the spans of its snapshot declare${detail}`;
    if (this.#mismatchIndex === at)
      applier.fail(new SmaltiError('MACHINE_FAILED', `${message}: record every write in its PagedStore`));
    // No chunk is at fault, so the message names none.
    else paging.views.report(Object.assign(new DamagedChunk('' as ChunkName, message, cause), { message }));
    this.#mismatchIndex = at;
  }

  /**
   * Handles a snapshot whose items cannot be chunked. Returns true if they come from the machine's own
   * database, which is then rebuilt.
   */
  rebuildsAfter(at: Index, error: SmaltiError): boolean {
    if (!this.#deps.machine.needsPaging || error.code !== 'MACHINE_FAILED' || this.damage !== null)
      return false;
    this.onRootMismatch(at, error);
    return true;
  }

  /** The applier asks before each entry. After a refusal, the pager resumes it. */
  mayApply(): boolean {
    if (this.damage !== null) return false;
    if (!this.#mustPauseApplying()) return true;
    this.#isApplyPaused = true;
    this.#deps.context.wake();
    return false;
  }

  /** Hands a checkpoint whose chunks are all stored to the snapshot that it was made from. */
  stored(captured: CapturedState, checkpoint: StoredCheckpoint): void {
    const { applier, paging, machine } = this.#deps;
    // During an install, the machine has already been told what it will change.
    if (this.damage !== null || applier.paused || applier.stopped) return;
    // A replay can pass a stored checkpoint while an earlier one is still being written. A database that went
    // back to the earlier one would lack writes.
    if (captured.at.index < this.#storedIndex) return;
    this.#storedIndex = captured.at.index;
    this.#isFailing = false;
    const before = this.#overlayBytes();
    try {
      if (captured.machine?.stored !== undefined) {
        const view = paging.views.open(checkpoint);
        captured.machine.stored(view, captured.isPrivate);
        paging.views.adopt(view);
      }
    } catch (error) {
      applier.fail(machineError(`stored of the snapshot of ${machine.descriptor.name}`, error));
    }
    const freedBytes = before - this.#overlayBytes();
    if (freedBytes > 0) this.#isMarkerUnused = false;
    this.#capturedBytes = Math.max(0, this.#capturedBytes - freedBytes);
    const isUseless =
      captured.isPrivate === true && applier.at.index === captured.at.index && this.#isOverLimit();
    if (isUseless) this.failed('overlayBytes of the state machine does not shrink when a snapshot is stored');
  }

  /** Like {@link stored}, for a checkpoint that was in the store before its marker was applied. */
  replayed(captured: CapturedState, root: ChunkName): void {
    const checkpoint = this.#deps.paging.views.find(root);
    const items = checkpoint?.root.sections.find(({ name }) => name === StateSection.machine)?.items;
    try {
      if (checkpoint !== null && items === captured.machine?.length) this.stored(captured, checkpoint);
    } catch {
      // The snapshot has no valid length. The next checkpoint reports that.
    }
  }

  /** Handles a private checkpoint that has failed. */
  failed(why: string): void {
    const { context } = this.#deps;
    this.#retryAt = context.platform.clock.now() + RETRY_MS;
    this.#isFailing = true;
    if (this.damage === null) context.note('warn', `the changes in memory cannot be written to disk: ${why}`);
  }

  /** Starts the repair for a chunk that the store lacks. */
  onChunkLost(chunk: unknown): void {
    this.#deps.paging.views.report(new DamagedChunk(chunk as ChunkName, 'it is missing'));
  }

  /** Verifies all chunks of a checkpoint in the background, unless such a check is running. */
  checkAll(root: ChunkName): void {
    if (this.#runningCheck !== null) return;
    const { context, store, paging } = this.#deps;
    const check = { root, isCancelled: (): boolean => this.#runningCheck !== check };
    const lease = store.lease(root, Number.MAX_SAFE_INTEGER);
    this.#runningCheck = check;
    // The store reports its own failure to the group.
    run(verifyChunks({ ...context.platform, store }, root, check.isCancelled), (_, lost) => {
      lease.release();
      if (check.isCancelled()) return;
      this.#runningCheck = null;
      for (const damage of lost ?? []) paging.views.report(damage);
      context.wake();
    });
  }

  /** Ends a running {@link checkAll}, unless it checks `root`. */
  cancelOtherCheck(root: ChunkName | null): void {
    if (this.#runningCheck?.root !== root) this.#runningCheck = null;
  }

  /** True while {@link checkAll} runs. */
  get isChecking(): boolean {
    return this.#runningCheck !== null;
  }

  /**
   * Forgets what was known of a state that is replaced. A check of the new state's `root` goes on, so that it
   * finds all damage at once.
   */
  reset(root: ChunkName | null = null): void {
    this.cancelOtherCheck(root);
    this.beginCatchUp();
    this.#hasPrivateCheckpoint = false;
    this.#storedIndex = 0;
    this.#isMarkerUnused = false;
    this.#retryAt = 0;
    this.#isFailing = false;
  }

  status(): PagingStatus {
    const { views, cacheBytes, overlayBytes } = this.#deps.paging;
    return {
      cacheBytes: views.cachedBytes,
      maxCacheBytes: cacheBytes,
      overlayBytes: this.#overlayBytes(),
      maxOverlayBytes: overlayBytes,
      coldReads: views.coldReads,
      waiting: this.#isApplyPaused,
    };
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number): number {
    const { applier } = this.#deps;
    this.#warnOfSoleVoter();
    if (this.damage !== null || applier.paused || applier.stopped) return Number.POSITIVE_INFINITY;
    this.#updateCatchUpPhase();
    if (this.#isApplyPaused && !this.#mustPauseApplying()) {
      this.#isApplyPaused = false;
      applier.advance(0 as Index);
      // Applying has changed what the rest depends on.
      this.#deps.context.wake();
      return Number.POSITIVE_INFINITY;
    }
    if (this.#isApplyPaused && this.#getWriter().running?.advancesWithTime === true) return PACE_POLL_MS;
    const isOver = this.#overlayBytes() > this.#pace.allowedBytes(null);
    if (isOver && now >= this.#retryAt && this.#getWriter().isIdle) this.#writePrivateCheckpoint();
    return isOver && now < this.#retryAt ? this.#retryAt - now : Number.POSITIVE_INFINITY;
  }

  #updateCatchUpPhase(): void {
    const pace = this.#pace;
    if (pace.phase === 'done') return;
    const { applier, context } = this.#deps;
    if (!context.consensus.leads && !this.#deps.isOnline()) return;
    const phase = applier.at.index < context.consensus.commit || this.#isOverLimit() ? 'settling' : 'done';
    if (phase !== pace.phase)
      pace.enter(phase, this.#overlayBytes(), this.#getWriter().running?.progress ?? null);
  }

  #writePrivateCheckpoint(): void {
    this.#capturedBytes = this.#overlayBytes();
    this.#hasPrivateCheckpoint = true;
    try {
      this.#getWriter().enqueue(this.#deps.capture());
    } catch (error) {
      this.failed(`cannot take a snapshot of the state machine: ${(error as Error).message}`);
      this.#deps.context.wake();
    }
  }

  #mustPauseApplying(): boolean {
    if (!(/* mark: overlay-pause */ this.#isOverLimit())) return false;
    // A node that can write no checkpoint goes on for longer, because an entry may let it free disk space.
    const allowedBytes = this.#isStuck()
      ? MAX_OVERLAY_FACTOR * this.#deps.paging.overlayBytes
      : this.#pace.allowedBytes(this.#getWriter().running?.progress ?? null);
    return this.#overlayBytes() > allowedBytes;
  }

  /** Returns true if waiting would not make the overlay shrink soon. */
  #isStuck(): boolean {
    return this.#getWriter().waitsForSpace || this.#deps.context.platform.clock.now() < this.#retryAt;
  }

  #isOverLimit(): boolean {
    return this.#overlayBytes() > this.#deps.paging.overlayBytes;
  }

  #overlayBytes(): number {
    const { machine, applier } = this.#deps;
    try {
      return applier.stopped ? 0 : machine.overlayBytes;
    } catch (error) {
      applier.fail(error);
      return 0;
    }
  }

  #warnOfSoleVoter(): void {
    if (this.#hasWarnedOfSoleVoter) return;
    const { context } = this.#deps;
    this.#hasWarnedOfSoleVoter = true;
    const voters = votersOf(context.consensus.configuration);
    if (voters.length !== 1 || voters[0] !== context.self) return;
    context.note(
      'warn',
      'this node is the only voter and uses paging, so its disk holds the only copy of the state: add voters, or take backups',
    );
  }
}
