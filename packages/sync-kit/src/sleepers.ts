interface Sleeper {
  readonly until: number;
  readonly then: () => void;
}

/** A list of timers without a clock. The owner calls `wake` with the current time. */
export class Sleepers {
  readonly #sleepers = new Set<Sleeper>();

  /** Adds a timer, and returns a function that cancels it. */
  add(until: number, then: () => void): () => void {
    const sleeper: Sleeper = { until, then };
    this.#sleepers.add(sleeper);
    return () => this.#sleepers.delete(sleeper);
  }

  /** Fires the timers that are due, earliest first. */
  wake(now: number): void {
    const due = [...this.#sleepers].filter(({ until }) => until <= now).sort((a, b) => a.until - b.until);
    for (const sleeper of due) {
      if (this.#sleepers.delete(sleeper)) sleeper.then();
    }
  }

  /** The time of the earliest timer, or null. */
  get next(): number | null {
    let next: number | null = null;
    for (const { until } of this.#sleepers) next = next === null ? until : Math.min(next, until);
    return next;
  }
}
