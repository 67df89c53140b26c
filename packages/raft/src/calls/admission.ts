import { type Clock, type Outcome, SmaltiError } from '@smalti/core';
import { DEFAULT_CALL_TIMEOUT_MS } from '@smalti/core/internal';
import { clampRetryAfterMs, errorWithCause, Overloaded } from '../api/errors.ts';
import type { ReadyOptions } from '../api/group.ts';
import type { Limits } from '../api/options.ts';
import { resolveImmediately, waitFor } from '../api/wait-for.ts';
import type { Backlog } from './backlog.ts';
import { DrainRate } from './drain-rate.ts';
import type { Amount, HandleCalls, HandleShare } from './handle-calls.ts';

type Unit = keyof Amount;
type LimitName = Extract<
  keyof Limits,
  'maxPending' | 'maxPendingBytes' | 'maxHandlePending' | 'maxHandleBytes'
>;

/** The share of a group's limit that is reserved for handles with no pending calls. */
const RESERVED_SHARE = 1 / 8;
/**
 * A rejected caller should retry once this share of the limit has been freed. A call that needs more capacity
 * should wait until the capacity that it needs has been freed.
 */
const RETRY_DRAIN_SHARE = 1 / 8;

/** The limit that blocks a call. */
interface ExceededLimit {
  readonly unit: Unit;
  readonly bound: LimitName;
  readonly limit: number;
  readonly inUse: number;
  /** The amount that must drain before the call fits. */
  readonly excess: number;
}

/**
 * The limits on the pending calls of a handle or a group. A call that exceeds the byte limit by itself is
 * admitted if nothing else is pending. A handle that already has pending calls is called `pressing`, and
 * cannot use the reserved share of the group's limit.
 */
class PendingLimits {
  readonly #limits: Readonly<Record<'all' | 'pressing', Readonly<Amount>>>;
  readonly #limitNames: Readonly<Record<Unit, LimitName>>;

  constructor(limits: Limits, calls: LimitName, bytes: LimitName) {
    this.#limitNames = { calls, bytes };
    const all = { calls: limits[calls], bytes: limits[bytes] };
    const less = (max: number): number => max - Math.floor(max * RESERVED_SHARE);
    this.#limits = { all, pressing: { calls: less(all.calls), bytes: less(all.bytes) } };
  }

  /**
   * Returns true if a call of `bytes` fits within the limits, on top of the pending calls (`waiting`) and the
   * calls that are about to be made (`others`).
   */
  hasCapacity(waiting: Readonly<Amount>, bytes: number, pressing: boolean, others = ZERO_AMOUNT): boolean {
    const limit = pressing ? this.#limits.pressing : this.#limits.all;
    const sum = waiting.bytes + others.bytes;
    return waiting.calls + others.calls < limit.calls && (sum + bytes <= limit.bytes || sum === 0);
  }

  /** Returns the limit that blocks a call which does not fit. */
  findExceededLimit(waiting: Readonly<Amount>, bytes: number, pressing: boolean): ExceededLimit {
    const limits = pressing ? this.#limits.pressing : this.#limits.all;
    const unit = waiting.calls >= limits.calls ? 'calls' : 'bytes';
    const limit = limits[unit];
    const inUse = waiting[unit];
    const excess = unit === 'calls' ? 1 : inUse + bytes - limit;
    return { unit, bound: this.#limitNames[unit], limit, inUse, excess };
  }
}

const ZERO_AMOUNT: Readonly<Amount> = { calls: 0, bytes: 0 };

/** Counts a group's pending commands or reads, and measures their drain rate once per event loop turn. */
class PendingCounter implements Amount {
  calls = 0;
  bytes = 0;
  readonly #drainRates: Readonly<Record<Unit, DrainRate>>;
  readonly #drained: Amount = { calls: 0, bytes: 0 };

  constructor(clock: Clock) {
    this.#drainRates = { calls: new DrainRate(clock), bytes: new DrainRate(clock) };
  }

  acquire(bytes: number): void {
    if (this.calls === 0) this.#drainRates.calls.recordNonEmpty();
    if (this.bytes === 0) this.#drainRates.bytes.recordNonEmpty();
    this.calls += 1;
    this.bytes += bytes;
  }

