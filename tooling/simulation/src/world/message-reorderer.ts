import type { SimRandom } from '@smalti/simulator';
import { isReorderable } from './observed-transport.ts';

/** Schedules a callback in a node's process. */
export type Schedule = (node: string, delayMs: number, run: () => void) => void;

/**
 * Duplicates and reorders Raft messages. A bond (peer connection) guarantees order, but consensus must not
 * depend on that.
 */
export class MessageReorderer {
  /** The fractions of messages that are duplicated and delayed. */
  duplicateShare = 0;
  delayShare = 0;
  readonly counts = { duplicated: 0, reordered: 0 };
  readonly #random: SimRandom;
  readonly #schedule: Schedule;

  constructor(random: SimRandom, later: Schedule) {
    this.#random = random;
    this.#schedule = later;
  }

  get active(): boolean {
    return this.duplicateShare > 0 || this.delayShare > 0;
  }

  arrived(node: string, bytes: Uint8Array, deliver: (bytes: Uint8Array) => void): void {
    if (!isReorderable(bytes)) {
      deliver(bytes);
      return;
    }
    if (this.#random.chance(this.delayShare)) {
      this.counts.reordered += 1;
      this.#schedule(node, this.#random.between(1, 50), () => deliver(bytes));
      return;
    }
    const copy = bytes.slice();
    deliver(bytes);
    if (!this.#random.chance(this.duplicateShare)) return;
    this.counts.duplicated += 1;
    this.#schedule(node, this.#random.between(0, 200), () => deliver(copy));
  }
}
