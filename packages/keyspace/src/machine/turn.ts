/**
 * Bytes of values that one entry of the log answers with, at most. A bound of its own, and part of what commands mean: a few
 * bytes can ask for a long value, again and again, and every replica keeps the answer for whoever asks for it once more.
 */
export const MAX_ANSWER_BYTES = 64 * 1024 * 1024;
/** What a value counts for besides its bytes. */
const VALUE_BYTES = 16;
/** Entries that may be looked through after the first time, together. */
const MAX_LOOKS = 1_000_000;

/** The entry of the log that is applied, or the query that is answered, and what it may still cost. */
export class Turn {
  #index = 0;
  #bytes = 0;
  /** A lower bound on `#bytes` that only the first item of the answer may pass. */
  #floor = 0;
  #looks = 0;
  #looked = false;

  /** Of the entry; for a query the last one. */
  get index(): number {
    return this.#index;
  }

  begin(index: number): void {
    this.#index = index;
    this.#bytes = MAX_ANSWER_BYTES;
    this.#floor = 0;
    this.#looks = MAX_LOOKS;
    this.#looked = false;
  }

  /** Limits the answer to `bytes`, except that its first item may be longer. */
  shortenAnswer(bytes: number): void {
    this.#floor = Math.max(0, MAX_ANSWER_BYTES - bytes);
  }

  /** False if the answer may not have so many bytes more. */
  mayAnswer(bytes: number, values = 0): boolean {
    const all = bytes + VALUE_BYTES * values;
    if (all > this.#bytes - (this.#bytes === MAX_ANSWER_BYTES ? 0 : this.#floor)) return false;
    this.#bytes -= all;
    return true;
  }

  /** False if so many entries more may not be looked through. The first time they may: any command by itself does that. */
  mayLook(entries: number): boolean {
    if (this.#looked && entries > this.#looks) return false;
    if (this.#looked) this.#looks -= entries;
    this.#looked = true;
    return true;
  }
}
