import { type Pacer, SmaltiError } from '@smalti/core';

/** The share of the event loop that background work gets while the process is busy, unless another is configured. */
const DEFAULT_BACKGROUND_SHARE = 0.25;
/** The foreground load is measured over at least this many milliseconds. */
const LOAD_WINDOW_MS = 100;
/**
 * The event loop time reserved for foreground work is its measured load times this factor. A factor above 1 lets the foreground grow at
 * the background's expense.
 */
const FOREGROUND_RESERVE_FACTOR = 1.5;
/** Timers fire late, so a pause can be too long. Background work may make up for at most this many milliseconds of the excess. */
const MAX_CREDIT_MS = 2;
/** The longest pause. It bounds the debt (the pause time still owed) that one slow time slice, or a suspended process, can cause. */
const MAX_PAUSE_MS = 250;

/** The event loop's times, in milliseconds since any fixed moment. */
export interface LoopTimes {
  now(): number;
  /** The total time that the loop has spent waiting for events. */
  idleMs(): number;
}

/**
 * Gives background work the time that the event loop has to spare, and never less than a minimum share:
 *
 *     share = max(minShare, 1 - 1.5 * foreground)
 *
 * `foreground` is the loop's utilization without the work that was reported to this pacer.
 */
export class IdlePacer implements Pacer {
  readonly #loopTimes: LoopTimes;
  #minShare = DEFAULT_BACKGROUND_SHARE;
  #foregroundLoad = 0;
  #window: { readonly at: number; readonly idleMs: number; workedMs: number };
  #resumeAt = Number.NEGATIVE_INFINITY;

  constructor(loop: LoopTimes) {
    this.#loopTimes = loop;
    this.#window = { at: loop.now(), idleMs: loop.idleMs(), workedMs: 0 };
  }

  /**
   * Sets the minimum share of the event loop that background work gets, even in a busy process. @throws SmaltiError `BAD_OPTION` unless
   * 0 < share <= 1.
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
    if (now - this.#window.at >= LOAD_WINDOW_MS) this.#measureLoad(now);
    const share = Math.max(this.#minShare, 1 - FOREGROUND_RESERVE_FACTOR * this.#foregroundLoad);
    const began = Math.max(this.#resumeAt, now - ms - MAX_CREDIT_MS);
    this.#resumeAt = Math.min(began + ms / share, now + MAX_PAUSE_MS);
  }

  waitMs(): number {
    const ms = this.#resumeAt - this.#loopTimes.now();
    // A timer cannot wait for less than a millisecond, so a shorter pause is carried over to the next one.
    return ms < 1 ? 0 : ms;
  }

  #measureLoad(now: number): void {
    const { at, idleMs: idleBefore, workedMs } = this.#window;
    const idleMs = this.#loopTimes.idleMs();
    this.#foregroundLoad = Math.max(0, 1 - (idleMs - idleBefore + workedMs) / (now - at));
    this.#window = { at: now, idleMs, workedMs: 0 };
  }
}
