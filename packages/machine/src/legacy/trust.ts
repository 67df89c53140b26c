// Leaders up to release 0.7.0 have written rows without their entries, and replicas store whatever a leader
// logs. So the state cannot record that its indexes are wrong, and each replica must find out by itself,
// from the leaders' stamps.

import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import { STAMP_KEY, stampOf } from '../formats/index-stamp.ts';
import type { Writes } from '../store/writes.ts';

/**
 * An immutable verdict on the indexes of one state: they match their rows if the state has the stamp of this
 * term. A checkpoint starts with the term of its last entry.
 */
export class IndexTrust {
  static readonly NONE = new IndexTrust(null);

  readonly #term: number | null;

  constructor(term: number | null) {
    this.#term = term;
  }

  /** Returns the trust after logged writes of this term. */
  after({ keys, ranges }: Writes, term: number): IndexTrust {
    if (term === this.#term) return this;
    // A leader that distrusts the indexes starts their rebuild in the entry of its stamp.
    if (keys.some(([key]) => key === STAMP_KEY)) return new IndexTrust(term);
    if (this.#term === null) return this;
    const isUsers = ([key]: readonly [string, unknown]): boolean => !key.startsWith(HIDDEN_PREFIX);
    return /* mark: unstamped-write */ keys.some(isUsers) || ranges.some(isUsers) ? IndexTrust.NONE : this;
  }

  /** @param stamp the value of the stamp's row in that state. */
  holds(stamp: string | undefined, cluster: string): boolean {
    return this.#term !== null && /* mark: stamp-matches */ stamp === stampOf(cluster, this.#term);
  }
}
