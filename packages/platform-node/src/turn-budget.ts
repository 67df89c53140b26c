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
 * The time that background work may take in one turn of an event loop. A job runs only one time slice in each
 * turn, so the slices are extended when turns are long. Each disk call of a job would take a turn too, so the
 * rest of the budget is then spent on waiting for the disk.
 *
 * All pacers of a loop must use the same budget. Separate budgets would add up, and would grow by counting
 * each other as foreground work.
 */
export class TurnBudget {
  readonly loopTimes: LoopTimes;
  /** The previous turn's foreground work, and the number of jobs that have competed for its budget. */
  #lastTurn = { foregroundMs: 0, jobs: 1 };
  /** The time that slices have taken in this turn, and the number of those that have ended with work left. */
  #used = { ms: 0, slices: 0 };
  #turnsToMeasure = 0;
  #turnsToWait = 0;
  /** The share of the pacer that has worked last. It limits the waiting for disks. */
  #waitShare = 0;
  /** While the loop waits for disks, this is the time at which the turn's budget ends. */
  #waitEndsAt = Number.POSITIVE_INFINITY;

  constructor(loop: LoopTimes) {
    this.loopTimes = loop;
  }

  /** Returns the time that all slices may take in this turn, if background work gets `share` of the loop. */
  totalMs(share: number): number {
    return budgetMsOf(share, this.#lastTurn.foregroundMs);
  }

  /** Records that a time slice of background work has ended, which lets the next turns wait for disks. */
  recordWork(share: number): void {
    this.#waitShare = share;
    this.#turnsToWait = WAITING_TURNS;
    this.#keepMeasuring();
  }

  /** Implements `Pacer.extendSlice` for a pacer with this `share`. */
  extendSlice(share: number, stepMs: number, sliceMs: number): boolean {
    this.#keepMeasuring();
    this.#used.ms += stepMs;
    const totalMs = this.totalMs(share);
    const leftMs = Math.min(
      totalMs - this.#used.ms,
      totalMs / this.#lastTurn.jobs - sliceMs,
      this.#waitEndsAt - this.loopTimes.now(),
    );
    if (stepMs < leftMs) return true;
    this.#used.slices += 1;
    return false;
  }

  #keepMeasuring(): void {
    if (this.#turnsToMeasure === 0) this.#measureTurn();
    this.#turnsToMeasure = MEASURED_TURNS;
  }

  /** Measures this turn, whose foreground work sets the budget of the next one. */
  #measureTurn(): void {
    const loop = this.loopTimes;
    const busyBefore = loop.now() - loop.idleMs();
    loop.afterTurn?.(() => {
      const foregroundMs = loop.now() - loop.idleMs() - busyBefore - this.#used.ms;
      // The work that follows a disk's reply may start another time slice.
      const jobs = Math.max(1, this.#used.slices);
      try {
        this.#awaitDisks(budgetMsOf(this.#waitShare, Math.min(foregroundMs, this.#lastTurn.foregroundMs)));
      } finally {
        this.#waitEndsAt = Number.POSITIVE_INFINITY;
        const goesOn = --this.#turnsToMeasure > 0;
        this.#lastTurn = { foregroundMs: goesOn ? foregroundMs : 0, jobs };
        this.#used = { ms: 0, slices: 0 };
        if (goesOn) this.#measureTurn();
      }
    });
  }

  /** @param budgetMs the smaller budget of the last two turns, so that a single long turn causes no wait. */
  #awaitDisks(budgetMs: number): void {
    const loop = this.loopTimes;
    if (this.#turnsToWait-- <= 0 || budgetMs < MIN_BUDGET_TO_WAIT_MS) return;
    this.#waitEndsAt = loop.now() + budgetMs - this.#used.ms;
    while (loop.now() < this.#waitEndsAt)
      if (loop.awaitDisk?.(this.#waitEndsAt - loop.now()) !== true) return;
  }
}

function budgetMsOf(share: number, foregroundMs: number): number {
  const factor = Math.min(share / (1 - share), MAX_TURN_BUDGET_FACTOR);
  return Math.min(factor * foregroundMs, MAX_TURN_BUDGET_MS);
}
