/** Records one line per event, grouped under its cause. */
export class Trace {
  muted = false;
  #lines: string[] = [];
  #depth = 0;

  record(text: string): void {
    if (!this.muted) this.#lines.push('  '.repeat(this.#depth) + text);
  }

  /** Groups the lines recorded during `what` under `cause`. */
  groupUnder(cause: string, what: () => void): void {
    this.record(cause);
    this.#depth += 1;
    what();
    this.#depth -= 1;
  }

  /** Returns the lines recorded since the last call. */
  take(): readonly string[] {
    const lines = this.#lines;
    this.#lines = [];
    return lines;
  }
}
