import { type Clock, type Outcome, SmaltiError } from '@smalti/core';
import { DEFAULT_TIMEOUT_MS } from '../api/defaults.ts';
import { callError, Overloaded, retryAfter } from '../api/errors.ts';
import type { ReadyOptions } from '../api/group.ts';
import type { Limits } from '../api/options.ts';
import { atOnce, waitFor } from '../api/wait-for.ts';
import type { Backlog } from './backlog.ts';
import { DrainRate } from './drain-rate.ts';
import type { Amount, HandleCalls } from './handle-calls.ts';

type Unit = keyof Amount;
type Bound = Extract<keyof Limits, 'maxPending' | 'maxPendingBytes' | 'maxHandlePending' | 'maxHandleBytes'>;

/** This part of a group's bound is kept for handles that have nothing waiting. */
const RESERVE = 1 / 8;
/** Whoever was refused is to come back when this part of the bound has drained, or as much as its call needs. */
const ROOM = 1 / 8;

/** The bound that leaves no room for another call. */
interface FullBound {
  readonly unit: Unit;
  readonly bound: Bound;
  readonly limit: number;
  readonly inUse: number;
  /** How much has to drain before there is room. */
  readonly excess: number;
}

/**
 * How much may wait, of a handle or of a group. A call that is larger than the bound of bytes by itself is let in where nothing
 * else waits. Whoever has calls waiting already is `pressing` in its group: it does not get the last of it.
 */
class Bounds {
  readonly #limits: Readonly<Record<'all' | 'pressing', Readonly<Amount>>>;
  readonly #names: Readonly<Record<Unit, Bound>>;

  constructor(limits: Limits, calls: Bound, bytes: Bound) {
    this.#names = { calls, bytes };
    const all = { calls: limits[calls], bytes: limits[bytes] };
    const less = (most: number): number => most - Math.floor(most * RESERVE);
    this.#limits = { all, pressing: { calls: less(all.calls), bytes: less(all.bytes) } };
  }

  /** True if one more call of so many bytes may wait, besides those that do and so many others that are about to. */
  hasRoom(waiting: Readonly<Amount>, bytes: number, pressing: boolean, others = NONE): boolean {
    const limit = pressing ? this.#limits.pressing : this.#limits.all;
    const sum = waiting.bytes + others.bytes;
    return waiting.calls + others.calls < limit.calls && (sum + bytes <= limit.bytes || sum === 0);
  }

  /** What keeps a call out for which there is no room. */
  fullOf(waiting: Readonly<Amount>, bytes: number, pressing: boolean): FullBound {
    const limits = pressing ? this.#limits.pressing : this.#limits.all;
    const unit = waiting.calls >= limits.calls ? 'calls' : 'bytes';
    const limit = limits[unit];
    const inUse = waiting[unit];
    const excess = unit === 'calls' ? 1 : inUse + bytes - limit;
    return { unit, bound: this.#names[unit], limit, inUse, excess };
  }
}

const NONE: Readonly<Amount> = { calls: 0, bytes: 0 };

/** What waits in a group, commands or reads, and how fast it drains: that is looked at once a turn. */
class Waiting implements Amount {
  calls = 0;
  bytes = 0;
  readonly #rates: Readonly<Record<Unit, DrainRate>>;
  readonly #drained: Amount = { calls: 0, bytes: 0 };

  constructor(clock: Clock) {
    this.#rates = { calls: new DrainRate(clock), bytes: new DrainRate(clock) };
  }

  take(bytes: number): void {
    if (this.calls === 0) this.#rates.calls.began();
    if (this.bytes === 0) this.#rates.bytes.began();
    this.calls += 1;
    this.bytes += bytes;
  }

  give(bytes: number): void {
    this.calls -= 1;
    this.bytes -= bytes;
    this.#drained.calls += 1;
    this.#drained.bytes += bytes;
  }

  look(): void {
    const { calls, bytes } = this.#drained;
    if (calls > 0) this.#rates.calls.drained(calls);
    if (bytes > 0) this.#rates.bytes.drained(bytes);
    this.#drained.calls = 0;
    this.#drained.bytes = 0;
  }

