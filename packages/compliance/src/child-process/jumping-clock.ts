import type { Clock, Timer } from '@smalti/core';
import { nodeClock } from '@smalti/platform-node';

/**
 * A real clock that a test can advance, so that a lease of several minutes expires at once. Its members are
 * properties, because a store may spread or destructure the clock of a node.
 */
export class JumpingClock implements Clock {
  #offsetMs = 0;
  /** Each function sets the real timer of one pending timer again. */
  readonly #rearms = new Set<() => void>();

  readonly now = (): number => nodeClock.now() + this.#offsetMs;

  readonly wallNow = (): number => nodeClock.wallNow() + this.#offsetMs;

  readonly setTimer = (delayMs: number, fire: () => void): Timer => {
    const due = this.now() + delayMs;
    let real: Timer | null = null;
    const cancel = (): void => {
      real?.cancel();
      this.#rearms.delete(arm);
    };
    const arm = (): void => {
      real?.cancel();
      real = nodeClock.setTimer(Math.max(0, due - this.now()), () => {
        cancel();
        fire();
      });
    };
    this.#rearms.add(arm);
    arm();
    return { cancel };
  };

  advance(ms: number): void {
    this.#offsetMs += ms;
    for (const rearm of this.#rearms) rearm();
  }
}
