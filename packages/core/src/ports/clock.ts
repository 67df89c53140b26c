/** A timer that was set. */
export interface Timer {
  /** Does nothing if the timer has fired or was cancelled. */
  cancel(): void;
}

/**
 * The port (injected interface) for reading the time and setting timers. All times are in milliseconds;
 * fractions are allowed.
 */
export interface Clock {
  /** Returns monotonic time from an arbitrary origin. Elections, deadlines and leases use it. */
  now(): number;
  /**
   * Returns the wall-clock time in milliseconds since 1970. It may jump in either direction, and is used only
   * for group time.
   */
  wallNow(): number;
  /** Calls `fire` once, after at least `delayMs`, and never synchronously. */
  setTimer(delayMs: number, fire: () => void): Timer;
  /**
   * A clock that keeps running while this one is suspended, like `CLOCK_BOOTTIME` beside `CLOCK_MONOTONIC`.
   * The continuous clock measures the timeouts that a program has chosen, and the idle time of client
   * sessions. Heartbeats and leases never use it. A test cluster suspends its clocks to skip idle time.
   * Default: this clock.
   */
  readonly continuous?: Clock;
}

/** The port (injected interface) for scheduling work in turns of the event loop. */
export interface Scheduler {
  /**
   * Runs `work` at the end of this event loop turn, after all input that has already arrived is handled.
   * Callbacks run in the order they were scheduled. The runtime uses this to batch the work of a turn.
   */
  endOfTurn(work: () => void): void;
  /**
   * Runs `work` in a later event loop turn, after pending I/O. Use it to split long work into time slices.
   */
  nextTurn(work: () => void): void;
  /**
   * Paces the process's background work. Without a pacer, that work only yields to the event loop between
   * time slices.
   */
  readonly pacer?: Pacer;
}

/**
 * Divides a process's time between its clients and its background work: checkpoints, garbage collection of
 * chunks, and serving peers that catch up. All groups of a process share one pacer.
 */
export interface Pacer {
  /** Records a time slice of background work that has just ended. */
  worked(ms: number): void;
  /**
   * Returns the milliseconds for which background work must pause, or 0. Every pause ends, however busy the
   * process is.
   */
  waitMs(): number;
  /**
   * Returns true if a time slice that has reached its limit may run for that limit again, as it may while the
   * event loop's turns are long. `TimeSlice` calls it. Without this method, no slice is extended.
   *
   * @param stepMs the time that the slice has worked since it began, or was last extended.
   * @param sliceMs the time since the slice began.
   */
  extendSlice?(stepMs: number, sliceMs: number): boolean;
  /**
   * Returns the total milliseconds that the event loop has spent waiting for events. A node that catches up
   * declines compression while its event loop has no idle time. Without this method, the node always accepts
   * compression.
   */
  idleMs?(): number;
}
