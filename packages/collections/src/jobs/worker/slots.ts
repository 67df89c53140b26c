import type { Clock } from '@smalti/core';
import { continuous, type Listen, Notifier } from '../../waiting/deadline.ts';

/**
 * A worker suspends no further job once it has this many, or once their values and results have this size.
 */
const MAX_SUSPENDED_JOBS = 100;
const MAX_SUSPENDED_BYTES = 16 * 1024 * 1024;
/** After a job was suspended, no other begins its steps for this long, or until a job completes. */
const CONGESTION_MS = 10_000;

/** The lease of a job, as far as its slot depends on it. */
interface Lease {
  readonly terms: { readonly leaseMs: number };
  readonly isLost: boolean;
  onDisposed(listener: () => void): void;
}

/**
 * The concurrency slots of one worker. A job whose step cannot be recorded for lack of memory is *suspended*:
 * it keeps its lease and its result, but leaves its slot to jobs that may free memory. Handlers can therefore
 * interleave even with a `concurrency` of 1.
 *
 * If no job can finish within the memory reserve, jobs with steps wait for memory while the others run. A
 * suspended job still counts against `queueConcurrency`, and against the limit of its key.
 */
export class Slots {
  /** Fires when a slot may have become free. */
  readonly changed = new Notifier();
  readonly #clock: Clock;
  readonly #concurrency: number;
  /** The leases of the running handlers, and the promises of those that have outlasted their attempts. */
  readonly #holders = new Set<object>();
  /** The bytes that each suspended job keeps in this process. */
  readonly #suspendedBytes = new Map<Lease, number>();
  readonly #waitingLeases = new Set<Lease>();
  #lastWait = Promise.resolve();
  #congestedUntil = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, concurrency: number) {
    this.#clock = continuous(clock);
    this.#concurrency = concurrency;
  }

  /** The number of jobs that the worker may take. It can be negative. */
  get free(): number {
    return this.#concurrency - this.#holders.size - this.#waitingLeases.size;
  }

  /**
   * True if jobs should not begin their steps. They would be suspended too, ahead of the half-finished jobs
   * that can free memory.
   */
  get isCongested(): boolean {
    return !this.#canSuspend || this.#clock.now() < this.#congestedUntil;
  }

  /** Fires when all slots have become free. */
  readonly allFree: Listen = (wake) =>
    this.changed.listen(() => {
      if (this.free === this.#concurrency) wake();
    });

  isHeldBy(lease: Lease): boolean {
    return this.#holders.has(lease);
  }

  isAwaitedBy(lease: Lease): boolean {
    return this.#waitingLeases.has(lease);
  }

  /**
   * Gives a job a slot, and returns a promise if the job must wait for it. The first job in line exceeds
   * `concurrency` after one lease, because the running handlers may be waiting for a lock that it holds.
   */
  acquire(lease: Lease): Promise<void> | undefined {
    if (this.free > 0) return void this.#holders.add(lease);
    const isOver = (): boolean =>
      this.#holders.size < this.#concurrency || !this.#waitingLeases.has(lease) || lease.isLost;
    this.#waitingLeases.add(lease);
    lease.onDisposed(() => this.changed.notify());
    this.#lastWait = this.#lastWait.then(async () => {
      await this.changed.until(this.#clock, isOver, lease.terms.leaseMs);
      if (this.#waitingLeases.delete(lease)) this.#holders.add(lease);
    });
    return this.#lastWait;
  }

  /** Forgets a job whose attempt has ended. */
  release(lease: Lease): void {
    this.#holders.delete(lease);
    this.#suspendedBytes.delete(lease);
    this.#waitingLeases.delete(lease);
    this.changed.notify();
  }

  /** Occupies a slot until `ended` resolves. */
  holdUntil(ended: Promise<void>): void {
    this.#holders.add(ended);
    void ended.then(() => {
      this.#holders.delete(ended);
      this.changed.notify();
    });
  }

  /** Suspends a job that holds a slot, unless too many are suspended. */
  suspend(lease: Lease, bytes: number): void {
    if (!(/* mark: suspends-job */ this.#canSuspend) || !this.#holders.delete(lease)) return;
    this.#suspendedBytes.set(lease, bytes);
    this.#congestedUntil = this.#clock.now() + CONGESTION_MS;
    this.changed.notify();
  }

  /** Like {@link acquire} for a suspended job. It does nothing for any other. */
  resume(lease: Lease): Promise<void> | undefined {
    return this.#suspendedBytes.delete(lease) ? this.acquire(lease) : undefined;
  }

  /** Records that a job has completed, which frees memory. */
  noteCompletion(): void {
    this.#congestedUntil = Number.NEGATIVE_INFINITY;
  }

  get #canSuspend(): boolean {
    let bytes = 0;
    for (const each of this.#suspendedBytes.values()) bytes += each;
    return this.#suspendedBytes.size < MAX_SUSPENDED_JOBS && bytes < MAX_SUSPENDED_BYTES;
  }
}
