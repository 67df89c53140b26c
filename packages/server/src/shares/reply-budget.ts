// This file bounds the memory of the replies that are on their way out, for all three protocols together.
// The size of a reply is unknown when its read starts, and thousands of reads can pass one read barrier. So a
// connection asks its account just before it encodes or copies a reply, and postpones that work if it must.
import type { Clock, Logger, Timer } from '@smalti/core';
import { MAX_ANSWER_BYTES } from '@smalti/keyspace/internal';
import { type NodeService, processHeap } from '@smalti/node/internal';
import { Evictor, type MemoryHolder, totalHeld } from './evictor.ts';
import { processClock } from './process-clock.ts';

/**
 * The budget is this share of the heap limit. The other limits are multiples of the budget. Sent replies stay
 * in memory until they are collected, so the process needs a few times as much.
 */
const HEAP_SHARE = 1 / 16;
/** A connection without unsent replies may produce one until this multiple of the budget is used. */
const HARD_LIMIT = 2;
/** Ticket holders stop earlier, so that they cannot hold up the other clients. */
const TICKET_HARD_LIMIT = 1.5;
/** While the budget is used up, the connections of one ticket subject may hold this part of it. */
const SUBJECT_LIMIT = 1 / 4;
/** Some replies cannot wait, such as the results of commands. This multiple of the budget bounds them. */
const CEILING = 4;
/** A connection produces no further reply while this many of its bytes are unsent. */
export const MAX_UNSENT_BYTES = 1024 * 1024;
/** Each connection may have this many unsent bytes at any time, so that small replies never wait. */
export const FREE_BYTES = 16 * 1024;
/**
 * Large replies wait for the next turn of the event loop once this many bytes were produced. The sockets can
 * take gigabytes without delay, and heartbeats and lease renewals would wait for those copies.
 */
export const MAX_TURN_BYTES = 8 * 1024 * 1024;
/** While work waits, the connections are checked at this interval. */
export const STALL_CHECK_MS = 250;
/**
 * A connection has stalled if its client has made no progress for this many checks. A time would also pass
 * while the node's own event loop is blocked.
 */
export const STALL_CHECKS = 12;

const WARNING =
  'closing client connections: they do not read their replies or messages fast enough for the memory of this node';

/** The connection that owns an account. */
export interface ReplyHolder extends Omit<MemoryHolder, 'held'> {
  /** True if postponed replies may be keeping overwritten data in memory. */
  readonly keepsOldData: boolean;
}

export interface ReplyBudgetDeps {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Logger;
  readonly gateway: { readonly isShortOfMemory: boolean };
  /** The budget. Default: a sixteenth of the heap limit. */
  readonly bytes?: number;
}

/** One connection's part of a {@link ReplyBudget}. */
export class ReplyAccount implements MemoryHolder {
  /** The bytes that wait for the client. */
  unsent = 0;
  /** The bytes that wait for the node, such as the first results of an update of stores. */
  reserved = 0;
  /**
   * The bytes that have yet to become replies, such as the messages of topics. They delay no reply, because
   * only replies can drain them.
   */
  queued = 0;
  /** The subject to which these bytes are charged. */
  subject: string | null = null;
  /** The number of checks since the client last made progress. */
  idleChecks = 0;
  /** True from a wake until the next large reply, which then need not queue again. */
  isWoken = false;
  isClosed = false;
  readonly waiters = new Set<() => void>();
  readonly holder: ReplyHolder;
  readonly #budget: ReplyBudget;

  constructor(budget: ReplyBudget, holder: ReplyHolder) {
    this.#budget = budget;
    this.holder = holder;
  }

  get client(): string {
    return this.holder.client;
  }

  get held(): number {
    return this.unsent + this.reserved + this.queued;
  }

