import { type ChunkName, type Cursor, type Manifest, type SmaltiError, sameCursor } from '@smalti/core';
import { run, type Steps } from '@smalti/core/steps';
import type { CheckpointBase } from '../../cutting/checkpoint-cutter.ts';
import type { CapturedState } from '../capture.ts';
import type { CheckpointStart } from '../checkpoints-in-log.ts';
import type { Pager } from '../pager.ts';
import { CheckpointJob, type CheckpointJobDeps, type PassResult } from './checkpoint-job.ts';

/** The dependencies and callbacks of {@link CheckpointWriter}. */
export interface CheckpointWriterDeps extends CheckpointJobDeps {
  /** Null without paging. */
  readonly pager: Pick<
    Pager,
    | 'damage'
    | 'isWaiting'
    | 'onPassStarted'
    | 'onProgress'
    | 'stored'
    | 'failed'
    | 'onChunkLost'
    | 'checkAll'
    | 'onRootMismatch'
    | 'rebuildsAfter'
  > | null;
  /** The first checkpoint in each period of this length, in group time, reads the whole state. */
  readonly fullEveryMs: number;
  /** Returns true if this root hash is already known to be agreed. */
  isAgreed(at: Cursor, root: ChunkName): boolean;
  /**
   * Called when all chunks are stored, and this node may vote for the root. The manifest is committed too,
   * unless the store has a different one at that position. The chunks are leased until this call returns.
   */
  onStored(manifest: Manifest): void;
  /** Called when the checkpoint has failed, because of the state machine or the store. */
  onFailed(at: Cursor, why: string): void;
}

/** The progress of the current checkpoint, for the status. */
export interface WriteProgress {
  readonly at: Cursor;
  /** The bytes of state processed so far, including those that are unchanged since the last checkpoint. */
  readonly bytes: number;
}

interface IncrementalBase {
  /**
   * The log position of the checkpoint. Its manifest prevents garbage collection of the chunks that the next
   * checkpoint reuses.
   */
  readonly at: Cursor;
  readonly chunker: CheckpointBase;
  /**
   * Group time is divided into intervals of `fullEveryMs`. This is the ordinal of the interval in which the
   * whole state was last read, by this node or by those that agreed on a loaded checkpoint.
   */
  readonly period: number;
}

/**
 * Splits state snapshots into chunks on disk, in the background. If the state machine's snapshots have spans
 * (ranges of items whose identity shows that they are unchanged), only the ranges that changed since the last
 * checkpoint are read. One snapshot is processed at a time. If several are waiting, only the newest is kept.
 * Every snapshot is eventually released, whatever its result.
 *
 * With paging, applying waits for checkpoints, so the periodic full pass runs beside them as a *check*. It
 * only hashes a second snapshot of the same state, and delays nothing but the vote.
 */
export class CheckpointWriter {
  readonly #deps: CheckpointWriterDeps;
  #job: CheckpointJob | null = null;
  #nextJob: CheckpointJob | null = null;
  #checkJob: CheckpointJob | null = null;
  /** The index of the newest checkpoint of this state for which `onStored` was called. */
  #reportedIndex = 0;
  #viewlessBytes = 0;
  /**
   * Describes the last checkpoint that this node stored or loaded. Null if the next one must read the whole
   * state.
   */
  #incrementalBase: IncrementalBase | null = null;
  /** False once reading the whole state has given a different result than an incremental pass. */
  #trustsSpans = true;
  /** How often a check was requested, and how often before the last successful one began. */
  #requestedFullPasses = 0;
  #completedFullPasses = 0;
  #progressCount = 0;
  #closed = false;

  constructor(deps: CheckpointWriterDeps) {
    this.#deps = deps;
  }

  get progress(): WriteProgress | null {
    const job = this.#job === null || this.#job.captured.isPrivate === true ? this.#checkJob : this.#job;
    return job === null ? null : { at: job.captured.at, bytes: job.bytes };
  }

  /** The checkpoint that is being stored, or null. */
  get running(): Pick<CheckpointJob, 'progress' | 'advancesWithTime'> | null {
    return this.#job;
  }

  /** The bytes that the last checkpoint has read if it could not reuse a view, or else 0. */
  get viewlessBytes(): number {
    return this.#viewlessBytes;
  }

  /** True if no checkpoint is being stored or queued. A check may be running. */
  get isIdle(): boolean {
    return this.#job === null && this.#nextJob === null;
  }

  /** True while the current checkpoint waits for free disk space. */
  get waitsForSpace(): boolean {
    return this.#job?.waitsForSpace === true;
  }

  /** True while the current checkpoint pauses for the rate cap. */
  get isThrottled(): boolean {
    return this.#job?.isThrottled === true;
  }

  /**
   * A counter that grows whenever a checkpoint has read a part of the state, or a write has advanced. A check
   * does not count.
   */
  get progressCount(): number {
    return this.#progressCount;
  }

  /** With paging, gives the following checkpoints a check, until one has succeeded. */
  requestFullPass(): void {
    this.#requestedFullPasses += 1;
  }