  /** Milliseconds until so much will have drained. */
  wait(unit: Unit, amount: number): number {
    this.look();
    return this.#rates[unit].wait(amount);
  }
}

const COMMANDS = 'what the commands of this group have waiting';
const READS = 'what the reads of this group have waiting';

/** Someone who waits for room. */
interface Waiter {
  readonly share: Amount;
  readonly bytes: number;
  readonly settle: (error: SmaltiError | null) => void;
}

/**
 * Bounds what waits in a group on this node: by handle and in all. The group's queue is first come, first served, so
 * that what a call waits for is bounded by what the handles before it may have waiting: a handle that floods its group
 * fills its own share and no more, and the calls of others wait for that share at most. Nor do many such handles keep
 * others out: the last of a group's bound is for those that have nothing waiting.
 *
 * Commands and reads of a handle share its bound. In all they are counted apart, so that commands that pile up keep
 * no read out.
 */
export class Admission {
  readonly #clock: Clock;
  readonly #ofHandle: Bounds;
  readonly #ofGroup: Bounds;
  readonly #commands: Waiting;
  readonly #reads: Waiting;
  readonly #waiters = new Set<Waiter>();
  #lookDue = false;
  #over: SmaltiError | null = null;
  readonly #backlog: Pick<Backlog, 'isFull' | 'refusal' | 'late'>;
  /** As it was at the end of the last turn. */
  #isFull = false;

  constructor(clock: Clock, limits: Limits, backlog: Pick<Backlog, 'isFull' | 'refusal' | 'late'>) {
    this.#backlog = backlog;
    this.#clock = clock;
    this.#ofHandle = new Bounds(limits, 'maxHandlePending', 'maxHandleBytes');
    this.#ofGroup = new Bounds(limits, 'maxPending', 'maxPendingBytes');
    this.#commands = new Waiting(clock);
    this.#reads = new Waiting(clock);
  }

  /** Bytes of commands that wait. */
  get bytes(): number {
    return this.#commands.bytes;
  }

  /**
   * A command waits, if it may.
   *
   * @param share of the handle; null for what no handle waits for, which is counted in all alone: of the command that it
   *   asks about nothing is known then.
   * @param timeoutMs within which it has to be committed; null if that is not asked for.
   * @throws Overloaded if it may not: nothing is counted then.
   */
  admit(share: Amount | null, bytes: number, timeoutMs: number | null): void {
    const waiting = this.#commands;
    if (share !== null && !this.#ofHandle.hasRoom(share, bytes, false))
      throw this.#handleRefusal(share, bytes);
    const pressing = share !== null && share.calls > 0;
    if (!this.#ofGroup.hasRoom(waiting, bytes, pressing)) {
      const outcome = share === null ? 'unknown' : 'not-applied';
      throw this.#refusal(COMMANDS, waiting, this.#ofGroup.fullOf(waiting, bytes, pressing), outcome);
    }
    if (this.#isFull && timeoutMs !== null) {
      const refusal = this.#backlog.refusal(waiting.calls + 1, timeoutMs);
      if (refusal !== null) throw refusal;
    }
    this.#take(share, waiting, bytes);
  }

  /** Returns true if {@link admit} would accept the command. */
  hasRoomForCommand(share: Amount, bytes: number, timeoutMs: number): boolean {
    return (
      this.#ofHandle.hasRoom(share, bytes, false) &&
      this.#ofGroup.hasRoom(this.#commands, bytes, share.calls > 0) &&
      !(this.#isFull && this.#backlog.refusal(this.#commands.calls + 1, timeoutMs) !== null)
    );
  }

  /** Returns true if {@link takeRead} would accept a read. */
  hasRoomForRead(share: Amount): boolean {
    return this.#ofHandle.hasRoom(share, 0, false) && this.#ofGroup.hasRoom(this.#reads, 0, share.calls > 0);
  }

  /** A command waits that nobody refuses, and no handle waits for. */
  take(bytes: number): void {
    this.#commands.take(bytes);
  }

  /** Why commands that wait are not committed, if it is because there are too many; or null. */
  overload(): SmaltiError | null {
    return this.#backlog.late(this.#commands.calls);
  }

  /** The last of so many more would be refused for what waits already. */
  #isBacklogged(more: number): boolean {
    return this.#backlog.refusal(this.#commands.calls + more, DEFAULT_TIMEOUT_MS) !== null;
  }

  /** A command has settled. */
  give(share: Amount | null, bytes: number): void {
    this.#give(share, this.#commands, bytes);
  }

  /** A command still waits, and takes so many bytes less. */
  shrink(share: Amount | null, bytes: number): void {
    if (share !== null) share.bytes -= bytes;
    this.#commands.bytes -= bytes;
    this.changed();
  }

  /** A read waits. @throws Overloaded if it may not. */
  takeRead(share: Amount): void {
    const waiting = this.#reads;
    if (!this.#ofHandle.hasRoom(share, 0, false)) throw this.#handleRefusal(share, 0);
    const pressing = share.calls > 0;
    if (!this.#ofGroup.hasRoom(waiting, 0, pressing))
      throw this.#refusal(READS, waiting, this.#ofGroup.fullOf(waiting, 0, pressing));
    this.#take(share, waiting, 0);
  }

  /** A read has ended. */
  giveRead(share: Amount): void {
    this.#give(share, this.#reads, 0);
  }

  /** At the end of a turn. */
  turn(): void {
    this.#commands.look();
    this.#reads.look();
    this.#isFull = this.#backlog.isFull;
    this.changed();
  }

  #take(share: Amount | null, waiting: Waiting, bytes: number): void {
    waiting.take(bytes);
    if (share === null) return;
    share.calls += 1;
    share.bytes += bytes;
  }

  #give(share: Amount | null, waiting: Waiting, bytes: number): void {
    waiting.give(bytes);
    if (share !== null) {
      share.calls -= 1;
      share.bytes -= bytes;
    }
    if (this.#waiters.size > 0) this.changed();
  }

  /** Of what drains in the group a handle has its part. */
  #handleRefusal(share: Amount, bytes: number): Overloaded {
    const full = this.#ofHandle.fullOf(share, bytes, false);
    const waiting = this.#commands[full.unit] > 0 ? this.#commands : this.#reads;
    const part = Math.max(1, waiting[full.unit] / full.inUse);
    return this.#refusal('what this handle has waiting', waiting, full, 'not-applied', part);
  }

  #refusal(
    what: string,
    waiting: Waiting,
    { unit, bound, limit, inUse, excess }: FullBound,
    outcome: Outcome = 'not-applied',
    part = 1,
  ): Overloaded {
    const amount = Math.min(Math.max(excess, limit * ROOM), inUse) * part;
    const retryAfterMs = retryAfter(waiting.wait(unit, amount));
    return new Overloaded(what, { bound, limit, inUse, retryAfterMs }, outcome);
  }

