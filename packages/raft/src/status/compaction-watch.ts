const CHECK_INTERVAL_MS = 5_000;
/**
 * The report is due after this many checks in a row, which take five minutes. The pause of a process counts
 * as one check.
 */
const MAX_OVERDUE_CHECKS = 60;
/**
 * Compaction is overdue once the log has grown by this many checkpoints, or by the bytes that should have
 * caused them.
 */
const MAX_MISSED_CHECKPOINTS = 3;

/** The dependencies of {@link CompactionWatch}. */
export interface CompactionWatchDeps {
  readonly rules: { readonly everyBytes: number };
  readonly pruner: {
    readonly prunedThrough: number;
    readonly missedCount: number;
    readonly hasFailed: boolean;
    readonly isBusy: boolean;
  };
  /**
   * Returns the index and the size of the newest agreed checkpoint, and the size of the applied log after it.
   */
  newest(): { readonly index: number; readonly bytes: number; readonly logBytes: number };
  /**
   * Returns what the sync strategies have last answered, or null if this node is set up to keep its whole
   * log.
   */
  describeSyncLimit(): string | null;
  warn(text: string): void;
}

/**
 * Warns, and reports trouble in the status, if the log keeps growing without being compacted. Compaction is
 * overdue once the log has grown by three checkpoints, and the report follows five minutes later. The report
 * depends only on that growth; the likely cause is looked up just for the message.
 */
export class CompactionWatch {
  readonly #deps: CompactionWatchDeps;
  #trouble: string | null = null;
  #prunedThrough = 0;
  #overdueChecks = 0;
  #nextCheckAt = 0;

  constructor(deps: CompactionWatchDeps) {
    this.#deps = deps;
  }

  get trouble(): string | null {
    return this.#trouble;
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number): number {
    if (now >= this.#nextCheckAt) {
      this.#nextCheckAt = now + CHECK_INTERVAL_MS;
      this.#check();
    }
    return this.#overdueChecks === 0 ? Number.POSITIVE_INFINITY : this.#nextCheckAt - now;
  }

  #check(): void {
    const { prunedThrough } = this.#deps.pruner;
    const cause = this.#findOverdueCause();
    if (prunedThrough !== this.#prunedThrough) this.#overdueChecks = 0;
    this.#prunedThrough = prunedThrough;
    this.#overdueChecks = cause === null ? 0 : this.#overdueChecks + 1;
    this.#trouble = this.#overdueChecks < MAX_OVERDUE_CHECKS ? null : `its log is not compacted: ${cause}`;
    if (this.#overdueChecks === MAX_OVERDUE_CHECKS)
      this.#deps.warn(`this node's log is not compacted: ${cause}`);
  }

  /** Returns null unless compaction is overdue. */
  #findOverdueCause(): string | null {
    const { pruner, rules } = this.#deps;
    const syncLimit = this.#deps.describeSyncLimit();
    if (syncLimit === null) return null;
    if (pruner.missedCount >= MAX_MISSED_CHECKPOINTS)
      return pruner.isBusy || pruner.hasFailed
        ? 'the log store does not complete the compaction. Check that store and its disk'
        : syncLimit;
    const { index, bytes, logBytes } = this.#deps.newest();
    if (logBytes < MAX_MISSED_CHECKPOINTS * Math.max(rules.everyBytes, bytes)) return null;
    return `it has no new agreed checkpoint after entry ${index}. Check checkpoints in the status, and earlier warnings`;
  }
}
