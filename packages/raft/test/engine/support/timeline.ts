/** Scheduled events, ordered by time and then by insertion. */
export class Timeline {
  readonly #events: { at: number; order: number; run: () => void }[] = [];
  #insertionCount = 0;

  plan(at: number, run: () => void): void {
    const order = this.#insertionCount;
    this.#insertionCount += 1;
    let low = 0;
    let high = this.#events.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      // Events are sorted in descending order, so that the next one is last.
      if ((this.#events[middle]?.at ?? 0) > at) low = middle + 1;
      else high = middle;
    }
    this.#events.splice(low, 0, { at, order, run });
  }

  get nextAt(): number {
    return this.#events.at(-1)?.at ?? Number.POSITIVE_INFINITY;
  }

  runNext(): void {
    this.#events.pop()?.run();
  }
}
