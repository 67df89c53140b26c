import type { Clock, Timer } from '@smalti/core';
import { processHeap } from '@smalti/node/internal';

const MIB = 1024 * 1024;

/** How much of each counted resource all ticket holders of a node may use together. */
const POOL_LIMITS = {
  /** A fraction of `maxHttpConnections`, like `httpConnections`. */
  connections: 0.9,
  httpConnections: 0.9,
  subscriptions: 100_000,
  /**
   * The size of the requests that subscriptions keep. It is half of what a node allows for the names of
   * topics.
   */
  subscriptionBytes: 12 * MIB,
  /** The keys and ranges that live queries have read. It is half of what a node allows for them. */
  readSetBytes: processHeap.limit / 16,
  /** Paged reads, transfers of a collection's content, and steps of stores. Each keeps old data in memory. */
  snapshots: 2_048,
  /** Calls that were started and have not settled. They are ahead of every other caller in the log. */
  calls: 2_048,
  callBytes: 4 * MIB,
  renewals: 2_048,
  /** The values that HTTP requests are sending or receiving. */
  bodyBytes: 32 * MIB,
  /**
   * The HTTP queries of a service in flight. They share one queue with all others, and are charged only after
   * they have run.
   */
  httpQueries: 32,
};

export type Resource = keyof typeof POOL_LIMITS;

/** The fraction of the event loop's time that all ticket holders may use together. */
const POOL_TIME_FRACTION = 1 / 2;
/** A subject may use this much time at once, and so may all subjects together. */
export const BURST_MS = 100;
/**
 * A subject that has recently used less time than this goes first: for it, the burst of all subjects is twice
 * as large.
 */
const LIGHT_USE_MS = 5;
const SMALL_FRAME_INTERVAL_MS = 2;
/** While callers wait for time or for a resource, they are checked at this interval. */
export const POLL_MS = 5;

/**
 * The table of client sessions is bounded, so a flood of new sessions would evict those in use. These are the
 * limits of a node.
 */
const SESSION_BURST = 10_000;
const SESSION_INTERVAL_MS = 10;
/**
 * With the default share, one subject opens 1,000 sessions at once, and then two a second. That cannot fill
 * the table from 15 nodes.
 */
const SUBJECT_SESSION_BURST = 2_000;
const SUBJECT_SESSION_INTERVAL_MS = 250;

/** The interval at which subjects that use nothing are forgotten. */
const SWEEP_MS = 60_000;

export interface ShareLimits {
  readonly maxConnections?: number | undefined;
  /** The percentage of the ticket holders' resources that one subject may use. */
  readonly ticketSharePercent?: number | undefined;
}