  /**
   * Returns true if the connection may produce a reply now. It must then call {@link update} before it
   * produces another.
   * @param bytes the size of the reply, or infinity if that is unknown.
   * @param wake is called once after a refusal, when a reply of any size is allowed or the account has
   * closed.
   */
  admit(bytes: number, wake: () => void): boolean {
    if (this.unsent + bytes < FREE_BYTES || this.isClosed || this.#budget.allows(this)) return true;
    this.waiters.add(wake);
    this.#budget.enqueue(this);
    return false;
  }

  /** Is {@link admit} for a reply of unknown size. It is the gate for the queries of a service. */
  readonly hasRoom = (wake: () => void): boolean => this.admit(Number.POSITIVE_INFINITY, wake);

  /** Records the bytes that the connection holds now. This may close any connection. */
  update(unsent: number, reserved = 0): void {
    if (!this.isClosed && (unsent !== this.unsent || reserved !== this.reserved))
      this.#budget.update(this, unsent, reserved);
  }

  /** Records {@link queued}. This may close any connection. */
  setQueued(bytes: number): void {
    if (!this.isClosed && bytes !== this.queued) this.#budget.setQueued(this, bytes);
  }

  /** Must be called for each reply or piece that was encoded or copied. */
  countProduced(bytes: number): void {
    if (bytes >= FREE_BYTES) this.#budget.countProduced(this, bytes);
  }

  /** Must be called when the client has taken a part of its replies. */
  recordProgress(): void {
    this.idleChecks = 0;
  }

  destroy(): void {
    this.holder.destroy();
    this.close();
  }

  /** Must be called when the connection has closed. It wakes the waiters, which must produce nothing. */
  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.#budget.remove(this);
    this.wake();
  }

  wake(): void {
    const waiters = [...this.waiters];
    this.waiters.clear();
    for (const wake of waiters) wake();
  }
}

/**
 * Delays replies while too many are unsent, and closes the connections that hold up the others.
 *
 * - Within the budget, a connection may have {@link MAX_UNSENT_BYTES} unsent.
 * - Beyond it, only a connection without unsent replies may produce one.
 * - At the hard limit, all large replies wait in the order of their arrival, and stalled connections are
 *   closed.
 */
export class ReplyBudget {
  readonly #deps: ReplyBudgetDeps;
  readonly #bytes: number;
  readonly #evictor: Evictor;
  readonly #accounts = new Set<ReplyAccount>();
  /** The accounts with waiters that wait for other connections, in order. */
  readonly #queue = new Set<ReplyAccount>();
  /**
   * The accounts with reserved bytes, in order. The first may always continue, or unfinished updates could
   * use up the budget and wait for each other.
   */
  readonly #reserving = new Set<ReplyAccount>();
  readonly #bytesBySubject = new Map<string, number>();
  #usedBytes = 0;
  #queuedBytes = 0;
  #checkTimer: Timer | null = null;
  /** The bytes of large replies since {@link #startTurn}. */
  #turnBytes = 0;
  #isTurnDue = false;

