// This file computes how long slow handlers must wait after handlers have blocked the event loop for a long
// time. Such a *pause* lasts a multiple of the blocked time, so that the node can send its heartbeats and
// keep the leadership. Quick calls continue during a pause, unless repeated blocks have made it very long.
import type { ServiceHost } from '@smalti/core-internal';
import { type RunKind, START_WINDOW } from './service-slice.ts';

/**
 * Handlers that block one turn of the event loop for this part of the time limit cause a pause. A shorter
 * block never makes a leader count as slow.
 */
const LONG_BLOCK = 0.32;
/** A pause lasts this multiple of the blocked time, so that most heartbeats are punctual. */
const PAUSE_FACTOR = 3;
/**
 * No handler at all starts while the pause has more than this many time limits left. That takes a third
 * overrun in a row.
 */
const MAX_PAUSE_LIMITS = 8;

/**
 * Lets a node recover from long blocks. Long flows and actions wait for a pause, and a block during a pause
 * lengthens it.
 */
export class Pauses<Run extends { readonly ms: number }> {
  readonly #host: ServiceHost;
  readonly #hasLongCalls: (kind: RunKind) => boolean;
  /** Handlers have run for this long in the current turn of the event loop, without a pause for it. */
  #blockedMs = 0;
  #longestRun: Run | null = null;
  #until = Number.NEGATIVE_INFINITY;
  /**
   * The kinds resume in this order after a pause. The kind that has caused it comes last, so that it cannot
   * starve the others.
   */
  #resumeOrder: readonly RunKind[] = ['command', 'query', 'action'];

  constructor(host: ServiceHost, hasLongCalls: (kind: RunKind) => boolean) {
    this.#host = host;
    this.#hasLongCalls = hasLongCalls;
  }

  /** The end of the last pause, on the monotonic clock. */
  get until(): number {
    return this.#until;
  }

  /** Returns how long no long call of this kind may start. */
  longMs(kind: RunKind): number {
    const { clock, maxMs } = this.#host;
    let leftMs = this.#until - clock.now();
    if (leftMs < -2 * maxMs) return 0;
    // A waiting command may need the time of a commit to get its round.
    for (const earlier of this.#resumeOrder.slice(0, this.#resumeOrder.indexOf(kind)))
      leftMs += this.#hasLongCalls(earlier) ? maxMs : (START_WINDOW * maxMs) / 2;
    return Math.max(0, leftMs);
  }

  /** Returns how long no call at all may start. */
  allMs(): number {
    const { clock, maxMs } = this.#host;
    return Math.max(0, this.#until - MAX_PAUSE_LIMITS * maxMs - clock.now());
  }

  /**
   * Counts a time slice. Those of one turn add up, as when many actions start together. If a pause starts,
   * this returns the longest run of the turn, unless the process has stalled outside the handlers.
   */
  count(kind: RunKind, ms: number, runs: readonly Run[]): Run | null {
    const { clock, scheduler, maxMs } = this.#host;
    if (this.#blockedMs === 0 && ms > 0) scheduler.nextTurn(this.#endBlock);
    this.#blockedMs += ms;
    for (const run of runs)
      if (run.ms > (this.#longestRun?.ms ?? (START_WINDOW * maxMs) / 2)) this.#longestRun = run;
    if (this.#blockedMs < LONG_BLOCK * maxMs) return null;
    const blamed = this.#longestRun;
    this.#until = Math.max(this.#until, clock.now()) + PAUSE_FACTOR * this.#blockedMs;
    this.#resumeOrder = [...this.#resumeOrder.filter((each) => each !== kind), kind];
    this.#endBlock();
    return blamed;
  }

  readonly #endBlock = (): void => {
    this.#blockedMs = 0;
    this.#longestRun = null;
  };
}