  release(bytes: number): void {
    this.calls -= 1;
    this.bytes -= bytes;
    this.#drained.calls += 1;
    this.#drained.bytes += bytes;
  }

  updateRates(): void {
    const { calls, bytes } = this.#drained;
    if (calls > 0) this.#drainRates.calls.recordDrained(calls);
    if (bytes > 0) this.#drainRates.bytes.recordDrained(bytes);
    this.#drained.calls = 0;
    this.#drained.bytes = 0;
  }

  /** Estimates the milliseconds until `amount` has drained. */
  estimateDrainMs(unit: Unit, amount: number): number {
    this.updateRates();
    return this.#drainRates[unit].estimateDrainMs(amount);
  }
}

const COMMAND_QUEUE_LABEL = 'the command queue of this group';
const READ_QUEUE_LABEL = 'the read queue of this group';

/** A caller that waits for capacity. */
interface Waiter {
  readonly share: Amount;
  readonly bytes: number;
  readonly settle: (error: SmaltiError | null) => void;
}

/**
 * Limits the pending calls of a group on this node, per handle and in total. The group's queue is first in,
 * first out. A handle that floods the queue fills only its own share, so other calls wait behind at most that
 * share. Even many flooding handles cannot lock others out either, because part of the group's limit is
 * reserved for handles with no pending calls. An urgent handle has only its own limits.
 *
 * A handle's commands and reads share one limit. The group counts them separately, so that a backlog of
 * commands does not block reads.
 */
export class Admission {
  readonly #offlineReason: () => SmaltiError | null;
  readonly #clock: Clock;
  readonly #handleLimits: PendingLimits;
  readonly #groupLimits: PendingLimits;
  readonly #commandCounter: PendingCounter;
  readonly #readCounter: PendingCounter;
  readonly #waiters = new Set<Waiter>();
  #isWakeScheduled = false;
  #closeError: SmaltiError | null = null;
  readonly #backlog: Pick<Backlog, 'isFull' | 'refusal' | 'timeoutError'>;
  /** Whether the backlog of uncommitted entries was full at the end of the last event loop turn. */
  #wasBacklogFull = false;

  /** @param offlineReason explains a timeout. */
  constructor(
    clock: Clock,
    limits: Limits,
    backlog: Pick<Backlog, 'isFull' | 'refusal' | 'timeoutError'>,
    offlineReason: () => SmaltiError | null = () => null,
  ) {
    this.#backlog = backlog;
    this.#clock = clock;
    this.#offlineReason = offlineReason;
    this.#handleLimits = new PendingLimits(limits, 'maxHandlePending', 'maxHandleBytes');
    this.#groupLimits = new PendingLimits(limits, 'maxPending', 'maxPendingBytes');
    this.#commandCounter = new PendingCounter(clock);
    this.#readCounter = new PendingCounter(clock);
  }

  /** The bytes of pending commands. */
  get bytes(): number {
    return this.#commandCounter.bytes;
  }

  /**
   * Admits a command and counts it as pending.
   *
   * @param share the handle's counters, or null for a request without a handle, such as a `Group.outcome`
   * request. A rejection then has the outcome `unknown`.
   * @param timeoutMs the time within which the command must be committed, or null to skip that check.
   * @throws Overloaded if the command does not fit. Nothing is counted then.
   */
  admit(share: HandleShare | null, bytes: number, timeoutMs: number | null): void {
    const waiting = this.#commandCounter;
    if (share !== null && !this.#handleLimits.hasCapacity(share, bytes, false))
      throw this.#perHandleLimitError(share, bytes);
    if (share?.isUrgent) {
      this.#acquire(share, waiting, bytes);
      return;
    }
    const pressing = share !== null && share.calls > 0;
    if (!this.#groupLimits.hasCapacity(waiting, bytes, pressing)) {
      const outcome = share === null ? 'unknown' : 'not-applied';
      throw this.#overloadedError(
        COMMAND_QUEUE_LABEL,
        waiting,
        this.#groupLimits.findExceededLimit(waiting, bytes, pressing),
        outcome,
      );
    }
    if (this.#wasBacklogFull && timeoutMs !== null) {
      const refusal = this.#backlog.refusal(waiting.calls + 1, timeoutMs);
      if (refusal !== null) throw refusal;
    }
    this.#acquire(share, waiting, bytes);
  }

