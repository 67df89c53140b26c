import { type Pacer, SmaltiError } from '@smalti/core';

/**
 * The share of the event loop that background work gets while the process is busy, unless another is
 * configured.
 */
const DEFAULT_BACKGROUND_SHARE = 0.25;
/** The foreground load is measured over at least this many milliseconds. */
const LOAD_WINDOW_MS = 100;
/**
 * The event loop time reserved for foreground work is its measured load times this factor. A factor above 1
 * lets the foreground grow at the background's expense.
 */
const FOREGROUND_RESERVE_FACTOR = 1.5;
/**
 * Timers fire late, so a pause can be too long. While turns are short, background work may make up for this
 * many milliseconds of the excess.
 */
const MAX_CREDIT_MS = 2;
/**
 * The longest pause. It bounds the debt (the pause time still owed) that one slow time slice, or a suspended
 * process, can cause.
 */
const MAX_PAUSE_MS = 250;
/** Time slices are extended until they take this many milliseconds of one turn together. */
const MAX_TURN_BUDGET_MS = 50;
/**
 * They also take at most this multiple of the turn's other work, so that a share near 1 leaves short turns
 * short.
 */
const MAX_TURN_BUDGET_FACTOR = 3;
/** Turns are measured until this many have passed in which no time slice has ended or reached its limit. */
const MEASURED_TURNS = 16;
/**
 * With a smaller budget, the next turn comes soon enough for a disk's reply, so the loop never waits for one.
 */
const MIN_BUDGET_TO_WAIT_MS = 10;
/** The loop waits for disks only in this many turns after a time slice of background work. */
const WAITING_TURNS = 4;

/** The event loop's times, in milliseconds since any fixed moment. */
export interface LoopTimes {
  now(): number;
  /** The total time that the loop has spent waiting for events. */
  idleMs(): number;
  /**
   * Calls `done` once when the loop next ends a turn, without waking the loop. Without this method, no time
   * slice is extended.
   */
  afterTurn?(done: () => void): void;
  /**
   * Blocks until a pending disk call has ended, and runs the work that has waited for it. Returns false after
   * `maxMs`, and at once if no call is pending.
   */
  awaitDisk?(maxMs: number): boolean;
}

/**
 * Gives background work the time that the event loop has to spare, and never less than a minimum share:
 *
 *     share = max(minShare, 1 - 1.5 * foreground)
 *
 * `foreground` is the loop's utilization without the work that was reported to this pacer. Pauses keep the
 * work down to its share. A job runs only one time slice in each turn, so the pacer extends the slices when
 * turns are long. Each disk call of a job would take a turn too, so the pacer then spends the rest of a
 * turn's budget on waiting for the disk.
 */
export class IdlePacer implements Pacer {
  readonly #loopTimes: LoopTimes;
  #minShare = DEFAULT_BACKGROUND_SHARE;
  #foregroundLoad = 0;
  #window: { readonly at: number; readonly idleMs: number; workedMs: number };
  #resumeAt = Number.NEGATIVE_INFINITY;
  /** The time that all slices, and each one, may take in this turn. */
  #budget = { totalMs: 0, sliceMs: 0 };
  /** The time that slices have taken in this turn, and the number of those that have ended with work left. */
  #used = { ms: 0, slices: 0 };
  #turnsToMeasure = 0;
  #turnsToWait = 0;
  /** While the loop waits for disks, this is the time at which the turn's budget ends. */
  #waitEndsAt = Number.POSITIVE_INFINITY;

  constructor(loop: LoopTimes) {
    this.#loopTimes = loop;
    this.#window = { at: loop.now(), idleMs: loop.idleMs(), workedMs: 0 };
  }

  /**
   * Sets the minimum share of the event loop that background work gets, even in a busy process.
   * @throws SmaltiError `BAD_OPTION` unless 0 < share <= 1.
   */
  setMinShare(share: number): void {
    if (!(share > 0 && share <= 1)) {
      const text = `option backgroundShare is ${String(share)}, but must be above 0 and at most 1`;
      throw new SmaltiError('BAD_OPTION', text, { details: { option: 'backgroundShare', value: share } });
    }
    this.#minShare = share;
  }

