/**
 * Orders a connection's weak reads and published messages after its own earlier writes, which gives read-your-writes on the local state. A read runs
 * synchronously when the last of those writes settles, so it sees none of the connection's later writes.
 */
export class WeakReads {
  #writes = 0;
  /** Writes that have not settled, in their order. */
  readonly #open = new Set<number>();
  readonly #waiting: { readonly after: number; readonly run: () => void }[] = [];

  get hasOpenWrites(): boolean {
    return this.#open.size > 0;
  }

  /** Registers a write, and returns the function to call when it has settled. */
  write(): () => void {
    const number = ++this.#writes;
    this.#open.add(number);
    return () => {
      this.#open.delete(number);
      this.#settled();
    };
  }

  /** Runs a read once all earlier writes have settled, or immediately if they already have. */
  read(run: () => void): void {
    if (this.#open.size === 0) run();
    else this.#waiting.push({ after: this.#writes, run });
  }

  #settled(): void {
    const [oldest = Number.POSITIVE_INFINITY] = this.#open;
    while ((this.#waiting[0]?.after ?? oldest) < oldest) this.#waiting.shift()?.run();
  }
}
