import { type Pacer, SmaltiError } from '@smalti/core';
import type { LoopTimes, TurnBudget } from './turn-budget.ts';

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

/**
 * Gives background work the time that the event loop has to spare, and never less than a minimum share:
 *
 *     share = max(minShare, 1 - 1.5 * foreground)
 *
 * `foreground` is the loop's utilization without the work that was reported to this pacer. Pauses keep the
 * work down to its share. While turns are long, the loop's {@link TurnBudget} raises the work up to that
 * share.
 */
export class IdlePacer implements Pacer {
  readonly #loopTimes: LoopTimes;
  readonly #turnBudget: TurnBudget;
  #minShare = DEFAULT_BACKGROUND_SHARE;
  #foregroundLoad = 0;
  #window: { readonly at: number; readonly idleMs: number; workedMs: number };
  #resumeAt = Number.NEGATIVE_INFINITY;

  constructor(turnBudget: TurnBudget) {
    const loop = turnBudget.loopTimes;
    this.#loopTimes = loop;
    this.#turnBudget = turnBudget;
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
    this.#turnBudget.recordWork(this.#minShare);
    if (now - this.#window.at >= LOAD_WINDOW_MS) this.#measureLoad(now);
    const share = Math.max(this.#minShare, 1 - FOREGROUND_RESERVE_FACTOR * this.#foregroundLoad);
    // A pause ends only between turns, so it is too long by up to one turn.
    const creditMs = Math.max(MAX_CREDIT_MS, this.#turnBudget.totalMs(this.#minShare) / this.#minShare);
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
    return this.#turnBudget.extendSlice(this.#minShare, stepMs, sliceMs);
  }

  #measureLoad(now: number): void {
    const { at, idleMs: idleBefore, workedMs } = this.#window;
    const idleMs = this.#loopTimes.idleMs();
    this.#foregroundLoad = Math.max(0, 1 - (idleMs - idleBefore + workedMs) / (now - at));
    this.#window = { at: now, idleMs, workedMs: 0 };
  }
}
