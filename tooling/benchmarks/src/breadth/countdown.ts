/** Lets a step wait for the events that it causes. */
export class Countdown {
  #left = 0;
  #resolve = (): void => {};

  readonly count = (): void => {
    if (--this.#left === 0) this.#resolve();
  };

  /** Calls `cause`, and resolves when it has ended and `events` events have been counted. */
  async await(events: number, cause: () => unknown): Promise<void> {
    this.#left = events;
    const counted = new Promise<void>((resolve) => {
      this.#resolve = resolve;
    });
    await Promise.all([counted, cause()]);
  }
}