  worked(ms: number): void {
    const now = this.#loopTimes.now();
    this.#window.workedMs += ms;
    this.#turnsToWait = WAITING_TURNS;
    this.#keepMeasuring();
    if (now - this.#window.at >= LOAD_WINDOW_MS) this.#measureLoad(now);
    const share = Math.max(this.#minShare, 1 - FOREGROUND_RESERVE_FACTOR * this.#foregroundLoad);
    // A pause ends only between turns, so it is too long by up to one turn.
    const creditMs = Math.max(MAX_CREDIT_MS, this.#budget.totalMs / this.#minShare);
    const began = Math.max(this.#resumeAt, now - ms - creditMs);
    this.#resumeAt = Math.min(began + ms / share, now + MAX_PAUSE_MS);
  }

  waitMs(): number {
    const ms = this.#resumeAt - this.#loopTimes.now();
    // A timer cannot wait for less than a millisecond, so a shorter pause is carried over to the next one.
    return ms < 1 ? 0 : ms;
  }

  idleMs(): number {
    return this.#loopTimes.idleMs();
  }

  extendSlice(stepMs: number, sliceMs: number): boolean {
    this.#keepMeasuring();
    this.#used.ms += stepMs;
    const leftMs = Math.min(
      this.#budget.totalMs - this.#used.ms,
      this.#budget.sliceMs - sliceMs,
      this.#waitEndsAt - this.#loopTimes.now(),
    );
    if (stepMs < leftMs) return true;
    this.#used.slices += 1;
    return false;
  }

  #keepMeasuring(): void {
    if (this.#turnsToMeasure === 0) this.#measureTurn();
    this.#turnsToMeasure = MEASURED_TURNS;
  }

  /**
   * Sets the next turn's budget from the foreground work of this turn, and divides it among the jobs that
   * have competed for it.
   */
  #measureTurn(): void {
    const loop = this.#loopTimes;
    const busyBefore = loop.now() - loop.idleMs();
    loop.afterTurn?.(() => {
      const foregroundMs = loop.now() - loop.idleMs() - busyBefore - this.#used.ms;
      const factor = Math.min(this.#minShare / (1 - this.#minShare), MAX_TURN_BUDGET_FACTOR);
      const budgetMs = Math.min(factor * foregroundMs, MAX_TURN_BUDGET_MS);
      // The work that follows a disk's reply may start another time slice.
      const slices = Math.max(1, this.#used.slices);
      try {
        this.#awaitDisks(Math.min(budgetMs, this.#budget.totalMs));
      } finally {
        this.#waitEndsAt = Number.POSITIVE_INFINITY;
        const goesOn = --this.#turnsToMeasure > 0;
        const totalMs = goesOn ? budgetMs : 0;
        this.#budget = { totalMs, sliceMs: totalMs / slices };
        this.#used = { ms: 0, slices: 0 };
        if (goesOn) this.#measureTurn();
      }
    });
  }

  /** @param budgetMs the smaller budget of the last two turns, so that a single long turn causes no wait. */
  #awaitDisks(budgetMs: number): void {
    const loop = this.#loopTimes;
    if (this.#turnsToWait-- <= 0 || budgetMs < MIN_BUDGET_TO_WAIT_MS) return;
    this.#waitEndsAt = loop.now() + budgetMs - this.#used.ms;
    while (loop.now() < this.#waitEndsAt)
      if (loop.awaitDisk?.(this.#waitEndsAt - loop.now()) !== true) return;
  }

  #measureLoad(now: number): void {
    const { at, idleMs: idleBefore, workedMs } = this.#window;
    const idleMs = this.#loopTimes.idleMs();
    this.#foregroundLoad = Math.max(0, 1 - (idleMs - idleBefore + workedMs) / (now - at));
    this.#window = { at: now, idleMs, workedMs: 0 };
  }
}
