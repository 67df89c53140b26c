import type { SimRandom } from '@smalti/simulator';
import { isReorderable } from './observed-transport.ts';

/** Schedules a callback in a node's process. */
export type Later = (node: string, delayMs: number, run: () => void) => void;

/** Duplicates and reorders Raft messages. A bond (peer connection) guarantees order, but consensus must not depend on that. */
export class Disorder {
  /** The fractions of messages that are duplicated and delayed. */
  duplicates = 0;
  late = 0;
  readonly counts = { duplicated: 0, reordered: 0 };
  readonly #random: SimRandom;
  readonly #later: Later;

  constructor(random: SimRandom, later: Later) {
    this.#random = random;
    this.#later = later;
  }

  get active(): boolean {
    return this.duplicates > 0 || this.late > 0;
  }

  arrived(node: string, bytes: Uint8Array, deliver: (bytes: Uint8Array) => void): void {
    if (!isReorderable(bytes)) {
      deliver(bytes);
      return;
    }
    if (this.#random.chance(this.late)) {
      this.counts.reordered += 1;
      this.#later(node, this.#random.between(1, 50), () => deliver(bytes));
      return;
    }
    const copy = bytes.slice();
    deliver(bytes);
    if (!this.#random.chance(this.duplicates)) return;
    this.counts.duplicated += 1;
    this.#later(node, this.#random.between(0, 200), () => deliver(copy));
  }
}
