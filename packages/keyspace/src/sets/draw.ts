/** Chance that is the same on every replica: all of it comes from a seed of 32 bits, which the command has. */
export class Draw {
  readonly #seed: number;
  #drawn = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  /** A number from 0 up to below that one, each as likely as the others. */
  below(end: number): number {
    return ((this.#next() >>> 11) * 2 ** 32 + this.#next()) % end;
  }

  /** So many different ones of these numbers, in order; all, if there are no more. */
  several(count: number, end: number): readonly number[] {
    const chosen = new Set<number>();
    // Floyd's way: each step adds one, and no number is drawn more often than it takes.
    for (let last = Math.max(0, end - count); last < end; last++) {
      const drawn = count >= end ? last : this.below(last + 1);
      chosen.add(chosen.has(drawn) ? last : drawn);
    }
    return [...chosen].sort((a, b) => a - b);
  }

  /** 32 bits: the last mix of MurmurHash3 over a seed that grows. */
  #next(): number {
    let bits = (this.#seed + Math.imul(this.#drawn++, 0x9e37_79b9)) >>> 0;
    bits = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
    bits = Math.imul(bits ^ (bits >>> 13), 0xc2b2_ae35);
    return (bits ^ (bits >>> 16)) >>> 0;
  }
}
