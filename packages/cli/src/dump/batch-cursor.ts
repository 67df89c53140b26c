/** Steps through the items of asynchronous batches. Its caller has to wait only between two batches. */
export class BatchCursor<T> {
  readonly #batches: AsyncIterator<readonly T[], undefined>;
  #batch: readonly T[] = [];
  #at = 0;
  #hasEnded = false;

  constructor(batches: AsyncIterator<readonly T[], undefined>) {
    this.#batches = batches;
  }

  /** True if {@link fill} must be awaited before {@link current} is read. */
  get needsBatch(): boolean {
    return this.#at >= this.#batch.length && !this.#hasEnded;
  }

  /** The current item, or undefined after the last one. */
  get current(): T | undefined {
    return this.#batch[this.#at];
  }

  advance(): void {
    this.#at += 1;
  }

  async fill(): Promise<void> {
    while (this.needsBatch) {
      const { value } = await this.#batches.next();
      this.#batch = value ?? [];
      this.#at = 0;
      this.#hasEnded = value === undefined;
    }
  }
}
