// This file bounds the memory of incoming requests, for all three protocols together. A connection is charged
// for the bytes that have arrived, and its socket is paused while the budget has no capacity for more.
import type { Clock, Logger, Timer } from '@smalti/core';
import { type NodeService, processHeap } from '@smalti/node/internal';
import { Evictor, type MemoryHolder } from './evictor.ts';
import { processClock } from './process-clock.ts';
import { STALL_CHECK_MS, STALL_CHECKS } from './reply-budget.ts';

const KIB = 1024;

/** The default budget is this share of the heap limit. The other limits are multiples of the budget. */
const HEAP_SHARE = 1 / 8;
/**
 * A connection asks the budget each time this many bytes have arrived, which also counts as progress. One
 * that holds less is never paused.
 */
export const STEP_BYTES = 32 * KIB;
/** One read from a socket returns at most this much. */
const READ_BYTES = 64 * KIB;
/** Each class of requests is read up to its own limit, so that it cannot hold up the classes after it. */
const CLASS_LIMITS = { slow: 3 / 4, ticket: 7 / 8, fast: 1 };
/**
 * Small requests, and the oldest ones of each class, are read this much longer. Otherwise all requests would
 * share the capacity evenly, and none would finish.
 */
const EXTRA_LIMIT = 1 / 2;
/** A request is among the oldest of its class while the older ones hold less than this. */
const OLDEST_SHARE = 1 / 8;
/** The requests of a ticket's subject count as slow while they hold this much. */
const SUBJECT_SHARE = 1 / 4;
/** Beyond this, and one request of the largest size, connections are closed at once. */
const CEILING = 2;
const MIN_CEILING_BYTES = 32 * 1024 * KIB;
/** A request is slow if it lags this long behind a rate of {@link FAST_BYTES_PER_MS}. */
const SLOW_AFTER_MS = 500;
const FAST_BYTES_PER_MS = 1_000;

const WARNING =
  'closing client connections: their unfinished and unanswered requests together exceed maxClientBytes';

/** The connection that owns an account. */
export interface RequestHolder extends Omit<MemoryHolder, 'held'> {
  /** Must pause or resume the socket, after a change of {@link RequestAccount.isPaused}. */
  pauseChanged(): void;
}

export interface RequestLimits {
  /** The budget. Default: an eighth of the heap limit. */
  readonly maxClientBytes?: number | undefined;
  /** The size of the largest value. */
  readonly maxValueBytes: number;
}

/** One connection's part of a {@link RequestBudget}. */
export class RequestAccount implements MemoryHolder {
  /** The bytes of the request that has not fully arrived. */
  arriving = 0;
  /** The bytes of the complete requests that have no answer yet. */
  arrived = 0;
  /** True if the complete requests wait for something that may never happen, such as a client that reads. */
  isBlocked = false;
  isPaused = false;
  isClosed = false;
  /** The bytes that were received since the last step. */
  stepBytes = 0;
  /** The time for which the arriving request has been read, and when that was last updated. */
  readMs = 0;
  readAt: number | null = null;
  /** The number of checks since the client last made progress. */
  idleChecks = 0;
  readonly holder: RequestHolder;
  readonly #budget: RequestBudget;

  constructor(budget: RequestBudget, holder: RequestHolder) {
    this.#budget = budget;
    this.holder = holder;
  }

  get client(): string {
    return this.holder.client;
  }

  get subject(): string | null {
    return this.holder.subject;
  }

  get held(): number {
    return this.arriving + this.arrived;
  }

  /** Must be called for each chunk from the socket. {@link update} must follow. */
  received(bytes: number): void {
    this.stepBytes += bytes;
  }

  /** Must be called when a request has fully arrived. {@link update} must follow. */
  completed(): void {
    if (this.held >= STEP_BYTES) this.#budget.requeue(this);
    this.stopClock();
  }

  stopClock(): void {
    this.readMs = 0;
    this.readAt = null;
  }

  /** Records the bytes that the connection holds now. This may pause its socket, or close any connection. */
  update(arriving: number, arrived: number, isBlocked = false): void {
    this.isBlocked = isBlocked;
    if (!this.isClosed) this.#budget.update(this, arriving, arrived);
  }

  /** Must be called when the client has taken a part of its replies. */
  recordProgress(): void {
    this.idleChecks = 0;
  }

  destroy(): void {
    this.holder.destroy();
    this.close();
  }

  /** Must be called when the connection has closed. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#budget.remove(this);
  }
}

/**
 * Pauses large requests while too many bytes have arrived, and closes the connections that hold up the
 * others. The oldest request can always finish.
 */
export class RequestBudget {
  readonly bytes: number;
  readonly #ceiling: number;
  readonly #clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly #evictor: Evictor;
  readonly #accounts = new Set<RequestAccount>();
  /** The accounts that hold at least {@link STEP_BYTES}, with the oldest request first. */
  readonly #queue = new Set<RequestAccount>();
  #pausedCount = 0;
  #usedBytes = 0;
  #checkTimer: Timer | null = null;
  #resumeTimer: Timer | null = null;

