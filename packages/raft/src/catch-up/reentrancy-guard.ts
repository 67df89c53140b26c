/**
 * Prevents re-entrant calls into strategies. While strategy code is running, or is calling its context,
 * further calls into strategies wait.
 */
export class ReentrancyGuard {
  readonly #defer: (work: () => void) => void;
  #depth = 0;
  #deferredWork: (() => void)[] = [];

  /** `later` must run its argument when no strategy code is on the stack. */
  constructor(later: (work: () => void) => void) {
    this.#defer = later;
  }

  get isHeld(): boolean {
    return this.#depth > 0;
  }

  /** Runs a call into a strategy. */
  call<T>(work: () => T): T {
    this.#depth += 1;
    try {
      return work();
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0) this.#runDeferredWork();
    }
  }

  /**
   * Runs a strategy's call on its context. The call may come from a promise, so strategy code can still be on
   * the stack afterwards.
   */
  runContextCall<T>(work: () => T): T {
    this.#depth += 1;
    try {
      return work();
    } finally {
      this.#depth -= 1;
      if (this.#depth === 0 && this.#deferredWork.length > 0) this.#defer(() => this.#runDeferredWork());
    }
  }

  /** Runs `work`, which must not throw, as soon as no call is in progress. */
  whenFree(work: () => void): void {
    this.#deferredWork.push(work);
    if (this.#depth === 0) this.#runDeferredWork();
  }

  #runDeferredWork(): void {
    while (this.#depth === 0) {
      const work = this.#deferredWork.shift();
      if (work === undefined) return;
      work();
    }
  }
}
