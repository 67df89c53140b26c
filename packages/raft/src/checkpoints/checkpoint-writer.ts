import {
  type ChunkName,
  type Cursor,
  type Manifest,
  SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  sameCursor,
  type Timer,
} from '@smalti/core';
import { type CheckpointBase, CheckpointCutter, type CutCheckpoint } from '@smalti/core/checkpoint';
import { call, run, type Steps, TimeSlice, yieldToForeground } from '@smalti/core/steps';
import type { GroupContext } from '../context/context.ts';
import type { CapturedState } from './capture.ts';
import { ChunkBatches } from './chunk-batches.ts';
import type { Pager } from './pager.ts';

/** The dependencies and callbacks of {@link CheckpointWriter}. */
export interface CheckpointWriterDeps {
  readonly context: Pick<GroupContext, 'platform' | 'note' | 'fail' | 'wake'>;
  readonly store: SnapshotStore;
  /** Null without paging. */
  readonly pager: Pick<
    Pager,
    | 'damage'
    | 'isWaiting'
    | 'stored'
    | 'failed'
    | 'onChunkLost'
    | 'checkAll'
    | 'onRootMismatch'
    | 'rebuildsAfter'
  > | null;
  /** A cap on the bytes of state that are read per second. */
  readonly bytesPerSecond: number;
  /** The first checkpoint in each period of this length, in group time, reads the whole state. */
  readonly fullEveryMs: number;
  /** Returns true if this root hash is already known to be agreed. */
  isAgreed(at: Cursor, root: ChunkName): boolean;
  /**
   * Called when all chunks are stored. The manifest is committed too, unless the store has a different one at that position.
   * The chunks are leased until this call returns.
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

/** Chunks are written once their batch reaches this size. One batch is filled while another is written, which bounds the memory used. */
const BATCH_BYTES = 896 * 1024;
/** The bytes chunked between two clock readings, and the maximum per event loop turn. */
const STEP_BYTES = 2 * 1024;
const TURN_BYTES = 128 * 1024;
/** The time limit per event loop turn, for state machines with expensive items. The current step and the store's own work add to it. */
const TURN_MS = 1;
const LEASE_MS = 120_000;
const LEASE_RENEW_MS = 10_000;
/** The retry interval while the disk is full. */
const DISK_FULL_RETRY_MS = 5_000;

interface Job {
  readonly captured: CapturedState;
  /** When the state snapshot was taken. */
  readonly since: number;
  bytes: number;
  isEnded: boolean;
  lease: SnapshotLease | null;
  renewed: number;
  /** The pauses in progress: one for the rate cap, and one for a full disk. */
  readonly timers: Set<Timer>;
  hasWarned: boolean;
  waitsForSpace: boolean;
}

interface IncrementalBase {
  /** The log position of the checkpoint. Its manifest prevents garbage collection of the chunks that the next checkpoint reuses. */
  readonly at: Cursor;
  readonly chunker: CheckpointBase;
  /** Group time is divided into intervals of `fullEveryMs`. This is the ordinal of the interval in which the whole state was last read. */
  readonly period: number;
}

/** The result of one pass over a state. */
interface PassResult extends CutCheckpoint {
  readonly base: CheckpointBase;
  /** The group time of the view whose chunks were reused, or null. */
  readonly viewTime: number | null;
}

/**
 * Splits state snapshots into chunks on disk, in the background. If the state machine's snapshots have spans (ranges of items
 * whose identity shows that they are unchanged), only the ranges that changed since the last checkpoint are read. One snapshot is
 * processed at a time. If several are waiting, only the newest is kept. Every snapshot is eventually released, whatever its result.
 */
export class CheckpointWriter {
  readonly #deps: CheckpointWriterDeps;
  #job: Job | null = null;
  #nextJob: Job | null = null;
  /** Describes the last checkpoint that this node stored. Null if the next one must read the whole state. */
  #incrementalBase: IncrementalBase | null = null;
  /** False once reading the whole state has given a different result than an incremental pass. */
  #trustsSpans = true;
  /** How often a paged state machine has taken over a view that was not made from its own data, and how often before the last full pass. */
  #requestedFullPasses = 0;
  #completedFullPasses = 0;
  #stepCount = 0;
  #closed = false;

