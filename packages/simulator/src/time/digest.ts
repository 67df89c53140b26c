/** A running 64-bit hash (two FNV-1a lanes) of a run's events. Identical runs have equal digests. */
export class Digest {
  #hashA = 0x811c9dc5;
  #hashB = 0x01000193;

  /**
   * Adds a string. Pass any further pieces of the string in `end`: hashing the pieces separately is cheaper
   * than concatenating them first.
   */
  add(text: string, ...end: readonly string[]): void {
    this.#mix(text);
    for (const piece of end) this.#mix(piece);
    // Hash a terminator, so that 'ab','c' and 'a','bc' differ.
    this.#hashA = Math.imul(this.#hashA ^ 0xffff, 0x01000193);
    this.#hashB = Math.imul(this.#hashB ^ 0xffff, 0x85ebca6b);
  }

  /** 16 hex digits. */
  toString(): string {
    const lane = (value: number): string => (value >>> 0).toString(16).padStart(8, '0');
    return lane(this.#hashA) + lane(this.#hashB);
  }

  #mix(text: string): void {
    let a = this.#hashA;
    let b = this.#hashB;
    for (let i = 0; i < text.length; i++) {
      const unit = text.charCodeAt(i);
      a = Math.imul(a ^ unit, 0x01000193);
      b = Math.imul(b ^ unit ^ (a >>> 15), 0x85ebca6b);
    }
    this.#hashA = a;
    this.#hashB = b;
  }
}