  /** The log position of the queued state snapshot, or null. */
  get waiting(): Cursor | null {
    return this.#nextJob?.captured.at ?? null;
  }

  /** Returns true if the checkpoint of the marker at `at` is queued, or is being stored or checked. */
  has(at: Cursor): boolean {
    return this.#jobs().some(({ captured }) => captured.isPrivate !== true && sameCursor(captured.at, at));
  }

  /** True if the next marker needs a second snapshot for a check. One check runs at a time. */
  get isCheckDue(): boolean {
    const isChecking = this.#checkJob !== null || this.#job?.toCheck != null;
    return !isChecking && this.#requestedFullPasses > this.#completedFullPasses;
  }

  /**
   * Queues a state snapshot, replacing any queued one. Work starts at the next `startNext`.
   *
   * @param toCheck a snapshot of the same state for a check. It must be the older one, because `stored` may
   * move later snapshots to its view.
   */
  enqueue(captured: CapturedState, toCheck: CapturedState | null = null): void {
    this.#nextJob?.end();
    this.#nextJob = new CheckpointJob(this.#deps, captured, () => {
      this.#progressCount += 1;
      this.#deps.pager?.onProgress();
    });
    this.#nextJob.toCheck = toCheck;
    if (this.#closed) this.#endJob(this.#nextJob);
  }

  /** Cancels the checkpoint at log position `at`, or all checkpoints if `at` is null. */
  cancel(at: Cursor | null = null): void {
    // The store may now garbage-collect that checkpoint's chunks, so the next checkpoint cannot reuse them.
    if (at !== null && this.#incrementalBase !== null && sameCursor(this.#incrementalBase.at, at))
      this.#incrementalBase = null;
    for (const job of this.#jobs()) {
      if (at === null || sameCursor(job.captured.at, at)) this.#endJob(job);
    }
    this.startNext();
  }

  /**
   * Cancels all checkpoints because the state is wrong or was replaced. The next checkpoint reads the whole
   * state.
   */
  reset(): void {
    this.#incrementalBase = null;
    this.#trustsSpans = true;
    this.#reportedIndex = 0;
    this.cancel();
  }

  /**
   * Makes the next checkpoint incremental, if the load of the state has recorded a base. The base belongs to
   * the period of its checkpoint, so a restart postpones no full pass.
   */
  continueFrom(start: Omit<CheckpointStart, 'configuration'>): void {
    const chunker = start.takeBase?.() ?? null;
    const period = Math.floor(start.root.time / this.#deps.fullEveryMs);
    this.#incrementalBase = chunker === null ? null : { at: start.anchor.at, chunker, period };
  }

  /**
   * Releases all state snapshots to free memory, because data that changed after a snapshot was taken exists
   * twice.
   */
  freeMemory(why: string): void {
    for (const job of this.#jobs()) {
      this.#endJob(job);
      this.#deps.onFailed(job.captured.at, why);
    }
  }

  /** Starts the waiting job, unless another is running. */
  startNext(): void {
    const next = this.#nextJob;
    if (next === null || this.#job !== null || this.#closed) return;
    this.#nextJob = null;
    this.#job = next;
    this.#start(next, this.#runJob(next));
  }

  close(): void {
    this.#closed = true;
    this.reset();
  }

  #jobs(): CheckpointJob[] {
    return [this.#nextJob, this.#job, this.#checkJob].filter((job) => job !== null);
  }

  #start(job: CheckpointJob, steps: Steps<void>): void {
    run(steps, (error) => {
      if (job.isEnded) return;
      this.#endJob(job);
      if (error !== null) this.#onJobFailed(job, error as SmaltiError);
      this.startNext();
      if (this.#deps.pager !== null) this.#deps.context.wake();
    });
  }

  #endJob(job: CheckpointJob): void {
    job.end();
    if (this.#checkJob === job) this.#checkJob = null;
    if (this.#job === job) this.#job = null;
    if (this.#nextJob === job) this.#nextJob = null;
  }

  #onJobFailed({ captured }: CheckpointJob, error: SmaltiError): void {
    if (error.code === 'STORAGE_CLOSED' || error.code === 'STORAGE_FAILED') return;
    if (this.#deps.pager?.rebuildsAfter(captured.at.index, error) === true) return;
    if (captured.isPrivate === true) this.#deps.pager?.failed(error.message);
    else this.#deps.onFailed(captured.at, error.message);
  }

  /**
   * Hands the finished checkpoint to a paged state machine, while the job's lease still protects the chunks.
   */
  #notifyPager({ captured }: CheckpointJob, pass: PassResult, period: number): void {
    const { pager } = this.#deps;
    if (pager === null) return;
    if (captured.isPrivate === true) {
      // A view's time says when the whole state was last read, which a private checkpoint does not do.
      pager.stored(captured, {
        name: pass.name,
        root: { ...pass.root, time: pass.viewTime ?? pass.root.time },
      });
      return;
    }
    pager.stored(captured, pass);
    const isViewOld = pass.viewTime !== null && Math.floor(pass.viewTime / this.#deps.fullEveryMs) !== period;
    if (captured.machine?.isPaged === true && isViewOld) pager.checkAll(pass.name);
  }

  /** Reports a stored checkpoint, or starts its check. */
  #reportOrCheck(job: CheckpointJob, pass: PassResult, manifest: Manifest): void {
    // An error in the snapshot's `stored` may have ended the job.
    if (job.isEnded) return;
    const captured = job.toCheck;
    if (captured !== null && pass.reusedBytes > 0) {
      job.toCheck = null;
      const check = new CheckpointJob(this.#deps, captured);
      check.bytes = job.bytes;
      check.takeLease(manifest.root);
      this.#checkJob = check;
      this.#start(check, this.#runCheck(check, manifest));
    } else {
      // A pass that has reused nothing is a full pass itself.
      if (captured !== null) this.#completedFullPasses = this.#requestedFullPasses;
      this.#report(manifest);
    }
  }

  *#runCheck(check: CheckpointJob, manifest: Manifest): Steps<void> {
    const { pager } = this.#deps;
    const requested = this.#requestedFullPasses;
    const root = yield* check.hashAll();
    if (root === null || pager?.damage != null) return;
    if (root !== manifest.root) return pager?.onRootMismatch(manifest.anchor.index);
    this.#completedFullPasses = requested;
    // The majority may have gone on to later checkpoints.
    if (manifest.anchor.index > this.#reportedIndex) this.#report(manifest);
  }

  #report(manifest: Manifest): void {
    this.#reportedIndex = manifest.anchor.index;
    this.#deps.onStored(manifest);
  }

  *#runJob(job: CheckpointJob): Steps<void> {
    const { store, context, fullEveryMs, pager } = this.#deps;
    const { at, checkpoint } = job.captured;
    // All replicas derive the interval's ordinal from the time of the checkpoint marker entry. So they all
    // read their whole state for the same checkpoint, and vote on the results.
    const period = Math.floor(checkpoint.header.time / fullEveryMs);
    for (let again = false; !job.isEnded; again = true) {
      const pass = yield* this.#storeChunks(job, period);
      // A snapshot may have caught a failed read, and returned wrong items.
      if (pass === null || pager?.damage != null) return;
      if (job.captured.isPrivate === true) return this.#notifyPager(job, pass, period);
      this.#viewlessBytes = pass.viewTime === null ? pass.readBytes : 0;
      const { name: root, bytes } = pass;
      const format = checkpoint.header.format.version;
      const manifest = { anchor: at, root, format, bytes, agreed: false };
      // A checkpoint with another root stays: it is agreed, or comes from an earlier process, whose state may
      // be the right one.
      const stored = store.manifests().find(({ anchor }) => sameCursor(anchor, at));
      if (stored !== undefined && stored.root !== root) {
        this.#notifyPager(job, pass, period);
        this.#reportOrCheck(job, pass, manifest);
        return;
      }
      try {
        yield* job.commit(manifest, () => stored?.agreed === true || this.#deps.isAgreed(at, root));
        if (job.isEnded) return;
        const isIncremental = this.#trustsSpans && pass.base.sections.size > 0;
        this.#incrementalBase = isIncremental ? { at, chunker: pass.base, period } : null;
        context.platform.meter.observe('checkpoint.cut_ms', context.platform.clock.now() - job.since);
        this.#notifyPager(job, pass, period);
        this.#reportOrCheck(job, pass, manifest);
        return;
      } catch (error) {
        // A chunk is missing: a reused chunk was lost or garbage-collected, or the lease expired while this
        // process was suspended. A full pass stores every chunk again, except those of a view, which are not
        // in memory.
        this.#incrementalBase = null;
        const { code, details } = error as SmaltiError;
        if (again && code === 'STORAGE_RANGE' && !job.isEnded) pager?.onChunkLost(details.part);
        if (again || code !== 'STORAGE_RANGE') throw error;
      }
    }
  }

  /**
   * Stores the chunks of the job's state. Returns null if the job was cancelled. Throws if the state
   * machine's items are invalid.
   */
  *#storeChunks(job: CheckpointJob, period: number): Steps<PassResult | null> {
    const { context, pager } = this.#deps;
    const { isPrivate, machine } = job.captured;
    job.takeLease(null);
    if (isPrivate === true) return yield* job.storeChunks(null);
    const base = this.#incrementalBase;
    const isBaseDue = base !== null && base.period !== period;
    // Reading all items of a view would only return the chunks that are there.
    if (machine?.isPaged === true && pager !== null && isBaseDue) return yield* job.storeChunks(null);
    const incremental = yield* job.storeChunks(base?.chunker ?? null);
    if (incremental === null || !isBaseDue || pager !== null) return incremental;
    const full = yield* job.storeChunks(null);
    if (full !== null && full.name !== incremental.name) {
      this.#trustsSpans = false;
      context.note(
        'warn',
        `the state at ${job.captured.at.index} has data that changed without a write: this node's memory is corrupt, its load of a checkpoint changed data, or the spans of ` +
          "the state machine's snapshots miss a change. Checkpoints read the whole state until this node is repaired or restarted",
      );
    }
    return full;
  }
}
