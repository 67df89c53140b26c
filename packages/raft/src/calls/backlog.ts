import type { Clock, Entry, Index } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import type { GroupLimits } from '../api/defaults.ts';
import { clampRetryAfterMs, Overloaded } from '../api/errors.ts';
import { entryMemoryBytes } from '../engine/log/entry-window.ts';
import { DelayLimit } from './delay-limit.ts';
import { DrainRate } from './drain-rate.ts';

/**
 * A proposal should commit within this many milliseconds, because after that its callers may have timed out.
 */
const MAX_COMMIT_DELAY_MS = DEFAULT_CALL_TIMEOUT_MS / 2;
/** This many uncommitted entries are always allowed, because they can be written and sent as one batch. */
const MIN_BACKLOG_ENTRIES = 256;

/**
 * The window for measuring rates, in milliseconds. A disk or a leader may stall briefly and then process a
 * lot at once.
 */
const RATE_WINDOW_MS = 2_000;
/**
 * A backlog that has lasted for less than this many milliseconds counts as a burst, and causes no rejections.
 */
const BURST_MS = 1_000;
/**
 * Only this share of a timeout is budgeted for queueing: the entry must still commit, and the rate may drop.
 */
const QUEUEING_TIME_SHARE = 3 / 4;

/** The capacity for new proposals. There is none if either value is 0 or less. */
export interface Capacity {
  readonly entries: number;
  readonly bytes: number;
}

interface ProposedBatch {
  readonly last: Index;
  readonly bytes: number;
  readonly proposedAt: number;
  /** The size of the backlog with this batch. */
  readonly backlogBytes: number;
}

/**
 * Limits a leader's uncommitted entries. If a majority's disks or links are slower than the clients, the
 * backlog would otherwise grow without bound, and the group would commit commands whose callers timed out
 * long ago.
 *
 * On both the leader and followers, the queue of commands that wait for log capacity determines whether new
 * calls are admitted.
 */
export class Backlog {
  readonly #clock: Clock;
  readonly #limits: Pick<GroupLimits, 'maxUncommitted' | 'maxUncommittedBytes'>;
  /** The rate of commits, and the rate at which this node's calls are appended to a leader's log. */
  readonly #commitRate: DrainRate;
  readonly #appendRate: DrainRate;
  /**
   * The time since which this node's calls have been waiting for log capacity without a break; null if no
   * call is waiting.
   */
  #fullSince: number | null = null;
  readonly #byteLimit: DelayLimit;
  #batches: ProposedBatch[] = [];
  #bytes = 0;
  #lastIndex = 0;
  /** The last commit index seen. Null while this node does not lead. */
  #commitIndex: Index | null = null;

  constructor(clock: Clock, limits: Pick<GroupLimits, 'maxUncommitted' | 'maxUncommittedBytes'>) {
    this.#clock = clock;
    this.#limits = limits;
    this.#byteLimit = new DelayLimit(limits.maxUncommittedBytes);
    this.#commitRate = new DrainRate(clock, RATE_WINDOW_MS);
    this.#appendRate = new DrainRate(clock, RATE_WINDOW_MS);
  }