  /** Resolves when a command of that handle may wait. Who waited longest goes first. */
  ready({ share }: HandleCalls, options: ReadyOptions): Promise<void> {
    const { timeoutMs, bytes = 0 } = options;
    const late = (): SmaltiError =>
      callError('TIMEOUT', `there was no room for a command within ${timeoutMs} ms`, 'none');
    return waitFor<void>(this.#clock, options, { outcome: 'none', late }, (resolve, reject) => {
      checkBytes(bytes);
      if (this.#over !== null) throw this.#over;
      const pressing = share.calls > 0;
      const room =
        this.#ofHandle.hasRoom(share, bytes, false) && this.#ofGroup.hasRoom(this.#commands, bytes, pressing);
      if (this.#waiters.size === 0 && room && !this.#isBacklogged(1)) return atOnce(resolve, undefined);
      let isLetIn = false;
      const waiter: Waiter = {
        share,
        bytes,
        settle: (error) => {
          isLetIn = error === null;
          if (isLetIn) resolve();
          else reject(error);
        },
      };
      this.#waiters.add(waiter);
      this.changed();
      return () => {
        this.#waiters.delete(waiter);
        // Those behind it may have waited for it alone.
        if (!isLetIn) this.changed();
      };
    });
  }

  /** The group is over on this node: who waits is told why, and nobody waits any more. */
  close(why: SmaltiError): void {
    this.#over ??= why;
    for (const waiter of [...this.#waiters]) waiter.settle(this.#over);
  }

  /** There may be room. Looks once for all that settles together. */
  changed(): void {
    if (this.#lookDue || this.#waiters.size === 0) return;
    this.#lookDue = true;
    void Promise.resolve().then(() => {
      this.#lookDue = false;
      this.#look();
    });
  }

  /** Lets in no more than there is room for: the others would come in vain. */
  #look(): void {
    const promised = new Map<Amount, Amount>();
    const promisedTo = (waiting: Amount): Amount => promised.get(waiting) ?? NONE;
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
      if (!this.#ofHandle.hasRoom(share, bytes, false, mine)) continue;
      const pressing = share.calls + mine.calls > 0;
      // Nobody is overtaken by a smaller call: it might never find its room.
      if (pressing && full) continue;
      if (!this.#ofGroup.hasRoom(this.#commands, bytes, pressing, promisedTo(this.#commands))) {
        if (!pressing) return;
        full = true;
        continue;
      }
      promise(this.#commands, bytes);
      promise(share, bytes);
      more += 1;
      waiter.settle(null);
    }
  }
}

/** Nothing would ever have room for what is no number. @throws SmaltiError `BAD_OPTION`. */
function checkBytes(bytes: number): void {
  if (Number.isFinite(bytes) && bytes >= 0) return;
  const text = `option bytes is ${String(bytes)}, and must be a finite number of at least 0`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'none', details: { option: 'bytes', value: bytes } });
}
