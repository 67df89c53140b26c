import { SmaltiError, type Timer } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import {
  MAX_LOCK_NAME_BYTES,
  TRANSACTION_LOCK_PREFIX,
  TRANSACTION_LOCK_TTL_MS,
} from '@smalti/keyspace/internal/wire';
import { viewOf } from '../backend/local-view.ts';
import type { Backend } from '../backend/state-view.ts';
import type { Call } from '../calls/call-options.ts';
import { type Condition, textIn } from '../calls/results.ts';
import { continuous, Deadline } from '../waiting/deadline.ts';
import { type Place, WaitQueues } from '../waiting/wait-queues.ts';
import { Claim } from './claim.ts';
import { Waiters } from './waiters.ts';

/*
 * Contention control for optimistic writes. Within a process, callers that conflict on a key queue up and
 * retry one at a time. Between processes, a caller that keeps losing takes a fair lock named after the key,
 * and the others queue for that lock before they write. Neither mechanism is needed for correctness, which
 * rests on the conditions of each write.
 */

/** The first caller in a key's wait queue takes the lock after this many conflicts. */
const MAX_CONFLICTS = 2;
/**
 * Another process may keep the lock for ever. So a caller waits for it at most this long, or half of the time
 * that it has left.
 */
const MAX_LOCK_WAIT_MS = 3_000;
/** After a whole wait in vain, all callers of this process ignore the lock for this long. */
const IGNORE_LOCK_MS = 10_000;
/**
 * For this long, the lock is handed from one caller in a wait queue to the next without being released. That
 * saves two log entries per caller.
 */
const LOCK_SLICE_MS = 100;

interface SharedTurn {
  /** When a caller in this wait queue last committed, on the local clock. */
  committedAt: number;
  lock: { readonly claim: Claim; readonly sliceEnd: number; readonly until: number } | null;
}

interface Contention {
  readonly queues: WaitQueues<null, SharedTurn>;
  /** The locks that are ignored, with the end of that time on the local clock. */
  readonly ignoredUntil: Map<string, number>;
  readonly waiters: Waiters;
}

const contentions = new WeakMap<Backend, Contention>();

function contentionOf(client: Backend): Contention {
  const found = contentions.get(client) ?? {
    queues: new WaitQueues<null, SharedTurn>(() => ({ committedAt: 0, lock: null })),
    ignoredUntil: new Map<string, number>(),
    waiters: new Waiters(client),
  };
  contentions.set(client, found);
  return found;
}

/** Decides when one optimistic write may make an attempt, and holds the write's deadline. */
export class ContentionTurn {
  readonly deadline: Deadline;
  readonly #client: Backend;
  readonly #contention: Contention;
  readonly #maxTurnMs: number;
  #startedAt: number;
  #place: Place<null, SharedTurn> | null = null;
  /**
   * The default timeout does not count time spent in a wait queue that is making progress. An explicit
   * `timeoutMs` counts that time.
   */
  readonly #excludesQueueTime: boolean;
  /** When the caller began to queue; null while it is not queuing. */
  #queuedAt: number | null = null;
  #evictionTimer: Timer | null = null;
  #conflictCount = 0;
  #ignoresLock = false;

