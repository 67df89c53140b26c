/**
 * A deterministic random number generator. Its 32-bit seed comes from the command, so every replica generates
 * the same numbers.
 */
export class CommandRandom {
  readonly #seed: number;
  #counter = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** Returns a uniformly distributed integer from 0 to `end - 1`. */
  below(end: number): number {
    return ((this.#next() >>> 11) * 2 ** 32 + this.#next()) % end;
  }

  /**
   * Returns `count` distinct integers below `end` in ascending order, or all of them if `count` is at least
   * `end`.
   */
  distinctBelow(count: number, end: number): readonly number[] {
    const chosen = new Set<number>();
    // Floyd's sampling algorithm: each step adds one number, with no retries.
    for (let last = Math.max(0, end - count); last < end; last++) {
      const drawn = count >= end ? last : this.below(last + 1);
      chosen.add(chosen.has(drawn) ? last : drawn);
    }
    return [...chosen].sort((a, b) => a - b);
  }

  /** Returns 32 random bits: the MurmurHash3 finalizer applied to the seed plus a counter. */
  #next(): number {
    let bits = (this.#seed + Math.imul(this.#counter++, 0x9e37_79b9)) >>> 0;
    bits = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
    return (bits ^ (bits >>> 16)) >>> 0;
  }
}
