import { type Cursor, type Entry, EntryKind, type StateMachine, type Timer } from '@smalti/core';
import type { EntryDraft } from '@smalti/core/internal';
import type { GroupContext } from '../context/context.ts';
import { draftRecord } from '../engine/log/records.ts';
import { encodeCalendarOffset } from '../engine/time/calendar.ts';

/**
 * The minimum interval between tick entries, in milliseconds. It does not apply to a tick that a read is
 * waiting for.
 */
const TICK_GAP_MS = 25;
/** Group time may jump, so the deadline is checked at least this often, in milliseconds. */
const MAX_WAIT_MS = 10_000;
/**
 * The maximum number of held reads. Beyond this limit the oldest read proceeds, and may see data that a tick
 * would have expired.
 */
const MAX_HELD_READS = 10_000;

const TICK: readonly EntryDraft[] = [{ kind: EntryKind.tick, payload: new Uint8Array(0) }];

type TickedMachine = Pick<StateMachine<never, never, never>, 'nextDeadline' | 'calendarLead'>;
type TickerContext = Pick<GroupContext, 'platform' | 'consensus' | 'applied' | 'propose' | 'wake'>;

interface HeldRead {
  /** The group time at which the read arrived. */
  readonly since: number;
  readonly proceed: () => void;
}

/**
 * Makes a leader commit a tick entry when group time passes the state machine's deadline. One tick is in
 * flight at a time, so each deadline costs one tick, and a state machine without deadlines costs none.
 *
 * A read that arrives after the deadline is held until a later tick is applied here. Its read index then
 * covers that tick, on whichever node the read was requested. A new leader also holds reads until it has
 * applied an entry of its own term, because it does not know the deadline before then.
 *
 * A change of calendar time is logged in a tick too, ahead of the reads and commands that wait. For a state
 * machine without a calendar, a log record takes the place of that tick.
 */
export class Ticker {
  readonly #machine: TickedMachine;
  readonly #context: TickerContext;
  /** The active machine version. */
  readonly #version: { readonly current: number };
  /** Called if `nextDeadline` throws. */
  readonly #onMachineFailed: (error: unknown, at: Cursor) => void;
  /** The tick that has been proposed and not yet applied. */
  #tickInFlight: Entry | null = null;
  /** True if the tick in flight sets the calendar offset. */
  #setsCalendarOffset = false;
  #held: HeldRead[] = [];
  #timer: Timer | null = null;
  #timerAt = 0;
  /**
   * The earliest monotonic time at which the next tick may be proposed, unless a read is waiting for that
   * tick.
   */
  #nextTickAllowedAt = 0;
  #isPollScheduled = false;
  #stopped = false;
  /** True if the state machine has neither deadlines nor a calendar, so that no read depends on a tick. */
  readonly #ignoresTime: boolean;

  constructor(
    machine: TickedMachine,
    context: TickerContext,
    failed: (error: unknown, at: Cursor) => void,
    version: { readonly current: number } = { current: 1 },
  ) {
    this.#machine = machine;
    this.#version = version;
    this.#context = context;
    this.#onMachineFailed = failed;
    this.#ignoresTime = machine.nextDeadline === undefined && machine.calendarLead === undefined;
  }

  /** True while a new calendar offset is due, or has been proposed and not yet applied. */
  get isChangingCalendarOffset(): boolean {
    return this.#setsCalendarOffset || this.#context.consensus.dueCalendarOffset !== null;
  }