  /** Returns true if {@link admit} would accept the command. */
  canAdmitCommand(share: HandleShare, bytes: number, timeoutMs: number): boolean {
    if (!this.#handleLimits.hasCapacity(share, bytes, false)) return false;
    if (share.isUrgent) return true;
    return (
      this.#groupLimits.hasCapacity(this.#commandCounter, bytes, share.calls > 0) &&
      !(this.#wasBacklogFull && this.#backlog.refusal(this.#commandCounter.calls + 1, timeoutMs) !== null)
    );
  }

  /** Returns true if {@link admitRead} would accept a read. */
  canAdmitRead(share: Amount): boolean {
    return (
      this.#handleLimits.hasCapacity(share, 0, false) &&
      this.#groupLimits.hasCapacity(this.#readCounter, 0, share.calls > 0)
    );
  }

  /** Counts an internal command, which has no handle and is never rejected. */
  acquire(bytes: number): void {
    this.#commandCounter.acquire(bytes);
  }

  /** Returns an overload error if a full backlog is holding back the pending commands, or null. */
  backlogError(): SmaltiError | null {
    return this.#backlog.timeoutError(this.#commandCounter.calls);
  }

  /** Returns true if the backlog could not take `more` additional commands. */
  #isBacklogged(more: number): boolean {
    return this.#backlog.refusal(this.#commandCounter.calls + more, DEFAULT_CALL_TIMEOUT_MS) !== null;
  }

  /** Releases the capacity of a settled command. */
  release(share: Amount | null, bytes: number): void {
    this.#release(share, this.#commandCounter, bytes);
  }

  /** Releases `bytes` of a command that is still pending. */
  releaseBytes(share: Amount | null, bytes: number): void {
    if (share !== null) share.bytes -= bytes;
    this.#commandCounter.bytes -= bytes;
    this.scheduleWakeUp();
  }

  /**
   * Admits a read.
   * @throws Overloaded if it does not fit.
   */
  admitRead(share: Amount): void {
    const waiting = this.#readCounter;
    if (!this.#handleLimits.hasCapacity(share, 0, false)) throw this.#perHandleLimitError(share, 0);
    const pressing = share.calls > 0;
    if (!this.#groupLimits.hasCapacity(waiting, 0, pressing))
      throw this.#overloadedError(
        READ_QUEUE_LABEL,
        waiting,
        this.#groupLimits.findExceededLimit(waiting, 0, pressing),
      );
    this.#acquire(share, waiting, 0);
  }

  /** Releases the capacity of a finished read. */
  releaseRead(share: Amount): void {
    this.#release(share, this.#readCounter, 0);
  }

  /** Called at the end of each event loop turn. */
  endTurn(): void {
    this.#commandCounter.updateRates();
    this.#readCounter.updateRates();
    this.#wasBacklogFull = this.#backlog.isFull;
    this.scheduleWakeUp();
  }

  #acquire(share: Amount | null, waiting: PendingCounter, bytes: number): void {
    waiting.acquire(bytes);
    if (share === null) return;
    share.calls += 1;
    share.bytes += bytes;
  }

  #release(share: Amount | null, waiting: PendingCounter, bytes: number): void {
    waiting.release(bytes);
    if (share !== null) {
      share.calls -= 1;
      share.bytes -= bytes;
    }
    if (this.#waiters.size > 0) this.scheduleWakeUp();
  }

  /**
   * Creates the error for a handle that has reached its limit. The retry estimate assumes that the handle
   * gets its share of the group's drain rate.
   */
  #perHandleLimitError(share: Amount, bytes: number): Overloaded {
    const full = this.#handleLimits.findExceededLimit(share, bytes, false);
    const waiting = this.#commandCounter[full.unit] > 0 ? this.#commandCounter : this.#readCounter;
    const part = Math.max(1, waiting[full.unit] / full.inUse);
    return this.#overloadedError('the queue of this handle', waiting, full, 'not-applied', part);
  }