  /**
   * @param maxTurnMs the next caller in the wait queue goes ahead after this time, so that one slow function
   * cannot block the queue.
   */
  constructor(client: Backend, options: Call, maxTurnMs: number, message: (timeoutMs: number) => string) {
    const { timeoutMs = DEFAULT_CALL_TIMEOUT_MS } = options;
    this.#client = client;
    this.#contention = contentionOf(client);
    this.#maxTurnMs = maxTurnMs;
    this.#startedAt = continuous(client.clock).now();
    this.#excludesQueueTime = options.timeoutMs === undefined;
    this.deadline = new Deadline(client.clock, { ...options, timeoutMs }, message, () => this.#timeoutStart);
  }

  /** Waits until the earlier callers of this process are done with the key of the condition. */
  async queueFor(condition: Condition): Promise<void> {
    const place = this.#contention.queues.join(lockNameOf(condition), null);
    this.#place = place;
    this.#queuedAt = continuous(this.#client.clock).now();
    await place.untilFirst(this.deadline);
    this.#startedAt = this.#timeoutStart;
    this.#queuedAt = null;
    this.#conflictCount = 0;
    this.#evictionTimer = this.#client.clock.setTimer(this.#maxTurnMs, () => this.#leaveQueue());
  }

  /** Returns a condition whose key other callers have queued for, if this caller must let them go first. */
  async contended(conditions: readonly Condition[]): Promise<Condition | undefined> {
    if (this.#hasLock) return undefined;
    const names = conditions.map(lockNameOf);
    const locked = await Promise.all(names.map((name) => this.#isLocked(name)));
    return conditions[
      names.findIndex((name, at) => locked[at] || (this.#place === null && this.#contention.queues.has(name)))
    ];
  }

  /** Waits behind the callers that have queued for the key. */
  async yieldTo(condition: Condition): Promise<void> {
    if (this.#place === null) await this.queueFor(condition);
    if (!this.#hasLock && (await this.#isLocked(lockNameOf(condition)))) await this.#acquireLock(condition);
  }

  /** Waits until it is time to try again, after the condition has failed. */
  async afterConflict(condition: Condition): Promise<void> {
    if (this.#place === null) await this.queueFor(condition);
    else if (/* mark: conflict-count */ ++this.#conflictCount >= MAX_CONFLICTS)
      await this.#acquireLock(condition);
  }

  /** Must be called when the write has finished, whether or not it has committed. */
  end(hasCommitted: boolean): void {
    if (hasCommitted && this.#place !== null)
      this.#place.queue.shared.committedAt = continuous(this.#client.clock).now();
    this.#leaveQueue();
  }

  get #timeoutStart(): number {
    if (this.#queuedAt === null || !this.#excludesQueueTime) return this.#startedAt;
    return this.#startedAt + Math.max(0, (this.#place?.queue.shared.committedAt ?? 0) - this.#queuedAt);
  }

  get #hasLock(): boolean {
    return this.#client.clock.now() < (this.#place?.queue.shared.lock?.until ?? Number.NEGATIVE_INFINITY);
  }

  #isLockIgnored(name: string): boolean {
    const { ignoredUntil } = this.#contention;
    for (const [each, until] of ignoredUntil)
      if (until <= this.#client.clock.now()) ignoredUntil.delete(each);
    return this.#ignoresLock || ignoredUntil.has(name);
  }

  async #isLocked(name: string): Promise<boolean> {
    if (this.#isLockIgnored(name)) return false;
    const query = { op: 'lockturn', name, permits: 1, process: null, since: null } as const;
    return textIn((await viewOf(this.#client).look(query)).result) !== 'mine';
  }

  async #acquireLock(condition: Condition): Promise<void> {
    const place = this.#place;
    const name = lockNameOf(condition);
    if (place === null || this.#isLockIgnored(name)) return;
    if (this.#hasLock && place.queue.shared.lock?.claim.terms.name === name) return;
    // A wait queue holds at most one lock, so wait queues cannot deadlock.
    unlock(place.queue.shared);
    const claim = new Claim(this.#client, {
      name,
      where: 'transaction',
      ttlMs: TRANSACTION_LOCK_TTL_MS,
      permits: 1,
      note: '',
    });
    const { clock } = this.#client;
    const timeoutMs = Math.min(MAX_LOCK_WAIT_MS, this.deadline.leftMs / 2);
    const wait = new Deadline(clock, { ...this.deadline.call, timeoutMs }, () => 'the lock is taken');
    const granted = await this.#contention.waiters.acquire(claim, wait).catch((error) => {
      // The lock only makes retries fair. A client retries without it if its ticket only allows reading the
      // key, or if memory is full.
      if (error instanceof SmaltiError && ['DENIED', 'OUT_OF_MEMORY'].includes(error.code)) return null;
      // Only the outcome of the lock request is unknown. The write itself was never sent.
      if (error instanceof SmaltiError && error.outcome === 'unknown') this.deadline.check();
      if (wait.leftMs > 0) throw error;
      this.deadline.check();
      this.#ignoresLock = true;
      if (timeoutMs === MAX_LOCK_WAIT_MS)
        this.#contention.ignoredUntil.set(name, clock.now() + IGNORE_LOCK_MS);
      return null;
    });
    this.#conflictCount = 0;
    if (granted === null) return;
    const { until } = granted;
    if (place !== this.#place) void claim.release();
    else place.queue.shared.lock = { claim, sliceEnd: clock.now() + LOCK_SLICE_MS, until };
  }

  #leaveQueue(): void {
    const place = this.#place;
    if (place === null) return;
    const { shared, size } = place.queue;
    const isSliceOver = place.isFirst() && this.#client.clock.now() >= (shared.lock?.sliceEnd ?? 0);
    if (size === 1 || isSliceOver) unlock(shared);
    this.#evictionTimer?.cancel();
    this.#place = null;
    place.leave();
  }
}

function unlock(shared: SharedTurn): void {
  void shared.lock?.claim.release();
  shared.lock = null;
}

/** Long keys are cut off, and may then share a lock. */
function lockNameOf(condition: Condition): string {
  return `${TRANSACTION_LOCK_PREFIX}${condition.key}\0${'member' in condition ? condition.member : ''}`.slice(
    0,
    MAX_LOCK_NAME_BYTES,
  );
}
