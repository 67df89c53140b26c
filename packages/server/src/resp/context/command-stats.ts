/** The statistics of one command, as `INFO commandstats` reports them. */
export interface CommandCounts {
  calls: number;
  /** The total time from the start of each call to its reply, in milliseconds. */
  ms: number;
  /** The calls that were refused before they ran. They are not among `calls`. */
  rejected: number;
  failed: number;
}

/** Scripts can return any error code, so only this many are counted separately. */
const MAX_ERROR_CODES = 128;
/** The period over which the rate of commands is measured, in milliseconds. */
const RATE_PERIOD_MS = 1_000;

/** Counts the commands and error replies of this node's clients. */
export class CommandStats {
  readonly commands = new Map<string, CommandCounts>();
  /** The number of error replies, by their code. */
  readonly errors = new Map<string, number>();
  errorReplies = 0;
  /** The current period, and the numbers of calls in it and in the one before. */
  #periodNumber = 0;
  #currentCalls = 0;
  #previousCalls = 0;

  /** Records a call that ran for `ms` and was answered at `now`. */
  recordCall(name: string, ms: number, failed: boolean, now: number): void {
    const counts = this.#countsOf(name);
    counts.calls++;
    counts.ms += ms;
    if (failed) counts.failed++;
    this.#advancePeriod(now);
    this.#currentCalls++;
  }

  rejected(name: string): void {
    this.#countsOf(name).rejected++;
  }

  /** Records an encoded error reply. */
  recordError(reply: string): void {
    this.errorReplies++;
    const code = /^-(\w{1,32})\s/.exec(reply)?.[1] ?? 'ERR';
    const count = this.errors.get(code);
    if (count !== undefined || this.errors.size < MAX_ERROR_CODES) this.errors.set(code, (count ?? 0) + 1);
  }

  /** Returns the number of calls in the last complete second. */
  rate(now: number): number {
    this.#advancePeriod(now);
    return this.#previousCalls;
  }

  reset(): void {
    this.commands.clear();
    this.errors.clear();
    this.errorReplies = 0;
  }

  #countsOf(name: string): CommandCounts {
    let counts = this.commands.get(name);
    if (counts === undefined) {
      counts = { calls: 0, ms: 0, rejected: 0, failed: 0 };
      this.commands.set(name, counts);
    }
    return counts;
  }

  #advancePeriod(now: number): void {
    const period = Math.floor(now / RATE_PERIOD_MS);
    if (period === this.#periodNumber) return;
    this.#previousCalls = period === this.#periodNumber + 1 ? this.#currentCalls : 0;
    this.#currentCalls = 0;
    this.#periodNumber = period;
  }
}
