/**
 * Prevents re-entrant calls into strategies. While strategy code is running, or is calling its context, further calls into strategies
 * wait.
 */
export class Gate {
  readonly #later: (work: () => void) => void;
  #depth = 0;
  #waiting: (() => void)[] = [];

  /** `later` must run its argument when no strategy code is on the stack. */
  constructor(later: (work: () => void) => void) {
    this.#later = later;
  }

  get held(): boolean {
    return this.#depth > 0;
  }

  /** Runs a call into a strategy. */
  call<T>(work: () => T): T {
    this.#depth += 1;
    try {
      return work();
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0) this.#free();
    }
  }

  /** Runs a strategy's call on its context. The call may come from a promise, so strategy code can still be on the stack afterwards. */
  use<T>(work: () => T): T {
    this.#depth += 1;
    try {
      return work();
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0 && this.#waiting.length > 0) this.#later(() => this.#free());
    }
  }

  /** Runs `work`, which must not throw, as soon as no call is in progress. */
  whenFree(work: () => void): void {
    this.#waiting.push(work);
    if (this.#depth === 0) this.#free();
  }

  #free(): void {
    while (this.#depth === 0) {
      const work = this.#waiting.shift();
      if (work === undefined) return;
      work();
    }
  }
}
