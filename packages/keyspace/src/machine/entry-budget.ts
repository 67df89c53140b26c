/**
 * The maximum bytes of values in the answer to one log entry. The limit is fixed, and part of the commands'
 * semantics: a short command can request a long value many times, and every replica retains the answer in
 * case the command is retried.
 */
export const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
/** The overhead that is charged for each value. */
const VALUE_OVERHEAD_BYTES = 16;
/**
 * The total number of collection entries that one log entry may examine, not counting its first call of
 * `mayLook`.
 */
const MAX_EXAMINED_ENTRIES = 1_000_000;

/** The log entry being applied, or the query being answered, and its remaining budget. */
export class EntryBudget {
  /** The machine version that is active at the command being applied. */
  version = 1;
  /** The activation that is in force at that command, or 0. */
  activation = 0;
  #index = 0;
  #bytesLeft = 0;
  /**
   * A lower bound on `#bytesLeft`, the remaining answer budget. Only the first item of the answer may take
   * the budget below this bound.
   */
  #minBytesLeft = 0;
  #examineBudget = 0;
  #hasExamined = false;

  /** The index of the entry; for a query, that of the last applied entry. */
  get index(): number {
    return this.#index;
  }

  begin(index: number): void {
    this.#index = index;
    this.#bytesLeft = MAX_ANSWER_BYTES;
    this.#minBytesLeft = 0;
    this.#examineBudget = MAX_EXAMINED_ENTRIES;
    this.#hasExamined = false;
  }

  /** Runs `work` with a fresh budget, and leaves the entry's budget as it was. */
  withFreshBudget<Result>(work: () => Result): Result {
    const bytes = this.#bytesLeft;
    const floor = this.#minBytesLeft;
    const examineBudget = this.#examineBudget;
    const hasExamined = this.#hasExamined;
    this.begin(this.#index);
    try {
      return work();
    } finally {
      this.#bytesLeft = bytes;
      this.#minBytesLeft = floor;
      this.#examineBudget = examineBudget;
      this.#hasExamined = hasExamined;
    }
  }

  /** Limits the answer to `bytes`, except that its first item may be longer. */
  shortenAnswer(bytes: number): void {
    this.#minBytesLeft = Math.max(0, MAX_ANSWER_BYTES - bytes);
  }

  /** Reserves space in the answer. Returns false if the values do not fit. */
  mayAnswer(bytes: number, values = 0): boolean {
    const all = bytes + VALUE_OVERHEAD_BYTES * values;
    if (all > this.#bytesLeft - (this.#bytesLeft === MAX_ANSWER_BYTES ? 0 : this.#minBytesLeft)) return false;
    this.#bytesLeft -= all;
    return true;
  }

  /**
   * Returns false if examining `entries` more would exceed the budget. The first call always succeeds,
   * because a single command must always be able to run.
   */
  mayLook(entries: number): boolean {
    if (this.#hasExamined && entries > this.#examineBudget) return false;
    if (this.#hasExamined) this.#examineBudget -= entries;
    this.#hasExamined = true;
    return true;
  }
}
