/** Each step is so much longer than the one before: what is told is at most as much too long. */
const STEP = 1.02;
/** The first step, in milliseconds. */
const FIRST_MS = 0.01;

/** How long very many answers took, in little memory. */
export class Latencies {
  readonly #counts: number[] = [];
  #all = 0;

  get count(): number {
    return this.#all;
  }

  note(ms: number): void {
    const step = Math.max(0, Math.ceil(Math.log(ms / FIRST_MS) / Math.log(STEP)));
    this.#counts[step] = (this.#counts[step] ?? 0) + 1;
    this.#all += 1;
  }

  /** So long, in milliseconds, that share of all took at most; null if there are none. */
  quantile(share: number): number | null {
    let left = this.#all * share;
    for (const [step, count = 0] of this.#counts.entries()) {
      left -= count;
      if (count > 0 && left <= 0) return FIRST_MS * STEP ** step;
    }
    return null;
  }
}