  constructor(deps: ReplyBudgetDeps) {
    this.#deps = deps;
    this.#bytes = deps.bytes ?? Math.floor(processHeap.limit * HEAP_SHARE);
    this.#evictor = new Evictor(WARNING, deps.logger, deps.clock);
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  open(holder: ReplyHolder): ReplyAccount {
    const account = new ReplyAccount(this, holder);
    this.#accounts.add(account);
    return account;
  }

  /** The remaining methods are for {@link ReplyAccount}. */
  allows(account: ReplyAccount): boolean {
    const overtakes = this.#isTurnDue && this.#queue.size > 0 && !account.isWoken;
    return !overtakes && this.#turnBytes < MAX_TURN_BYTES && this.#hasRoomFor(account);
  }

  #hasRoomFor(account: ReplyAccount): boolean {
    if (this.#usedBytes < this.#bytes) return account.unsent < MAX_UNSENT_BYTES;
    if (account.unsent >= FREE_BYTES) return false;
    if (account === this.#firstReserving) return true;
    const { subject } = account.holder;
    if (subject === null) return this.#usedBytes < HARD_LIMIT * this.#bytes;
    return (
      this.#usedBytes < TICKET_HARD_LIMIT * this.#bytes &&
      (this.#bytesBySubject.get(subject) ?? 0) < SUBJECT_LIMIT * this.#bytes
    );
  }

  enqueue(account: ReplyAccount): void {
    account.isWoken = false;
    if (account.unsent < FREE_BYTES || this.#hasRoomFor(account)) this.#queue.add(account);
    this.#scheduleCheck();
  }

  update(account: ReplyAccount, unsent: number, reserved: number): void {
    const hasFreed = unsent < account.unsent || reserved < account.reserved;
    this.#charge(account.subject, -account.unsent - account.reserved);
    account.subject = account.holder.subject;
    account.unsent = unsent;
    account.reserved = reserved;
    this.#charge(account.subject, unsent + reserved);
    if (unsent < FREE_BYTES) account.idleChecks = 0;
    else if (account.holder.keepsOldData) this.#scheduleCheck();
    if (reserved > 0) this.#reserving.add(account);
    else this.#reserving.delete(account);
    // With a small heap, the largest reply that the hard limit admits must still fit.
    const ceiling = Math.max(CEILING * this.#bytes, HARD_LIMIT * this.#bytes + MAX_ANSWER_BYTES);
    while (this.#usedBytes > ceiling && this.#evictor.closeLargest(this.#accounts, ceiling));
    if (!hasFreed) return;
    if (account.waiters.size > 0 && !account.isClosed) this.#queue.add(account);
    if (this.#queue.size > 0) this.#scheduleTurn();
  }

  setQueued(account: ReplyAccount, bytes: number): void {
    this.#queuedBytes += bytes - account.queued;
    account.queued = bytes;
    // One large reply must not close all subscribers.
    const limit = CEILING * this.#bytes - Math.min(this.#usedBytes, HARD_LIMIT * this.#bytes);
    while (this.#queuedBytes > limit)
      this.#evictor.closeLargest(
        this.#accounts.values().filter(({ queued }) => queued > 0),
        limit,
      );
  }

  countProduced(account: ReplyAccount, bytes: number): void {
    account.isWoken = false;
    this.#turnBytes += bytes;
    this.#scheduleTurn();
  }

  remove(account: ReplyAccount): void {
    this.#accounts.delete(account);
    this.#queue.delete(account);
    this.#queuedBytes -= account.queued;
    account.queued = 0;
    this.update(account, 0, 0);
  }

  get #firstReserving(): ReplyAccount | undefined {
    return this.#reserving.values().next().value;
  }

  #charge(subject: string | null, bytes: number): void {
    this.#usedBytes += bytes;
    if (subject === null) return;
    const total = (this.#bytesBySubject.get(subject) ?? 0) + bytes;
    if (total === 0) this.#bytesBySubject.delete(subject);
    else this.#bytesBySubject.set(subject, total);
  }

  #scheduleTurn(): void {
    if (this.#isTurnDue) return;
    this.#isTurnDue = true;
    this.#deps.clock.setTimer(0, () => this.#startTurn());
  }

  #startTurn(): void {
    this.#isTurnDue = false;
    this.#turnBytes = 0;
    for (const account of [...this.#queue]) {
      if (this.#turnBytes >= MAX_TURN_BYTES) return;
      const hasRoom = this.#hasRoomFor(account);
      // An account that waits for its own client joins the queue again when that client has read.
      if (hasRoom || account.unsent >= FREE_BYTES) this.#queue.delete(account);
      account.isWoken = hasRoom;
      if (hasRoom) account.wake();
    }
  }

  /**
   * Closes stalled connections while they hold up others, or keep old data in a node that is short of memory.
   */
  #check(): void {
    const accounts = [...this.#accounts];
    for (const account of accounts) if (account.unsent >= FREE_BYTES) account.idleChecks++;
    const stalled = accounts.filter(({ idleChecks }) => idleChecks >= STALL_CHECKS);
    const waiting = [...this.#queue].filter((account) => !this.#hasRoomFor(account));
    if (waiting.length > 0) this.#closeDownTo(stalled, this.#bytes);
    // The other unfinished updates wait for the first.
    if (waiting.some(({ reserved }) => reserved > 0))
      this.#closeDownTo(
        stalled.filter((account) => account === this.#firstReserving),
        0,
      );
    for (const subject of new Set(waiting.map(({ holder }) => holder.subject))) {
      const own = subject === null ? [] : stalled.filter((account) => account.subject === subject);
      this.#closeDownTo(own, SUBJECT_LIMIT * this.#bytes);
    }
    if (stalled.length > 0 && this.#deps.gateway.isShortOfMemory)
      this.#closeDownTo(
        stalled.filter(({ holder }) => holder.keepsOldData),
        0,
      );
    this.#checkTimer = null;
    const needsCheck = ({ waiters, unsent, holder }: ReplyAccount): boolean =>
      waiters.size > 0 || (unsent >= FREE_BYTES && holder.keepsOldData);
    if (accounts.some(needsCheck)) this.#scheduleCheck();
  }

  #scheduleCheck(): void {
    this.#checkTimer ??= this.#deps.clock.setTimer(STALL_CHECK_MS, () => this.#check());
  }

  #closeDownTo(accounts: readonly ReplyAccount[], limit: number): void {
    while (totalHeld(accounts) >= limit && this.#evictor.closeLargest(accounts, limit));
  }
}

const budgets = new WeakMap<object, ReplyBudget>();

/** Returns the one budget of a node, which its Redis and HTTP servers share. */
export function replyBudgetOf({ gateway }: NodeService, logger: Logger): ReplyBudget {
  return budgets.getOrInsertComputed(
    gateway,
    () => new ReplyBudget({ clock: processClock, logger, gateway }),
  );
}
