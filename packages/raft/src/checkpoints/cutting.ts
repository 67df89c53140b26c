import {
  CheckpointCutter,
  type Cursor,
  type CutCheckpoint,
  type PartName,
  ReusedPartMemory,
  SmaltiError,
  type SnapshotLease,
  type SnapshotStore,
  sameCursor,
  type Timer,
} from '@smalti/core';
import { call, run, type Steps, Stint } from '@smalti/core/steps';
import type { GroupContext } from '../group/context.ts';
import type { Captured } from './capture.ts';

/** The dependencies and callbacks of {@link Cutting}. */
export interface CuttingDeps {
  readonly context: Pick<GroupContext, 'platform' | 'note' | 'fail'>;
  readonly store: SnapshotStore;
  readonly bytesPerSecond: number;
  /** Returns the remaining milliseconds by which to delay a state captured at time `since`; 0 to start now. */
  holdMs(at: Cursor, since: number): number;
  /** Returns true if an agreed checkpoint of this marker is on disk. It is never replaced. */
  isKept(at: Cursor): boolean;
  /** Returns true if this root is already known to be agreed. */
  isAgreed(at: Cursor, root: PartName): boolean;
  /** Called when the checkpoint is completely stored. */
  cut(at: Cursor, root: PartName): void;
  /** Called when the checkpoint has failed, because of the state machine or the store. */
  gaveUp(at: Cursor, why: string): void;
}

/** The progress of the current checkpoint, for the status. */
export interface CuttingProgress {
  readonly at: Cursor;
  /** The bytes of state processed so far. */
  readonly bytes: number;
}

/** Parts are written once they reach this size. This, plus one turn's output, bounds the memory used for chunking. */
const BATCH_BYTES = 896 * 1024;
/** The bytes chunked between two clock readings, and the maximum per event loop turn. */
const STEP_BYTES = 2 * 1024;
const TURN_BYTES = 64 * 1024;
/** The time limit per turn, for state machines with expensive items. The current step and the store's own work add to it. */
const TURN_MS = 2;
/**
 * Pause this many milliseconds per millisecond of work. With expensive items, or before the code is optimized, chunking would otherwise
 * take half of each follower's time and delay commands.
 */
const PAUSE_FACTOR = 4;
const LEASE_MS = 120_000;
const RENEW_MS = 10_000;
/** The retry interval while the disk is full. */
const FULL_MS = 5_000;

interface Job {
  readonly captured: Captured;
  /** When it was captured. */
  readonly since: number;
  bytes: number;
  over: boolean;
  lease: SnapshotLease | null;
  renewed: number;
  timer: Timer | null;
  told: boolean;
}

/**
 * Incrementally splits captured states into parts (chunks) on disk. One state is processed at a time, and only the newest other one waits.
 * Every state is eventually released, whatever its result.
 */
export class Cutting {
  readonly #parts: CuttingDeps;
  #job: Job | null = null;
  #waiting: Job | null = null;
  #hold: Timer | null = null;
  #closed = false;

  constructor(parts: CuttingDeps) {
    this.#parts = parts;
  }

  get progress(): CuttingProgress | null {
    return this.#job === null ? null : { at: this.#job.captured.at, bytes: this.#job.bytes };
  }

  /** The marker of the waiting state, or null. */
  get waiting(): Cursor | null {
    return this.#waiting?.captured.at ?? null;
  }

  /** Queues a captured state, replacing any that is waiting. Work starts at the next `look`. */
  take(captured: Captured): void {
    if (this.#closed) {
      captured.release();
      return;
    }
    this.#waiting?.captured.release();
    const since = this.#parts.context.platform.clock.now();
    const rest = { bytes: 0, over: false, lease: null, renewed: since, timer: null, told: false };
    this.#waiting = { captured, since, ...rest };
  }

