import type { ClockStatus } from '../api/status.ts';

/**
 * A difference this large between the wall clock and group time cannot come from latency or drift, so a clock
 * is or was wrong.
 */
const CLOCK_SKEW_THRESHOLD_MS = 10_000;
/** The interval between checks, in milliseconds. */
const CHECK_INTERVAL_MS = 1_000;

/**
 * Logs once when this node's wall clock moves far from the group's calendar time, and once when they agree
 * again.
 */
export class ClockWatch {
  readonly #log: (level: 'info' | 'warn', text: string) => void;
  #isSkewed = false;
  #calendarLeadMs = 0;
  #nextCheckAt = Number.NEGATIVE_INFINITY;

  constructor(note: (level: 'info' | 'warn', text: string) => void) {
    this.#log = note;
  }

  /** Called at the end of each event loop turn, with the monotonic time. */
  check(now: number, clock: () => ClockStatus): void {
    if (now < this.#nextCheckAt) return;
    this.#nextCheckAt = now + CHECK_INTERVAL_MS;
    const { aheadMs, leadMs = 0 } = clock();
    if (aheadMs === null) return;
    if (leadMs - this.#calendarLeadMs >= CLOCK_SKEW_THRESHOLD_MS)
      this.#log('info', describeCalendarOffset(leadMs));
    this.#calendarLeadMs = leadMs;
    const far = Math.abs(aheadMs) >= CLOCK_SKEW_THRESHOLD_MS;
    if (far === this.#isSkewed) return;
    this.#isSkewed = far;
    if (far) this.#log('warn', describeSkew(aheadMs));
    else this.#log('info', "this node's clock agrees with the group's calendar time again");
  }
}

function describeCalendarOffset(leadMs: number): string {
  const seconds = Math.round(leadMs / 1_000);
  return `the voters' clocks were set back, so group time is ${seconds} s ahead of them: dates and schedules follow the clocks`;
}

function describeSkew(aheadMs: number): string {
  const seconds = Math.round(Math.abs(aheadMs) / 1_000);
  return aheadMs > 0
    ? `this node's clock is ${seconds} s ahead of the group's calendar time, which a majority agrees on: correct the clock`
    : `this node's clock is ${seconds} s behind the group's calendar time: correct the clock, unless it is right and most members' clocks were once ahead`;
}