/** A token bucket that may go into debt. Each token takes `intervalMs` to come back. */
class TokenBucket {
  readonly #intervalMs: number;
  /** The time at which the bucket will be full again. */
  #fullAt = Number.NEGATIVE_INFINITY;

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs;
  }

  /** Takes tokens, or returns them if `count` is negative. */
  take(now: number, count: number): void {
    this.#fullAt = Math.max(this.#fullAt, now) + count * this.#intervalMs;
  }

  /** Returns the number of tokens that have not come back. */
  used(now: number): number {
    return Math.max(0, this.#fullAt - now) / this.#intervalMs;
  }

  /** Returns the milliseconds until at most `burst` tokens are in use. */
  waitMs(now: number, burst: number): number {
    return Math.max(0, this.#fullAt - now - burst * this.#intervalMs);
  }
}

/** A connection of a subject, which can be ended to free its resources. */
export interface Evictable {
  readonly used: Readonly<Record<Resource, number>>;
  evict(): void;
}

/** An account holds the limits and the current usage of one subject, or of all subjects together. */
export class Account {
  readonly limits: Readonly<Record<Resource, number>>;
  readonly used = mapResources(() => 0);
  readonly time: TokenBucket;
  /** The small frames that are read although the time is used up. */
  readonly smallFrames = new TokenBucket(SMALL_FRAME_INTERVAL_MS);
  readonly sessions: TokenBucket;
  readonly sessionBurst: number;
  readonly tenants = new Set<Evictable>();
  readonly waiting = new Set<() => void>();

  constructor(
    limits: Record<Resource, number>,
    timeFraction: number,
    sessionBurst: number,
    sessionIntervalMs: number,
  ) {
    this.limits = limits;
    this.time = new TokenBucket(1 / timeFraction);
    this.sessionBurst = sessionBurst;
    this.sessions = new TokenBucket(sessionIntervalMs);
  }

  isIdle(now: number): boolean {
    const { tenants, waiting, used, time, sessions } = this;
    return (
      tenants.size + waiting.size + time.used(now) + sessions.used(now) === 0 &&
      Object.values(used).every((amount) => amount === 0)
    );
  }
}

export function mapResources(amountOf: (resource: Resource) => number): Record<Resource, number> {
  const resources = Object.keys(POOL_LIMITS) as Resource[];
  return Object.fromEntries(resources.map((each) => [each, amountOf(each)])) as Record<Resource, number>;
}

/**
 * Divides a node's resources. All ticket holders together get a part of each, so that the rest remains for
 * members and for clients with a password. One subject gets a share of that part. A subject's account
 * outlasts its connections, so reconnecting does not reset it.
 */
export class Shares {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly pool: Account;
  /** The time that ticket holders have used since the event loop last ran a timer. */
  turnMs = 0;
  /** The new client sessions of callers without a share. */
  readonly #otherSessionsBucket = new TokenBucket(SESSION_INTERVAL_MS);
  readonly #subjectFraction: number;
  readonly #accounts = new Map<string, Account>();
  readonly #waitingAccounts = new Set<Account>();
  #pollTimer: Timer | null = null;
  #sweptAt = Number.NEGATIVE_INFINITY;

  constructor(
    clock: Pick<Clock, 'now' | 'setTimer'>,
    { maxConnections = 10_000, ticketSharePercent = 50 }: ShareLimits = {},
  ) {
    this.clock = clock;
    this.#subjectFraction = ticketSharePercent / 100;
    const limits = mapResources((each) =>
      Math.max(1, Math.floor(POOL_LIMITS[each] * (POOL_LIMITS[each] < 1 ? maxConnections : 1))),
    );
    this.pool = new Account(limits, POOL_TIME_FRACTION, SESSION_BURST / 2, 2 * SESSION_INTERVAL_MS);
  }

  accountOf(principal: string): Account {
    const now = this.clock.now();
    if (now >= this.#sweptAt + SWEEP_MS) {
      this.#sweptAt = now;
      for (const [name, account] of this.#accounts) if (account.isIdle(now)) this.#accounts.delete(name);
    }
    const fraction = this.#subjectFraction;
    const account =
      this.#accounts.get(principal) ??
      new Account(
        mapResources((each) => Math.ceil(this.pool.limits[each] * fraction)),
        POOL_TIME_FRACTION * fraction,
        SUBJECT_SESSION_BURST * fraction,
        SUBJECT_SESSION_INTERVAL_MS / fraction,
      );
    this.#accounts.set(principal, account);
    return account;
  }

  /** Returns the subject that uses the most of a resource. */
  largest(resource: Resource): Account | undefined {
    return largestOf(this.#accounts.values(), ({ used }) => used[resource]);
  }

  hasTime({ time }: Account): boolean {
    const now = this.clock.now();
    const usedMs = time.used(now);
    return usedMs < BURST_MS && this.pool.time.used(now) < (usedMs < LIGHT_USE_MS ? 2 : 1) * BURST_MS;
  }

  /**
   * Takes a token for a new client session, or returns one.
   * @returns the milliseconds until the session may be opened.
   */
  takeSession(account: Account | null, count: 1 | -1): number {
    const now = this.clock.now();
    const buckets =
      account === null
        ? [{ sessions: this.#otherSessionsBucket, sessionBurst: SESSION_BURST }]
        : [account, this.pool];
    for (const { sessions } of buckets) sessions.take(now, count);
    return Math.max(...buckets.map(({ sessions, sessionBurst }) => sessions.waitMs(now, sessionBurst)));
  }

  /** Records time that has just been used. */
  spent(ms: number): void {
    if (this.turnMs === 0 && ms > 0) {
      this.clock.setTimer(0, () => {
        this.turnMs = 0;
      });
    }
    this.turnMs += ms;
  }

  wait(account: Account, wake: () => void): Timer {
    account.waiting.add(wake);
    this.#waitingAccounts.add(account);
    this.#pollTimer ??= this.clock.setTimer(POLL_MS, () => this.#wakeWaiting());
    return { cancel: () => void account.waiting.delete(wake) };
  }

  /**
   * The subjects that have used the least time go first. A caller that waits again goes to the end of its
   * subject's queue.
   */
  #wakeWaiting(): void {
    const now = this.clock.now();
    for (const account of [...this.#waitingAccounts].sort((a, b) => a.time.used(now) - b.time.used(now))) {
      for (const wake of [...account.waiting]) {
        if (!this.hasTime(account)) break;
        if (account.waiting.delete(wake)) wake();
      }
      if (account.waiting.size === 0) this.#waitingAccounts.delete(account);
    }
    this.#pollTimer =
      this.#waitingAccounts.size === 0 ? null : this.clock.setTimer(POLL_MS, () => this.#wakeWaiting());
  }
}

/** Returns the item with the largest size, or undefined if there is none. */
export function largestOf<Item>(items: Iterable<Item>, sizeOf: (item: Item) => number): Item | undefined {
  let largest: Item | undefined;
  for (const item of items) if (largest === undefined || sizeOf(item) > sizeOf(largest)) largest = item;
  return largest;
}
