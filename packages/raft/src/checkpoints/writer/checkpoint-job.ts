import {
  type ChunkName,
  type Manifest,
  SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  type Timer,
} from '@smalti/core';
import { call, nextTurn, type Steps, TimeSlice, yieldToForeground } from '@smalti/core/steps';
import type { GroupContext } from '../../context/context.ts';
import {
  type CheckpointBase,
  CheckpointCutter,
  type CutCheckpoint,
} from '../../cutting/checkpoint-cutter.ts';
import type { CapturedState } from '../capture.ts';
import type { Pager } from '../pager.ts';
import { ChunkBatches } from './chunk-batches.ts';

/**
 * Chunks are written once their batch reaches this size. One batch is filled while another is written, which
 * bounds the memory used.
 */
const BATCH_BYTES = 896 * 1024;
/** An extended time slice fills a larger batch, and ends at this size. */
const MAX_BATCH_BYTES = 8 * 1024 * 1024;
/** The bytes chunked between two clock readings, and the limit of a time slice. */
const STEP_BYTES = 2 * 1024;
const TURN_BYTES = 128 * 1024;
/**
 * The time limit of a slice, for state machines with expensive items. The current step and the store's own
 * work add to it.
 */
const TURN_MS = 1;
const LEASE_MS = 120_000;
const LEASE_RENEW_MS = 10_000;
/** The retry interval while the disk is full. */
const DISK_FULL_RETRY_MS = 5_000;
/**
 * A pause for the rate cap ends within this many milliseconds once applying or a write waits for the
 * checkpoint.
 */
const CAP_POLL_MS = 100;
/**
 * The shares of a job's progress that stand for its start, and for its last write and its commit. The pass
 * has the rest.
 */
const START_SHARE = 0.05;
const FINISH_SHARE = 0.2;
/**
 * The length of a commit is unknown, so it counts as half done after this many milliseconds, and as hung
 * after as many without a step.
 */
const FINISH_MS = 4_000;

/** The dependencies of {@link CheckpointJob}. */
export interface CheckpointJobDeps {
  readonly context: Pick<GroupContext, 'platform' | 'note' | 'fail' | 'wake'>;
  readonly store: SnapshotStore;
  /** Null without paging. */
  readonly pager: Pick<Pager, 'isWaiting' | 'onPassStarted'> | null;
  /** A cap on the bytes of state that are read per second. */
  readonly bytesPerSecond: number;
  /** Returns true while writes wait for the memory that the snapshot keeps. The job then makes no pauses. */
  readonly isMemoryShort?: (() => boolean) | undefined;
}

/** The result of one pass over a state. */
export interface PassResult extends CutCheckpoint {
  readonly base: CheckpointBase;
  /** The group time of the view whose chunks were reused, or null. */
  readonly viewTime: number | null;
  /** The bytes that the pass has read, and those of the subtrees that it has reused. */
  readonly readBytes: number;
  readonly reusedBytes: number;
}

/**
 * Reads one state snapshot in time slices, and writes its chunks and its manifest. It owns the snapshot, and
 * a lease on the chunks.
 */
export class CheckpointJob {
  readonly captured: CapturedState;
  /** When the job was created. */
  readonly since: number;
  /** A second snapshot of the same state, which is released with the job unless a check has taken it over. */
  toCheck: CapturedState | null = null;
  /** The bytes of state processed so far, in all passes. */
  bytes = 0;
  readonly #deps: CheckpointJobDeps;
  readonly #onStep: (() => void) | undefined;
  /** The pauses in progress: one for the rate cap, and one for a full disk. */
  readonly #timers = new Set<Timer>();
  #lease: SnapshotLease | null = null;
  #renewedAt = 0;
  #passShare = 0;
  /** When the pass ended, and when the store last advanced since then. Null until the pass has ended. */
  #finish: { readonly since: number; steppedAt: number } | null = null;
  #isEnded = false;
  #hasWarned = false;
  #waitsForSpace = false;