  /**
   * Handles a local or forwarded read. `proceed` passes the read to the engine, immediately or after a tick.
   */
  read(proceed: () => void): void {
    if (
      this.#stopped ||
      this.#ignoresTime ||
      !this.#context.consensus.leads ||
      (this.#hasAppliedEarlierTerms() && !this.#setsCalendarOffset && !this.#isDue())
    ) {
      proceed();
      return;
    }
    this.#held.push({ since: this.#context.consensus.groupTime, proceed });
    if (this.#held.length > MAX_HELD_READS) this.#held.shift()?.proceed();
    if (this.#tickInFlight === null && this.#hasAppliedEarlierTerms()) this.#propose();
  }

  /**
   * Proposes a new calendar offset, or a tick for the held reads, if one is due. Returns false while a new
   * leader cannot tell, because it has not applied the earlier entries. A command that was appended then
   * could overtake the tick for a read, or convert a date with an outdated offset.
   */
  tickBeforeCommands(): boolean {
    if (this.#stopped || !this.#context.consensus.leads) return true;
    if (this.#ignoresTime && !this.#context.consensus.keepsCalendar) return true;
    if (!this.#hasAppliedEarlierTerms()) return false;
    // A read is answered before a later command of its handle at the latest, so the tick that it waits for
    // must precede the commands.
    if (
      !this.#proposeCalendarOffset() &&
      this.#held.length > 0 &&
      this.#tickInFlight === null &&
      this.#isDue()
    )
      this.#propose();
    return true;
  }

  /**
   * Schedules a check after an apply or a role change. The check is deferred to the end of the event loop
   * turn, because this method may run during an engine step.
   */
  schedulePoll(): void {
    if (this.#stopped || this.#isPollScheduled) return;
    if (this.#ignoresTime && this.#tickInFlight === null) return;
    if (!this.#context.consensus.leads && this.#timer === null && this.#held.length === 0) return;
    this.#isPollScheduled = true;
    this.#context.platform.scheduler.endOfTurn(() => {
      this.#isPollScheduled = false;
      this.#poll();
    });
  }

  /** Stops ticking after the state machine has failed, and releases the held reads. */
  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#timer = null;
    this.#context.platform.scheduler.endOfTurn(() => this.#releaseReads());
  }

  /** Stops ticking and drops the held reads. */
  close(): void {
    this.#held = [];
    this.stop();
  }

  #poll(): void {
    if (this.#stopped) return;
    if (!this.#context.consensus.leads) {
      this.#setTickInFlight(null);
      this.#timer?.cancel();
      this.#timer = null;
      this.#releaseReads();
      return;
    }
    if (!this.#settleTickInFlight() || !this.#hasAppliedEarlierTerms() || this.#proposeCalendarOffset())
      return;
    const deadline = this.#machineDeadline();
    if (!this.#isDue(deadline)) {
      // A released read may change the state, by way of a commit.
      this.#armTimer(this.#releaseReads() ? this.#machineDeadline() : deadline);
    } else if (this.#held.length > 0 || this.#context.platform.clock.now() >= this.#nextTickAllowedAt) {
      this.#propose();
    } else {
      this.#armTimer(deadline);
    }
  }

  /** Returns true if no tick is in flight any more, and releases the reads that the applied tick covers. */
  #settleTickInFlight(): boolean {
    const flight = this.#tickInFlight;
    if (flight === null) return true;
    if (this.#context.applied().index >= flight.index) {
      this.#setTickInFlight(null);
      this.#releaseReads(flight.stamp);
      return true;
    }
    // Another leader may have truncated the tick.
    if (this.#context.consensus.termAt(flight.index) === flight.term) return false;
    this.#setTickInFlight(null);
    return true;
  }

  #setTickInFlight(tick: Entry | null, setsOffset = false): void {
    this.#tickInFlight = tick;
    this.#setsCalendarOffset = setsOffset;
  }

  /**
   * Returns true if it has proposed a tick. That tick supersedes an ordinary one in flight, because it is
   * applied later.
   */
  #proposeCalendarOffset(): boolean {
    const change = this.#setsCalendarOffset ? null : this.#context.consensus.dueCalendarOffset;
    if (change === null) return false;
    const hasCalendar = this.#machine.calendarLead?.(this.#version.current) != null;
    const draft = hasCalendar
      ? { kind: EntryKind.tick, payload: encodeCalendarOffset(change) }
      : draftRecord({ type: 'clock', jumpMs: 0, offsetChange: change });
    const [entry] = this.#context.propose([draft]) ?? [];
    if (entry !== undefined) this.#setTickInFlight(entry, true);
    return entry !== undefined;
  }

  /** Returns true if the state machine has applied everything that earlier leaders committed. */
  #hasAppliedEarlierTerms(): boolean {
    return this.#context.applied().term === this.#context.consensus.term;
  }

  #isDue(deadline = this.#machineDeadline()): boolean {
    return deadline !== null && deadline <= this.#context.consensus.groupTime;
  }

  #machineDeadline(): number | null {
    try {
      return this.#machine.nextDeadline?.(this.#version.current) ?? null;
    } catch (error) {
      this.stop();
      this.#onMachineFailed(error, this.#context.applied());
      return null;
    }
  }

  #propose(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#nextTickAllowedAt = this.#context.platform.clock.now() + TICK_GAP_MS;
    const [entry] = this.#context.propose(TICK) ?? [];
    this.#setTickInFlight(entry ?? null);
    if (entry !== undefined) return;
    // A leader refuses proposals during a leadership transfer, so retry later.
    if (this.#context.consensus.leads) this.#armTimer();
    else this.#releaseReads();
  }

  /** Releases the reads that arrived at or before `until`. Returns false if there were none. */
  #releaseReads(until = Number.POSITIVE_INFINITY): boolean {
    const go = this.#held.filter(({ since }) => since <= until);
    if (go.length === 0) return false;
    this.#held = this.#held.filter(({ since }) => since > until);
    for (const { proceed } of go) proceed();
    this.#context.wake();
    return true;
  }

  /** Sets the timer for the deadline, but no earlier than the time at which the next tick is allowed. */
  #armTimer(deadline = this.#machineDeadline()): void {
    if (deadline === null || this.#stopped) return;
    const now = this.#context.platform.clock.now();
    const wait = Math.min(
      Math.max(deadline - this.#context.consensus.groupTime, this.#nextTickAllowedAt - now, 0),
      MAX_WAIT_MS,
    );
    if (this.#timer !== null && this.#timerAt <= now + wait) return;
    this.#timer?.cancel();
    this.#timerAt = now + wait;
    this.#timer = this.#context.platform.clock.setTimer(wait, () => {
      this.#timer = null;
      this.#poll();
    });
  }
}