  /** Cancels the checkpoint at this marker, or all of them if `at` is null. */
  drop(at: Cursor | null = null): void {
    for (const job of [this.#waiting, this.#job]) {
      if (job !== null && (at === null || sameCursor(job.captured.at, at))) this.#end(job);
    }
    this.look();
  }

  /** Gives up all captured states to free memory, because data that changed after a capture exists twice. */
  spare(why: string): void {
    for (const job of [this.#waiting, this.#job]) {
      if (job === null) continue;
      this.#end(job);
      this.#parts.gaveUp(job.captured.at, why);
    }
  }

  /** Starts the waiting job if it is due. */
  look(): void {
    this.#hold?.cancel();
    this.#hold = null;
    const next = this.#waiting;
    if (next === null || this.#job !== null || this.#closed) return;
    const holdMs = this.#parts.holdMs(next.captured.at, next.since);
    if (holdMs > 0) {
      this.#hold = this.#parts.context.platform.clock.setTimer(holdMs, () => this.look());
      return;
    }
    this.#waiting = null;
    this.#job = next;
    run(this.#work(next), (error) => {
      if (next.over) {
        // The job was cancelled, but a disk failure is still fatal.
        if (error?.code === 'STORAGE_FAILED') this.#parts.context.fail(error as SmaltiError);
        return;
      }
      this.#end(next);
      if (error !== null) this.#failed(next, error as SmaltiError);
      this.look();
    });
  }

  close(): void {
    this.#closed = true;
    this.drop();
  }

  #end(job: Job): void {
    if (job.over) return;
    job.over = true;
    job.timer?.cancel();
    job.lease?.release();
    job.captured.release();
    if (this.#job === job) this.#job = null;
    if (this.#waiting === job) this.#waiting = null;
  }

  #failed({ captured }: Job, error: SmaltiError): void {
    if (error.code === 'STORAGE_CLOSED') return;
    if (error.code === 'STORAGE_FAILED') this.#parts.context.fail(error);
    else this.#parts.gaveUp(captured.at, error.message);
  }

  *#work(job: Job): Steps<void> {
    const { store } = this.#parts;
    const { at, checkpoint } = job.captured;
    for (let again = false; !job.over; again = true) {
      const cut = yield* this.#cut(job);
      if (cut === null) return;
      const { name: root, bytes } = cut;
      const format = checkpoint.header.format.version;
      if (this.#parts.isKept(at)) {
        this.#parts.cut(at, root);
        return;
      }
      try {
        yield* this.#retryWhileFull(job, (done) => {
          const agreed = this.#parts.isAgreed(at, root);
          store.commit({ anchor: at, root, format, bytes, agreed }, done);
        });
        if (job.over) return;
        const { clock, meter } = this.#parts.context.platform;
        meter.observe('checkpoint.cut_ms', clock.now() - job.since);
        this.#parts.cut(at, root);
        return;
      } catch (error) {
        // The lease has expired, for example while this process was suspended, so stored parts may have been deleted.
        if (again || (error as SmaltiError).code !== 'STORAGE_RANGE') throw error;
      }
    }
  }

  /** Returns null if the job was cancelled. Throws if the state machine's items are invalid. */
  *#cut(job: Job): Steps<CutCheckpoint | null> {
    const { context, store, bytesPerSecond } = this.#parts;
    const { clock, scheduler } = context.platform;
    job.lease?.release();
    job.lease = store.lease(null, clock.now() + LEASE_MS);
    job.renewed = clock.now();
    job.bytes = 0;
    const memory = new ReusedPartMemory();
    const cutter = cutting(() => new CheckpointCutter({ ...job.captured.checkpoint, memory }));
    const timeSlice = new Stint(clock, scheduler, { ms: TURN_MS, most: TURN_BYTES });
    let batch = new Map<PartName, Uint8Array>();
    let bytes = 0;
    let next = clock.now();
    while (cutter.result === null) {
      const began = clock.now();
      timeSlice.begin();
      let done = 0;
      let step = 0;
      do {
        const before = cutter.done;
        for (const part of cutting(() => cutter.step(STEP_BYTES))) {
          batch.set(part.name, part.bytes);
          bytes += part.bytes.length;
        }
        step = cutter.done - before;
        done += step;
      } while (cutter.result === null && !timeSlice.did(step));
      const workMs = clock.now() - began;
      job.bytes += done;
      if (bytes >= BATCH_BYTES || cutter.result !== null) {
        const full = batch;
        yield* this.#retryWhileFull(job, (done) => store.put(full, done));
        if (job.over) return null;
        [batch, bytes] = [new Map(), 0];
        memory.reuse();
      }
      this.#renew(job);
      next = Math.max(next, began) + (done / bytesPerSecond) * 1000;
      const pauseMs = Math.max(next - clock.now(), PAUSE_FACTOR * workMs);
      if (pauseMs >= 1) yield* this.#pause(job, pauseMs);
      else yield* timeSlice.rest();
      if (job.over) return null;
    }
    return cutter.result;
  }

  /** Retries a write while the disk is full, until it succeeds or the job is cancelled. */
  *#retryWhileFull(job: Job, submit: (done: (error: SmaltiError | null) => void) => void): Steps<void> {
    while (!job.over) {
      try {
        yield* call<void>((done) => submit((error) => done(error, undefined)));
        this.#renew(job);
        return;
      } catch (error) {
        if ((error as SmaltiError).code !== 'STORAGE_FULL') throw error;
        if (!job.told)
          this.#parts.context.note(
            'warn',
            `the disk is full: the checkpoint at ${job.captured.at.index} is waiting for free space`,
          );
        job.told = true;
        yield* this.#pause(job, FULL_MS);
        this.#renew(job);
      }
    }
  }

  *#pause(job: Job, ms: number): Steps<void> {
    yield (resume) => {
      job.timer = this.#parts.context.platform.clock.setTimer(ms, () => resume(null, undefined));
    };
  }

  #renew(job: Job): void {
    const now = this.#parts.context.platform.clock.now();
    if (job.over || now - job.renewed < RENEW_MS) return;
    job.renewed = now;
    job.lease?.renew(now + LEASE_MS);
  }
}

/** Wraps errors from the state machine's snapshot, so that they fail only this checkpoint. */
function cutting<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    const text = `cannot split the snapshot into chunks: ${(error as Error).message}`;
    throw new SmaltiError('MACHINE_FAILED', text, { cause: error });
  }
}
