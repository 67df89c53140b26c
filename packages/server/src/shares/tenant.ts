import type { Timer } from '@smalti/core';
import type { Ticket } from '@smalti/node/internal';
import {
  type Account,
  BURST_MS,
  type Evictable,
  largestOf,
  mapResources,
  POLL_MS,
  type Resource,
  type Shares,
} from './shares.ts';

/**
 * Work that was underestimated when it was started is abandoned once it has held the event loop for this
 * long.
 */
const MAX_TURN_MS = 250;
/** A frame of at most this size may carry a ping or a lease renewal. */
const SMALL_FRAME_BYTES = 1_024;
const SMALL_FRAME_BURST = 100;

/**
 * One connection's use of its subject's share. A connection without a limited ticket has no share, and is
 * never held back.
 */
export class Tenant implements Evictable {
  readonly used = mapResources(() => 0);
  readonly #shares: Shares;
  readonly #evict: () => void;
  #account: Account | null = null;
  #isTimed = false;

  /** @param evict ends the connection, and releases its connection, subscriptions and snapshots at once. */
  constructor(shares: Shares, evict: () => void) {
    this.#shares = shares;
    this.#evict = evict;
  }

  get isLimited(): boolean {
    return this.#account !== null;
  }

  /** Identifies the subject, or the connection if it has no share. */
  get owner(): object {
    return this.#account ?? this;
  }

  /** True if new work may start. */
  get hasTime(): boolean {
    return this.#account === null || this.#shares.hasTime(this.#account);
  }

  /** True if the subject itself has used up its time, whatever the other subjects do. */
  get isInDebt(): boolean {
    return this.#account !== null && this.#account.time.used(this.#shares.clock.now()) >= BURST_MS;
  }

  /**
   * Returns true if a frame of this size may be read now. Frames carry pings and lease renewals, so they are
   * read whatever other subjects do, and a bounded number of small ones even while the subject is in debt.
   */
  mayReadFrame(bytes: number): boolean {
    if (this.#account === null || !this.isInDebt) return true;
    const [{ smallFrames }, now] = [this.#account, this.#shares.clock.now()];
    if (bytes > SMALL_FRAME_BYTES || smallFrames.used(now) >= SMALL_FRAME_BURST) return false;
    smallFrames.take(now, 1);
    return true;
  }

  /** True if work that was already started must be abandoned. */
  get isOverrunning(): boolean {
    return this.#shares.turnMs >= MAX_TURN_MS && this.isInDebt;
  }

  /** Moves everything that the connection uses to the share of this ticket. */
  assign(ticket: Pick<Ticket, 'principal' | 'isLimited'>): void {
    const used = Object.entries(this.used) as [Resource, number][];
    for (const [resource, amount] of used) this.add(resource, -amount);
    this.leave();
    this.#account = /* mark: has-share */ ticket.isLimited ? this.#shares.accountOf(ticket.principal) : null;
    this.#account?.tenants.add(this);
    for (const [resource, amount] of used) this.add(resource, amount);
  }

  /**
   * Must be called when the connection has ended. What it still uses remains charged until it is released.
   */
  leave(): void {
    this.#account?.tenants.delete(this);
  }

  /**
   * Returns true if a resource that callers wait for is below its limits. The last caller may exceed them, so
   * large calls get their turn.
   */
  hasCapacity(resource: Resource): boolean {
    const [account, { pool }] = [this.#account, this.#shares];
    if (account === null) return true;
    // A subject that uses none of the resource must not wait for ever behind those that take it again at
    // once.
    const poolLimit = (account.used[resource] === 0 ? 2 : 1) * pool.limits[resource];
    return account.used[resource] < account.limits[resource] && pool.used[resource] < poolLimit;
  }

  /**
   * Takes a resource that is held for long. If the ticket holders have used it up, connections of the subject
   * with the most are evicted. Returns false if this subject is over its share, or would have the most
   * itself.
   */
  claim(resource: Resource, amount = 1): boolean {
    const [account, { pool }] = [this.#account, this.#shares];
    if (account !== null) {
      const wanted = account.used[resource] + amount;
      if (wanted > account.limits[resource]) return false;
      while (pool.used[resource] + amount > pool.limits[resource]) {
        const largest = this.#shares.largest(resource);
        if (largest === undefined || largest.used[resource] <= wanted) return false;
        const victim = largestOf(largest.tenants, (tenant) => tenant.used[resource]);
        if (victim === undefined || victim.used[resource] === 0) return false;
        victim.evict();
      }
    }
    this.add(resource, amount);
    return true;
  }

  /** Returns the use and the limit of a resource, for the subject and for all ticket holders. */
  budgets(resource: Resource): { used: number; limit: number }[] {
    const accounts = this.#account === null ? [] : [this.#account, this.#shares.pool];
    return accounts.map(({ used, limits }) => ({ used: used[resource], limit: limits[resource] }));
  }

  evict(): void {
    this.leave();
    this.#evict();
  }

  /** Returns true if the subject uses any of a resource. */
  uses(resource: Resource): boolean {
    return (this.#account?.used[resource] ?? 0) > 0;
  }

  /** Records the use of a resource, or its release if `amount` is negative. */
  add(resource: Resource, amount: number): void {
    this.used[resource] += amount;
    if (this.#account === null) return;
    this.#account.used[resource] += amount;
    this.#shares.pool.used[resource] += amount;
  }

  /**
   * Charges time that is used elsewhere or later, as when all replicas apply a command. A negative `ms` is a
   * refund.
   */
  charge(ms: number): void {
    if (this.#account === null) return;
    const now = this.#shares.clock.now();
    this.#account.time.take(now, ms);
    this.#shares.pool.time.take(now, ms);
  }

  /** Takes time from the subject alone, for work that has cost the node nothing. */
  delay(ms: number): void {
    this.#account?.time.take(this.#shares.clock.now(), ms);
  }

  /** Runs `work`, and charges the time that it takes. */
  timed<Result>(work: () => Result): Result {
    if (this.#account === null || this.#isTimed) return work();
    const { clock } = this.#shares;
    const startedAt = clock.now();
    this.#isTimed = true;
    try {
      return work();
    } finally {
      this.#isTimed = false;
      this.spend(clock.now() - startedAt);
    }
  }

  /** Charges time that was measured. */
  spend(ms: number): void {
    if (this.#account === null) return;
    this.charge(ms);
    this.#shares.spent(ms);
  }

  /** Calls `wake` once, a few milliseconds from now or when the subject has time again. */
  whenReady(wake: () => void): Timer {
    const shares = this.#shares;
    return this.#account === null ? shares.clock.setTimer(POLL_MS, wake) : shares.wait(this.#account, wake);
  }

  /** See {@link Shares.takeSession}. */
  takeSession(count: 1 | -1): number {
    return this.#shares.takeSession(this.#account, count);
  }
}