  #overloadedError(
    what: string,
    waiting: PendingCounter,
    { unit, bound, limit, inUse, excess }: ExceededLimit,
    outcome: Outcome = 'not-applied',
    part = 1,
  ): Overloaded {
    const amount = Math.min(Math.max(excess, limit * RETRY_DRAIN_SHARE), inUse) * part;
    const retryAfterMs = clampRetryAfterMs(waiting.estimateDrainMs(unit, amount));
    // A large command can exceed a limit of which little is in use.
    const subject = unit === 'bytes' ? `for a command of ${excess + limit - inUse} bytes, ${what}` : what;
    return new Overloaded(subject, { bound, limit, inUse, retryAfterMs }, outcome);
  }

  /** Resolves when the handle has capacity for a command. Waiters are served in order. */
  ready({ pending }: HandleCalls, options: ReadyOptions): Promise<void> {
    const late = (): SmaltiError =>
      errorWithCause(
        'TIMEOUT',
        `timed out after ${options.timeoutMs} ms waiting for space in the command queue`,
        'none',
        this.#offlineReason(),
      );
    return waitFor<void>(this.#clock, options, { outcome: 'none', timeoutError: late }, (resolve, reject) => {
      const { bytes = 0 } = options;
      checkByteCount(bytes);
      if (this.#closeError !== null) throw this.#closeError;
      const pressing = pending.calls > 0;
      const capacity =
        this.#handleLimits.hasCapacity(pending, bytes, false) &&
        this.#groupLimits.hasCapacity(this.#commandCounter, bytes, pressing);
      if (this.#waiters.size === 0 && capacity && !this.#isBacklogged(1))
        return resolveImmediately(resolve, undefined);
      let isLetIn = false;
      const waiter: Waiter = {
        share: pending,
        bytes,
        settle: (error) => {
          isLetIn = error === null;
          if (isLetIn) resolve();
          else reject(error);
        },
      };
      this.#waiters.add(waiter);
      this.scheduleWakeUp();
      return () => {
        this.#waiters.delete(waiter);
        // This waiter may have been blocking the waiters behind it.
        if (!isLetIn) this.scheduleWakeUp();
      };
    });
  }

  /** Rejects all current and future waiters, because the group has ended. */
  close(why: SmaltiError): void {
    this.#closeError ??= why;
    for (const waiter of [...this.#waiters]) waiter.settle(this.#closeError);
  }

  /** Schedules a check of the waiters. Calls that settle together share one check. */
  scheduleWakeUp(): void {
    if (this.#isWakeScheduled || this.#waiters.size === 0) return;
    this.#isWakeScheduled = true;
    void Promise.resolve().then(() => {
      this.#isWakeScheduled = false;
      this.#wakeWaiters();
    });
  }

  /**
   * Wakes only as many waiters as there is capacity for, since the calls of the other waiters would be
   * rejected.
   */
  #wakeWaiters(): void {
    const promised = new Map<Amount, Amount>();
    const promisedTo = (waiting: Amount): Amount => promised.get(waiting) ?? ZERO_AMOUNT;
    const promise = (waiting: Amount, bytes: number): void => {
      const before = promisedTo(waiting);
      promised.set(waiting, { calls: before.calls + 1, bytes: before.bytes + bytes });
    };
    let full = false;
    let more = 1;
    for (const waiter of this.#waiters) {
      if (this.#isBacklogged(more)) return;
      const { share, bytes } = waiter;
      const mine = promisedTo(share);
      if (!this.#handleLimits.hasCapacity(share, bytes, false, mine)) continue;
      const pressing = share.calls + mine.calls > 0;
      // A smaller call must not overtake a larger one, which could otherwise starve.
      if (pressing && full) continue;
      if (
        !this.#groupLimits.hasCapacity(
          this.#commandCounter,
          bytes,
          pressing,
          promisedTo(this.#commandCounter),
        )
      ) {
        if (!pressing) return;
        full = true;
        continue;
      }
      promise(this.#commandCounter, bytes);
      promise(share, bytes);
      more += 1;
      waiter.settle(null);
    }
  }
}

/**
 * Rejects an invalid size, for which there would never be capacity.
 * @throws SmaltiError `BAD_OPTION`.
 */
function checkByteCount(bytes: number): void {
  if (Number.isFinite(bytes) && bytes >= 0) return;
  const text = `option bytes is ${String(bytes)}, but must be a finite number of at least 0`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'none', details: { option: 'bytes', value: bytes } });
}
