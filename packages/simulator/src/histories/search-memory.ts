import type { NumberSet } from './number-set.ts';

/**
 * Memoizes the configurations that a search has visited. A configuration consists of the remaining completed
 * operations, the state, and the set of open operations used. With all else equal, using a superset of open
 * operations allows nothing new, so only minimal sets are kept.
 */
export class SearchMemory {
  readonly #seen = new Map<string, NumberSet[]>();

  /**
   * Records a configuration, unless the same or a better one has been seen.
   *
   * @param left the unplaced completed operations that may come next, which also determine the set of placed
   * operations
   * @param used the open operations used so far; the set is copied
   * @returns whether the configuration is new, and how many others it was compared with
   */
  add(left: readonly number[], state: string, used: NumberSet): { isNew: boolean; compared: number } {
    // Encode the count and then each number as two 15-bit characters, so that different configurations have
    // different keys.
    const numbers = left.flatMap((number) => [number & 0x7fff, number >>> 15]);
    const key = String.fromCharCode(left.length & 0x7fff, left.length >>> 15, ...numbers) + state;
    const seen = this.#seen.get(key);
    if (seen === undefined) {
      this.#seen.set(key, [used.copy()]);
      return { isNew: true, compared: 0 };
    }
    const better = seen.findIndex((other) => other.isWithin(used));
    if (better >= 0) return { isNew: false, compared: better + 1 };
    const compared = seen.length;
    const kept = seen.filter((other) => !used.isWithin(other));
    kept.push(used.copy());
    this.#seen.set(key, kept);
    return { isNew: true, compared };
  }
}
