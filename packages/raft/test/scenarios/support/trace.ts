/** Records one line per event, grouped under its cause. */
export class Trace {
  muted = false;
  #lines: string[] = [];
  #depth = 0;

  say(text: string): void {
    if (!this.muted) this.#lines.push('  '.repeat(this.#depth) + text);
  }

  /** Groups the lines recorded during `what` under `cause`. */
  under(cause: string, what: () => void): void {
    this.say(cause);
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