  get #entryCount(): number {
    return this.#commitIndex === null ? 0 : this.#lastIndex - this.#commitIndex;
  }

  /** Called once per event loop turn while this node leads. */
  update(last: Index, commit: Index): void {
    if (this.#entryCount === 0) this.#commitRate.recordNonEmpty();
    else if (this.#commitIndex !== null && commit > this.#commitIndex)
      this.#commitRate.recordDrained(commit - this.#commitIndex);
    this.#lastIndex = last;
    this.#commitIndex = commit;
    let settled = 0;
    for (const batch of this.#batches) {
      if (batch.last > commit) break;
      this.#bytes -= batch.bytes;
      settled += 1;
    }
    if (settled === 0) return;
    const { backlogBytes, proposedAt } = this.#batches.splice(0, settled)[settled - 1] as ProposedBatch;
    this.#byteLimit.record(backlogBytes, this.#clock.now() - proposedAt);
  }

  /** Resets the backlog after this node has stopped leading. */
  reset(): void {
    if (this.#commitIndex === null) return;
    this.#commitIndex = null;
    this.setFull(false);
    this.#batches = [];
    this.#bytes = 0;
  }

  /** Records proposed entries. */
  recordProposed(entries: readonly Entry[]): void {
    const last = entries.at(-1);
    if (last === undefined) return;
    let bytes = 0;
    for (const entry of entries) bytes += entryMemoryBytes(entry);
    this.#bytes += bytes;
    this.#batches.push({ last: last.index, bytes, proposedAt: this.#clock.now(), backlogBytes: this.#bytes });
    this.#lastIndex = last.index;
  }

  /**
   * Sets whether this node has commands that wait for log capacity, either locally or because the leader
   * refused them.
   */
  setFull(isFull: boolean): void {
    if (!isFull) this.#fullSince = null;
    else if (this.#fullSince === null) {
      this.#fullSince = this.#clock.now();
      this.#appendRate.recordNonEmpty();
    }
  }

  /** Records that `calls` of this node's calls were appended to the log. */
  recordAppended(calls: number): void {
    this.#appendRate.recordDrained(calls);
  }

  /**
   * True while this node's calls wait for log capacity, however briefly. The backlog rejects calls only while
   * this is true.
   */
  get isFull(): boolean {
    return this.#fullSince !== null;
  }

  get capacity(): Capacity {
    return {
      entries: this.#maxEntries - this.#entryCount,
      bytes: this.#byteLimit.bytes - this.#bytes,
    };
  }

  /**
   * Returns an error if the backlog has lasted longer than a burst and the pending calls cannot all be
   * committed within `timeoutMs`; otherwise null.
   *
   * @param waiting the number of pending calls.
   */
  refusal(waiting: number, timeoutMs: number): Overloaded | null {
    const isBurst = this.#fullSince === null || this.#clock.now() - this.#fullSince < BURST_MS;
    return isBurst || waiting <= this.#estimateCommitsWithin(timeoutMs)
      ? null
      : this.#overloadedError(waiting, timeoutMs);
  }

  /**
   * Returns the error for a call that timed out waiting for log capacity, or null if no call is waiting for
   * log capacity.
   */
  timeoutError(waiting: number): Overloaded | null {
    return this.isFull ? this.#overloadedError(waiting, DEFAULT_CALL_TIMEOUT_MS) : null;
  }

  /**
   * Estimates how many calls can be committed within `timeoutMs` at the recent rate; infinity if the rate is
   * unknown.
   */
  #estimateCommitsWithin(timeoutMs: number): number {
    return this.#appendRate.estimateDrainedWithin(timeoutMs * QUEUEING_TIME_SHARE);
  }

  #overloadedError(waiting: number, timeoutMs: number): Overloaded {
    const retryAfterMs = clampRetryAfterMs(this.#appendRate.estimateDrainMs(waiting / 2));
    const { capacity } = this;
    // A follower does not know the leader's backlog, and a leader with a slow disk has a short one. Both know
    // the rate at which their commands are appended.
    if (this.#commitIndex === null || hasCapacity(capacity)) {
      const limit = Math.min(waiting, Math.floor(this.#estimateCommitsWithin(timeoutMs)));
      const facts = { bound: 'commitsWithinTimeout', limit, inUse: waiting, retryAfterMs };
      return new Overloaded('the queue of commands for the log', facts);
    }
    const byBytes = capacity.bytes <= 0;
    const facts = byBytes
      ? { bound: 'maxUncommittedBytes', limit: this.#byteLimit.bytes, inUse: this.#bytes }
      : { bound: 'maxUncommitted', limit: this.#maxEntries, inUse: this.#entryCount };
    return new Overloaded('the backlog of uncommitted entries', { ...facts, retryAfterMs });
  }

  /** The limit on uncommitted entries at the current commit rate. */
  get #maxEntries(): number {
    return Math.min(
      this.#limits.maxUncommitted,
      Math.max(MIN_BACKLOG_ENTRIES, Math.floor(this.#commitRate.estimateDrainedWithin(MAX_COMMIT_DELAY_MS))),
    );
  }
}

export function hasCapacity({ entries, bytes }: Capacity): boolean {
  return entries > 0 && bytes > 0;
}
