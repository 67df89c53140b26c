/** The part of a simulation that is needed to wait for promises. */
interface Driver {
  readonly now: number;
  readonly nextAt: number;
  readonly idle: string;
  step(): boolean;
  settle(): Promise<void>;
}

interface Waiter {
  readonly began: number;
  readonly deadline: number;
  readonly giveUp: (error: Error) => void;
}

/**
 * Once no events are left, microtasks are drained this many more times, so that a long promise chain can
 * still finish.
 */
const FINAL_MICROTASK_ROUNDS = 16;

/** The promises being awaited on virtual time. One loop drives them all, so that waits can overlap. */
export class AwaitedPromises {
  readonly #driver: Driver;
  readonly #waiters = new Set<Waiter>();
  #isDriving = false;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  complete<T>(work: Promise<T>, limitMs: number): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const began = this.#driver.now;
      const waiting: Waiter = { began, deadline: began + limitMs, giveUp: reject };
      this.#waiters.add(waiting);
      work.then(
        (value) => {
          this.#waiters.delete(waiting);
          resolve(value);
        },
        (error: unknown) => {
          this.#waiters.delete(waiting);
          reject(error);
        },
      );
      if (!this.#isDriving) this.#drive().catch(reject);
    });
  }

  /** Runs events until no waiter is left. If an event throws, the oldest waiter fails with that error. */
  async #drive(): Promise<void> {
    this.#isDriving = true;
    try {
      await this.#driver.settle();
      while (this.#waiters.size > 0) {
        if (this.#driver.nextAt > this.#earliestDeadline()) await this.#giveUp();
        else this.#driver.step();
        await this.#driver.settle();
      }
    } finally {
      this.#isDriving = false;
    }
  }

  #earliestDeadline(): number {
    return Math.min(...[...this.#waiters].map(({ deadline }) => deadline));
  }

  async #giveUp(): Promise<void> {
    for (let i = 0; i < FINAL_MICROTASK_ROUNDS; i++) {
      await this.#driver.settle();
      if (this.#waiters.size === 0 || this.#driver.nextAt <= this.#earliestDeadline()) return;
    }
    const due = this.#driver.nextAt;
    for (const waiting of [...this.#waiters]) {
      if (waiting.deadline >= due) continue;
      this.#waiters.delete(waiting);
      const waited = Math.min(due, waiting.deadline) - waiting.began;
      const passed = due === Number.POSITIVE_INFINITY ? '' : ` after ${waited} virtual milliseconds`;
      waiting.giveUp(new Error(`a promise is still pending${passed} (${this.#driver.idle})`));
    }
  }
}
