/**
 * The maximum bytes of values in the answer to one log entry. The limit is fixed, and part of the commands' semantics: a short command can
 * request a long value many times, and every replica retains the answer in case the command is retried.
 */
export const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
/** The overhead that is charged for each value. */
const VALUE_BYTES = 16;
/** The total number of collection entries that one log entry may examine, not counting its first call of `mayLook`. */
const MAX_EXAMINED_ENTRIES = 1_000_000;

/** The log entry being applied, or the query being answered, and its remaining budget. */
export class Turn {
  /** The machine version that is active at the command being applied. */
  version = 1;
  #index = 0;
  #bytes = 0;
  /** A lower bound on `#bytes`, the remaining answer budget. Only the first item of the answer may take the budget below this bound. */
  #floor = 0;
  #examineBudget = 0;
  #hasExamined = false;

  /** The index of the entry; for a query, that of the last applied entry. */
  get index(): number {
    return this.#index;
  }

  begin(index: number): void {
    this.#index = index;
    this.#bytes = MAX_ANSWER_BYTES;
    this.#floor = 0;
    this.#examineBudget = MAX_EXAMINED_ENTRIES;
    this.#hasExamined = false;
  }

  /** Runs `work` with a fresh budget, and leaves the entry's budget as it was. */
  apart<Result>(work: () => Result): Result {
    const bytes = this.#bytes;
    const floor = this.#floor;
    const examineBudget = this.#examineBudget;
    const hasExamined = this.#hasExamined;
    this.begin(this.#index);
    try {
      return work();
    } finally {
      this.#bytes = bytes;
      this.#floor = floor;
      this.#examineBudget = examineBudget;
      this.#hasExamined = hasExamined;
    }
  }

  /** Limits the answer to `bytes`, except that its first item may be longer. */
  shortenAnswer(bytes: number): void {
    this.#floor = Math.max(0, MAX_ANSWER_BYTES - bytes);
  }

  /** Reserves room in the answer. Returns false if the values do not fit. */
  mayAnswer(bytes: number, values = 0): boolean {
    const all = bytes + VALUE_BYTES * values;
    if (all > this.#bytes - (this.#bytes === MAX_ANSWER_BYTES ? 0 : this.#floor)) return false;
    this.#bytes -= all;
    return true;
  }

  /**
   * Returns false if examining `entries` more would exceed the budget. The first call always succeeds, because a single command must
   * always be able to run.
   */
  mayLook(entries: number): boolean {
    if (this.#hasExamined && entries > this.#examineBudget) return false;
    if (this.#hasExamined) this.#examineBudget -= entries;
    this.#hasExamined = true;
    return true;
  }
}
