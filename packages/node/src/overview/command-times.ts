import type { CommandReport } from './view.ts';

/** How long commands count, in milliseconds. */
const LATELY_MS = 10_000;
/** So often it is looked at what commands took between two looks at them. */
const AT_A_TIME = 64;

/** Commands that took as long, and when they were answered. */
interface Taken {
  readonly at: number;
  readonly ms: number;
  readonly times: number;
}

/** How long the commands of clients took lately. While nobody wants to know, nothing is kept, and else a little of each second. */
export class CommandTimes {
  readonly #now: () => number;
  #taken: Taken[] = [];
  #left = 0;

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** So many were answered after so long. */
  took(ms: number, times: number): void {
    if (this.#left === 0) return;
    this.#left--;
    this.#taken.push({ at: this.#now(), ms, times });
  }

  /** What was seen; somebody wants to know, so that more will be looked at. Null if nothing was. */
  report(): CommandReport | null {
    this.#left = AT_A_TIME;
    const since = this.#now() - LATELY_MS;
    this.#taken = this.#taken.filter(({ at }) => at > since);
    if (this.#taken.length === 0) return null;
    const sorted = this.#taken.toSorted((a, b) => a.ms - b.ms);
    const looked = sorted.reduce((sum, { times }) => sum + times, 0);
    const below = (share: number): number => {
      let left = Math.ceil(looked * share);
      for (const { ms, times } of sorted) {
        left -= times;
        if (left <= 0) return ms;
      }
      return 0;
    };
    return { looked, halfMs: below(0.5), mostMs: below(0.99) };
  }
}