  constructor(limits: RequestLimits, clock: Pick<Clock, 'now' | 'setTimer'>, logger: Logger) {
    this.bytes = limits.maxClientBytes ?? Math.floor(processHeap.limit * HEAP_SHARE);
    this.#ceiling = Math.max(CEILING * this.bytes, MIN_CEILING_BYTES) + limits.maxValueBytes;
    this.#clock = clock;
    this.#evictor = new Evictor(WARNING, logger, clock);
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  open(holder: RequestHolder): RequestAccount {
    const account = new RequestAccount(this, holder);
    this.#accounts.add(account);
    return account;
  }

  /** The remaining methods are for {@link RequestAccount}. */
  update(account: RequestAccount, arriving: number, arrived: number): void {
    const before = account.held;
    const held = arriving + arrived;
    if (arrived < account.arrived) account.idleChecks = 0;
    if (arriving === 0) account.stopClock();
    else account.readAt ??= this.#clock.now();
    account.arriving = arriving;
    account.arrived = arrived;
    this.#usedBytes += held - before;
    if (held >= STEP_BYTES) {
      this.#queue.add(account);
      if (account.stepBytes >= STEP_BYTES) this.#step(account);
    } else if (before >= STEP_BYTES) {
      this.#queue.delete(account);
      account.idleChecks = 0;
      this.#setPaused(account, false);
    }
    if (held > before && this.#usedBytes > this.#ceiling) this.#closeDownToCeiling();
    if (held < before && this.#pausedCount > 0)
      this.#resumeTimer ??= this.#clock.setTimer(0, () => {
        this.#resumeTimer = null;
        this.#resumeAllowed();
      });
  }

  requeue(account: RequestAccount): void {
    if (this.#queue.delete(account)) this.#queue.add(account);
  }

  remove(account: RequestAccount): void {
    this.#accounts.delete(account);
    this.update(account, 0, 0);
  }

  #step(account: RequestAccount): void {
    const now = this.#clock.now();
    account.stepBytes = 0;
    account.idleChecks = 0;
    if (account.isPaused) return;
    if (account.readAt !== null) {
      account.readMs += now - account.readAt;
      account.readAt = now;
    }
    if (this.#usedBytes < CLASS_LIMITS.slow * this.bytes) return;
    const [, limit = 0] = this.#limits().find(([each]) => each === account) ?? [];
    this.#setPaused(account, this.#usedBytes >= limit);
  }

  /** Yields the accounts of the queue, each with the use of the budget up to which its socket is read. */
  *#limits(): Generator<readonly [RequestAccount, number]> {
    const bySubject = new Map<string | null, number>();
    let unansweredBytes = 0;
    for (const { subject, held, arrived, isBlocked } of this.#queue) {
      if (subject !== null) bySubject.set(subject, (bySubject.get(subject) ?? 0) + held);
      if (!isBlocked) unansweredBytes += arrived;
    }
    const olderByClass = { slow: 0, ticket: 0, fast: 0 };
    const oldest = this.#oldest;
    for (const account of this.#queue) {
      const { arriving, subject, readMs } = account;
      const isSmall = arriving < STEP_BYTES;
      const isOverShare = (bySubject.get(subject) ?? 0) >= SUBJECT_SHARE * this.bytes;
      const isSlow = isOverShare || (!isSmall && readMs > SLOW_AFTER_MS + arriving / FAST_BYTES_PER_MS);
      const kind = isSlow ? 'slow' : subject === null ? 'fast' : 'ticket';
      const hasExtra = isSmall || olderByClass[kind] < OLDEST_SHARE * this.bytes;
      let limit = CLASS_LIMITS[kind] + (hasExtra ? EXTRA_LIMIT : 0);
      // The oldest request waits only for requests that the node will answer by itself. Otherwise finished
      // requests would pile up during an election.
      if (account === oldest) {
        if (unansweredBytes < OLDEST_SHARE * this.bytes) limit = Number.POSITIVE_INFINITY;
        else if (!isOverShare) limit = CLASS_LIMITS.fast + EXTRA_LIMIT;
      }
      yield [account, limit * this.bytes];
      olderByClass[kind] += arriving;
    }
  }

  /** The account with the oldest unfinished request that the node could serve. */
  get #oldest(): RequestAccount | undefined {
    return this.#queue.values().find(({ arriving, isBlocked }) => arriving > 0 && !isBlocked);
  }

  #resumeAllowed(): void {
    let expectedBytes = this.#usedBytes;
    for (const [account, limit] of [...this.#limits()]) {
      if (!account.isPaused || expectedBytes >= limit) continue;
      expectedBytes += READ_BYTES;
      this.#setPaused(account, false);
    }
  }

  #setPaused(account: RequestAccount, isPaused: boolean): void {
    if (isPaused === account.isPaused) return;
    account.isPaused = isPaused;
    this.#pausedCount += isPaused ? 1 : -1;
    if (isPaused) this.#scheduleCheck();
    else if (account.readAt !== null) account.readAt = this.#clock.now();
    account.holder.pauseChanged();
  }

  #scheduleCheck(): void {
    this.#checkTimer ??= this.#clock.setTimer(STALL_CHECK_MS, () => this.#check());
  }

  /** Closes stalled connections while others are paused. */
  #check(): void {
    for (const account of this.#queue)
      if (account.isBlocked || (!account.isPaused && account.arriving >= STEP_BYTES)) account.idleChecks++;
    const stalled = [...this.#queue].filter(({ idleChecks }) => idleChecks >= STALL_CHECKS);
    do this.#resumeAllowed();
    while (this.#pausedCount > 0 && this.#evictor.closeLargest(stalled, this.bytes));
    this.#checkTimer = null;
    if (this.#pausedCount > 0) this.#scheduleCheck();
  }

  #closeDownToCeiling(): void {
    const oldest = this.#oldest;
    const others = [...this.#accounts].filter((account) => account !== oldest);
    while (this.#usedBytes > this.#ceiling && this.#evictor.closeLargest(others, this.#ceiling));
  }
}

const budgets = new WeakMap<object, RequestBudget>();

/** Returns the one budget of a node, which its Redis and HTTP servers share. They pass the same limits. */
export function requestBudgetOf(
  { gateway }: NodeService,
  limits: RequestLimits,
  logger: Logger,
): RequestBudget {
  return budgets.getOrInsertComputed(gateway, () => new RequestBudget(limits, processClock, logger));
}
