import type { ClusterView, EventReport } from '@smalti/node/view';

/** Nodes see the same thing within so many milliseconds, by clocks that may differ a little. */
const TOGETHER_MS = 5_000;
const MOST = 30;

/** What all nodes tell, the newest first, and what several have seen once. */
export function eventsOf({ members }: ClusterView): EventReport[] {
  const all = members.flatMap(({ report }) => report?.events ?? []).sort((a, b) => a.time - b.time);
  const last = new Map<string, number>();
  const told = all.filter(({ key, time }) => {
    const before = last.get(key);
    last.set(key, time);
    return before === undefined || time - before > TOGETHER_MS;
  });
  return told.reverse().slice(0, MOST);
}

/** How many entries were committed in each second that was seen. */
export class Rates {
  readonly #most: number;
  readonly #rates: number[] = [];
  #last: { readonly time: number; readonly committed: number } | null = null;

  /** @param most how many seconds are kept. */
  constructor(most: number) {
    this.#most = most;
  }

  /** The oldest first. */
  get all(): readonly number[] {
    return this.#rates;
  }

  get newest(): number | null {
    return this.#rates.at(-1) ?? null;
  }

  see({ time, members }: ClusterView): void {
    const last = this.#last;
    if (last !== null && time <= last.time) return;
    const committed = Math.max(last?.committed ?? 0, ...members.map(({ report }) => report?.committed ?? 0));
    this.#last = { time, committed };
    if (last === null) return;
    this.#rates.push(((committed - last.committed) * 1_000) / (time - last.time));
    if (this.#rates.length > this.#most) this.#rates.shift();
  }
}