  /** @param onStep called whenever the job has read a part of the state, or a write has advanced. */
  constructor(deps: CheckpointJobDeps, captured: CapturedState, onStep?: () => void) {
    this.#deps = deps;
    this.captured = captured;
    this.#onStep = onStep;
    this.since = this.#now();
  }

  get isEnded(): boolean {
    return this.#isEnded;
  }

  get waitsForSpace(): boolean {
    return this.#waitsForSpace;
  }

  /** True during a pause for the rate cap. */
  get isThrottled(): boolean {
    return this.#timers.size > 0 && !this.#waitsForSpace;
  }

  /**
   * An estimate of the share of the job that is done. It stays below 1, and falls only when another pass
   * starts.
   */
  get progress(): number {
    const finish = this.#finish;
    const ms = finish === null ? 0 : Math.min(this.#now(), finish.steppedAt + FINISH_MS) - finish.since;
    return (
      START_SHARE +
      (1 - START_SHARE - FINISH_SHARE) * this.#passShare +
      (FINISH_SHARE * ms) / (ms + FINISH_MS)
    );
  }

  /** True while {@link progress} grows without a step. */
  get advancesWithTime(): boolean {
    return this.#finish !== null && this.#now() < this.#finish.steppedAt + FINISH_MS;
  }

  /** Stops the work, and releases everything. Further calls do nothing. */
  end(): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    for (const timer of this.#timers) timer.cancel();
    this.#lease?.release();
    this.captured.release();
    this.toCheck?.release();
  }

  /**
   * Replaces the lease with one on the tree of `root`, or on all chunks that are put from here on if `root`
   * is null.
   */
  takeLease(root: ChunkName | null): void {
    const { store, pager } = this.#deps;
    this.#renewedAt = this.#now();
    this.#lease?.release();
    // A lease that expired in a suspended process would cost a paged node the only copy of its changes.
    this.#lease = store.lease(root, pager === null ? this.#renewedAt + LEASE_MS : Number.MAX_SAFE_INTEGER);
  }

  /**
   * Stores the chunks that neither `base` nor a view has. Returns null if the job has ended. Throws if the
   * machine's items are invalid.
   */
  *storeChunks(base: CheckpointBase | null): Steps<PassResult | null> {
    const { store, pager } = this.#deps;
    const batches = new ChunkBatches((chunks) =>
      this.#retryWhileFull((done) => store.put(chunks, done, () => this.#step())),
    );
    this.#passShare = 0;
    this.#finish = null;
    pager?.onPassStarted();
    const cutter = guardSnapshotCall(
      () => new CheckpointCutter({ ...this.captured.checkpoint, memory: batches, base }),
    );
    yield* this.#runPass(cutter, batches, pager);
    if (this.#isEnded) return null;
    this.#finish = { since: this.#now(), steppedAt: this.#now() };
    // The pager needs a timer from here on.
    if (pager?.isWaiting === true) this.#deps.context.wake();
    yield* batches.finish();
    const { result, viewTime, done: readBytes, reused: reusedBytes } = cutter;
    if (this.#isEnded || result === null) return null;
    return { ...result, base: cutter.base as CheckpointBase, viewTime, readBytes, reusedBytes };
  }

  /**
   * Computes the root from all items, and stores nothing. Returns null if the job has ended. Throws if the
   * items are invalid.
   */
  *hashAll(): Steps<ChunkName | null> {
    const cutter = guardSnapshotCall(
      () => new CheckpointCutter({ ...this.captured.checkpoint, ignoresViews: true }),
    );
    yield* this.#runPass(cutter, null, null);
    return this.#isEnded ? null : (cutter.result?.name ?? null);
  }

  /** Commits the manifest. Each attempt asks `isAgreed` again. */
  *commit(manifest: Manifest, isAgreed: () => boolean): Steps<void> {
    yield* this.#retryWhileFull((done) =>
      this.#deps.store.commit({ ...manifest, agreed: isAgreed() }, done, () => this.#step()),
    );
  }

  /** @param waiter lifts the rate cap while it waits. The bytes of that time are not charged later. */
  *#runPass(
    cutter: CheckpointCutter,
    batches: ChunkBatches | null,
    waiter: Pick<Pager, 'isWaiting'> | null,
  ): Steps<void> {
    const { clock, scheduler } = this.#deps.context.platform;
    const timeSlice = new TimeSlice(clock, scheduler, { ms: TURN_MS, most: TURN_BYTES });
    const [began, bytesBefore] = [clock.now(), this.bytes];
    const isMemoryShort = this.#deps.isMemoryShort ?? (() => false);
    const isAwaited = (): boolean => waiter?.isWaiting === true || isMemoryShort();
    let chargedBytes = 0;
    while (cutter.result === null && !this.#isEnded) {
      const doneBefore = cutter.done;
      timeSlice.begin();
      do {
        const chunks = guardSnapshotCall(() => cutter.step(STEP_BYTES));
        batches?.add(chunks);
      } while (
        cutter.result === null &&
        !timeSlice.did(STEP_BYTES) &&
        (batches?.bytes ?? 0) < MAX_BATCH_BYTES
      );
      if (!isAwaited()) chargedBytes += cutter.done - doneBefore;
      this.bytes = bytesBefore + cutter.done + cutter.reused;
      this.#passShare = cutter.share;
      this.#step();
      yield* isMemoryShort() ? nextTurn(scheduler) : yieldToForeground(clock, scheduler, timeSlice.elapsedMs);
      if (!this.#isEnded && batches !== null && batches.bytes >= BATCH_BYTES) yield* batches.write();
      yield* this.#throttle(began + (chargedBytes / this.#deps.bytesPerSecond) * 1000, isAwaited);
      this.#renewLease();
    }
  }

  *#throttle(until: number, isAwaited: () => boolean): Steps<void> {
    while (!this.#isEnded && !isAwaited()) {
      const ms = until - this.#now();
      if (ms < 1) return;
      yield* this.#pause(Math.min(ms, CAP_POLL_MS));
    }
  }

  #step(): void {
    if (this.#finish !== null) this.#finish.steppedAt = this.#now();
    this.#onStep?.();
  }

  #now(): number {
    return this.#deps.context.platform.clock.now();
  }

