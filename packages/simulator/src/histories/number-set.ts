/** A bit set of the numbers from 0 to `size - 1`. */
export class NumberSet {
  readonly #words: Int32Array;

  constructor(size: number, words: Int32Array = new Int32Array((size + 31) >>> 5)) {
    this.#words = words;
  }

  has(member: number): boolean {
    return ((this.#words[member >>> 5] as number) & (1 << (member & 31))) !== 0;
  }

  add(member: number): void {
    (this.#words[member >>> 5] as number) |= 1 << (member & 31);
  }

  delete(member: number): void {
    (this.#words[member >>> 5] as number) &= ~(1 << (member & 31));
  }

  /** Returns true if this set is a subset of `other`, which must have the same size. */
  isWithin(other: NumberSet): boolean {
    return this.#words.every((word, i) => (word & ~(other.#words[i] as number)) === 0);
  }

  copy(): NumberSet {
    return new NumberSet(0, this.#words.slice());
  }
}