  constructor(deps: CheckpointWriterDeps) {
    this.#deps = deps;
  }

  get progress(): WriteProgress | null {
    const job = this.#job;
    return job === null || job.captured.isPrivate === true ? null : { at: job.captured.at, bytes: job.bytes };
  }

  get isIdle(): boolean {
    return this.#job === null && this.#nextJob === null;
  }

  /** True while the current checkpoint waits for free disk space. */
  get waitsForSpace(): boolean {
    return this.#job?.waitsForSpace === true;
  }

  /** True while the current checkpoint pauses for the rate cap. */
  get isThrottled(): boolean {
    return this.#job !== null && this.#job.timers.size > 0 && !this.#job.waitsForSpace;
  }

  /** A counter that grows whenever a checkpoint has read a part of the state, or has completed a write. */
  get steps(): number {
    return this.#stepCount;
  }

  /** Makes the next checkpoint read the whole state. */
  requestFullPass(): void {
    this.#requestedFullPasses += 1;
  }

  /** The log position of the queued state snapshot, or null. */
  get waiting(): Cursor | null {
    return this.#nextJob?.captured.at ?? null;
  }

  /** Queues a state snapshot, replacing any queued one. Work starts at the next `startNext`. */
  enqueue(captured: CapturedState): void {
    if (this.#closed) {
      captured.release();
      return;
    }
    this.#nextJob?.captured.release();
    const since = this.#deps.context.platform.clock.now();
    const rest = {
      bytes: 0,
      isEnded: false,
      lease: null,
      renewed: since,
      timers: new Set<Timer>(),
      hasWarned: false,
      waitsForSpace: false,
    };
    this.#nextJob = { captured, since, ...rest };
  }