  /** Retries a write while the disk is full, until it succeeds or the job is cancelled. */
  *#retryWhileFull(submit: (done: (error: SmaltiError | null) => void) => void): Steps<void> {
    while (!this.#isEnded) {
      try {
        yield* call<void>((done) => submit((error) => done(error, undefined)));
        this.#waitsForSpace = false;
        this.#step();
        this.#renewLease();
        return;
      } catch (error) {
        const { code } = error as SmaltiError;
        // A disk failure is fatal even if the job was cancelled meanwhile.
        if (code === 'STORAGE_FAILED') this.#deps.context.fail(error as SmaltiError);
        if (code !== 'STORAGE_FULL') throw error;
        if (this.#isEnded) return;
        if (!this.#hasWarned)
          this.#deps.context.note(
            'warn',
            `the disk is full: the checkpoint at ${this.captured.at.index} is waiting for free space; check free bytes, inodes and quotas`,
          );
        this.#hasWarned = true;
        this.#waitsForSpace = true;
        if (this.#deps.pager !== null) this.#deps.context.wake();
        yield* this.#pause(DISK_FULL_RETRY_MS);
        this.#renewLease();
      }
    }
  }

  *#pause(ms: number): Steps<void> {
    yield (resume) => {
      const timer = this.#deps.context.platform.clock.setTimer(ms, () => {
        this.#timers.delete(timer);
        resume(null, undefined);
      });
      this.#timers.add(timer);
    };
  }

  #renewLease(): void {
    const now = this.#now();
    if (this.#isEnded || this.#deps.pager !== null || now - this.#renewedAt < LEASE_RENEW_MS) return;
    this.#renewedAt = now;
    this.#lease?.renew(now + LEASE_MS);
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