  /** Cancels the checkpoint at log position `at`, or all checkpoints if `at` is null. */
  cancel(at: Cursor | null = null): void {
    // The store may now garbage-collect that checkpoint's chunks, so the next checkpoint cannot reuse them.
    if (at !== null && this.#incrementalBase !== null && sameCursor(this.#incrementalBase.at, at))
      this.#incrementalBase = null;
    for (const job of [this.#nextJob, this.#job]) {
      if (job !== null && (at === null || sameCursor(job.captured.at, at))) this.#endJob(job);
    }
    this.startNext();
  }

  /** Cancels all checkpoints because the state is wrong or was replaced. The next checkpoint reads the whole state. */
  reset(): void {
    this.#incrementalBase = null;
    this.#trustsSpans = true;
    this.cancel();
  }

  /** Releases all state snapshots to free memory, because data that changed after a snapshot was taken exists twice. */
  freeMemory(why: string): void {
    for (const job of [this.#nextJob, this.#job]) {
      if (job === null) continue;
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
    run(this.#runJob(next), (error) => {
      if (next.isEnded) return;
      this.#endJob(next);
      if (error !== null) this.#onJobFailed(next, error as SmaltiError);
      this.startNext();
      this.#wakePager();
    });
  }

  close(): void {
    this.#closed = true;
    this.reset();
  }

  #endJob(job: Job): void {
    if (job.isEnded) return;
    job.isEnded = true;
    for (const timer of job.timers) timer.cancel();
    job.lease?.release();
    job.captured.release();
    if (this.#job === job) this.#job = null;
    if (this.#nextJob === job) this.#nextJob = null;
  }

  #onJobFailed({ captured }: Job, error: SmaltiError): void {
    if (error.code === 'STORAGE_CLOSED' || error.code === 'STORAGE_FAILED') return;
    if (this.#deps.pager?.rebuildsAfter(captured.at.index, error) === true) return;
    if (captured.isPrivate === true) this.#deps.pager?.failed(error.message);
    else this.#deps.onFailed(captured.at, error.message);
  }

  #wakePager(): void {
    if (this.#deps.pager !== null) this.#deps.context.wake();
  }

  /** Hands the finished checkpoint to a paged state machine, while the job's lease still protects the chunks. */
  #notifyPager({ captured }: Job, pass: PassResult, period: number): void {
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
    if (captured.machine?.isPaged === true && this.#isViewRereadDue(pass, period)) pager.checkAll(pass.name);
  }

  /** Returns true if the pass has reused a view whose items have not been read in this period. */
  #isViewRereadDue({ viewTime }: PassResult, period: number): boolean {
    return (
      viewTime !== null &&
      (this.#requestedFullPasses > this.#completedFullPasses ||
        Math.floor(viewTime / this.#deps.fullEveryMs) !== period)
    );
  }

  *#runJob(job: Job): Steps<void> {
    const { store, context, fullEveryMs, pager } = this.#deps;
    const { at, checkpoint } = job.captured;
    // All replicas derive the interval's ordinal from the time of the checkpoint marker entry. So they all read their whole state for
    // the same checkpoint, and vote on the results.
    const period = Math.floor(checkpoint.header.time / fullEveryMs);
    for (let again = false; !job.isEnded; again = true) {
      const pass = yield* this.#storeChunks(job, period);
      // A snapshot may have caught a failed read, and returned wrong items.
      if (pass === null || pager?.damage != null) return;
      if (job.captured.isPrivate === true) return this.#notifyPager(job, pass, period);
      const { name: root, bytes } = pass;
      const format = checkpoint.header.format.version;
      const manifest = { anchor: at, root, format, bytes, agreed: false };
      // A checkpoint with another root stays: it is agreed, or comes from an earlier process, whose state may be the right one.
      const stored = store.manifests().find(({ anchor }) => sameCursor(anchor, at));
      if (stored !== undefined && stored.root !== root) {
        this.#notifyPager(job, pass, period);
        this.#deps.onStored(manifest);
        return;
      }
      try {
        yield* this.#retryWhileFull(job, (done) => {
          const agreed = stored?.agreed === true || this.#deps.isAgreed(at, root);
          store.commit({ ...manifest, agreed }, done);
        });
        if (job.isEnded) return;
        const isIncremental = this.#trustsSpans && pass.base.sections.size > 0;
        this.#incrementalBase = isIncremental ? { at, chunker: pass.base, period } : null;
        context.platform.meter.observe('checkpoint.cut_ms', context.platform.clock.now() - job.since);
        this.#notifyPager(job, pass, period);
        this.#deps.onStored(manifest);
        return;
      } catch (error) {
        // A chunk is missing: a reused chunk was lost or garbage-collected, or the lease expired while this process was suspended. A
        // full pass stores every chunk again, except those of a view, which are not in memory.
        this.#incrementalBase = null;
        const { code, details } = error as SmaltiError;
        if (again && code === 'STORAGE_RANGE' && !job.isEnded) pager?.onChunkLost(details.part);
        if (again || code !== 'STORAGE_RANGE') throw error;
      }
    }
  }

  /** Stores the chunks of the job's state. Returns null if the job was cancelled. Throws if the state machine's items are invalid. */
  *#storeChunks(job: Job, period: number): Steps<PassResult | null> {
    const { context, store, pager } = this.#deps;
    const { isPrivate, machine } = job.captured;
    const now = context.platform.clock.now();
    job.lease?.release();
    // A lease that expired in a suspended process would cost a paged node the only copy of its changes.
    job.lease = store.lease(null, pager === null ? now + LEASE_MS : Number.MAX_SAFE_INTEGER);
    job.renewed = now;
    if (isPrivate === true) return yield* this.#runChunkingPass(job, null);
    const base = this.#incrementalBase;
    const isBaseDue = base !== null && base.period !== period;
    // Reading all items of a view would only return the chunks that are there.
    if (machine?.isPaged === true && pager !== null)
      return yield* this.#runChunkingPass(job, isBaseDue ? null : (base?.chunker ?? null));
    const incremental = yield* this.#runChunkingPass(job, base?.chunker ?? null);
    if (incremental === null || !(isBaseDue || this.#isViewRereadDue(incremental, period)))
      return incremental;
    const owedFullPasses = this.#requestedFullPasses;
    const full = yield* this.#runChunkingPass(job, null, true);
    if (full !== null) this.#completedFullPasses = owedFullPasses;
    if (full !== null && full.name !== incremental.name && pager !== null) {
      pager.onRootMismatch(job.captured.at.index);
      return null;
    }
    if (full !== null && full.name !== incremental.name) {
      this.#trustsSpans = false;
      context.note(
        'warn',
        `the state at ${job.captured.at.index} has data that changed without a write: this node's memory is corrupt, or the spans of ` +
          "the state machine's snapshots miss a change. Checkpoints read the whole state until this node is repaired or restarted",
      );
    }
    return full;
  }

  *#runChunkingPass(job: Job, base: CheckpointBase | null, ignoresViews = false): Steps<PassResult | null> {
    const { context, store, bytesPerSecond, pager } = this.#deps;
    const { clock, scheduler } = context.platform;
    const batches = new ChunkBatches((chunks) =>
      this.#retryWhileFull(job, (done) => store.put(chunks, done)),
    );
    const chunker = guardSnapshotCall(
      () => new CheckpointCutter({ ...job.captured.checkpoint, memory: batches, base, ignoresViews }),
    );
    const timeSlice = new TimeSlice(clock, scheduler, { ms: TURN_MS, most: TURN_BYTES });
    const [began, bytesBefore] = [clock.now(), job.bytes];
    while (chunker.result === null) {
      timeSlice.begin();
      do batches.add(guardSnapshotCall(() => chunker.step(STEP_BYTES)));
      while (chunker.result === null && !timeSlice.did(STEP_BYTES));
      job.bytes = bytesBefore + chunker.done + chunker.reused;
      this.#stepCount += 1;
      yield* yieldToForeground(clock, scheduler, timeSlice.elapsedMs);
      if (!job.isEnded && batches.bytes >= BATCH_BYTES) yield* batches.write();
      const cappedMs = began + (chunker.done / bytesPerSecond) * 1000 - clock.now();
      if (!job.isEnded && cappedMs >= 1 && pager?.isWaiting !== true) yield* this.#pause(job, cappedMs);
      if (job.isEnded) return null;
      this.#renewLease(job);
    }
    yield* batches.finish();
    return job.isEnded
      ? null
      : { ...chunker.result, base: chunker.base as CheckpointBase, viewTime: chunker.viewTime };
  }

  /** Retries a write while the disk is full, until it succeeds or the job is cancelled. */
  *#retryWhileFull(job: Job, submit: (done: (error: SmaltiError | null) => void) => void): Steps<void> {
    while (!job.isEnded) {
      try {
        yield* call<void>((done) => submit((error) => done(error, undefined)));
        job.waitsForSpace = false;
        this.#stepCount += 1;
        this.#renewLease(job);
        return;
      } catch (error) {
        const { code } = error as SmaltiError;
        // A disk failure is fatal even if the job was cancelled meanwhile.
        if (code === 'STORAGE_FAILED') this.#deps.context.fail(error as SmaltiError);
        if (code !== 'STORAGE_FULL') throw error;
        if (job.isEnded) return;
        if (!job.hasWarned)
          this.#deps.context.note(
            'warn',
            `the disk is full: the checkpoint at ${job.captured.at.index} is waiting for free space; check free bytes, inodes and quotas`,
          );
        job.hasWarned = true;
        job.waitsForSpace = true;
        this.#wakePager();
        yield* this.#pause(job, DISK_FULL_RETRY_MS);
        this.#renewLease(job);
      }
    }
  }

  *#pause(job: Job, ms: number): Steps<void> {
    yield (resume) => {
      const timer = this.#deps.context.platform.clock.setTimer(ms, () => {
        job.timers.delete(timer);
        resume(null, undefined);
      });
      job.timers.add(timer);
    };
  }

  #renewLease(job: Job): void {
    const now = this.#deps.context.platform.clock.now();
    if (job.isEnded || this.#deps.pager !== null || now - job.renewed < LEASE_RENEW_MS) return;
    job.renewed = now;
    job.lease?.renew(now + LEASE_MS);
  }
}

/** Wraps errors from the state machine's snapshot, so that they fail only this checkpoint. */
function guardSnapshotCall<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    const text = `cannot split the snapshot into chunks: ${(error as Error).message}`;
    throw new SmaltiError('MACHINE_FAILED', text, { cause: error });
  }
}
