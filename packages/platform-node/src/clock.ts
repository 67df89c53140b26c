import type { Clock, Timer } from '@smalti/core';
import { inModuleScope } from './module-scope.ts';
import { clearTimeout, performance, setTimeout, type Timeout } from './real-timers.ts';

/** The longest delay that a Node.js timer supports. For longer delays the timer is rearmed. */
const MAX_DELAY_MS = 2 ** 31 - 1;

/**
 * The Node.js clock: monotonic time since process start, the machine's wall clock, and timers. A timer never
 * fires early, and its callback runs outside the async context of the request that has set it.
 */
export const nodeClock: Clock = Object.freeze({
  now: () => performance.now(),
  wallNow: () => Date.now(),
  setTimer: (delayMs: number, fire: () => void): Timer => {
    const due = performance.now() + delayMs;
    let handle: Timeout;
    const arm = (): void => {
      const left = Math.max(0, due - performance.now());
      handle = setTimeout(ring, Math.min(Math.ceil(left), MAX_DELAY_MS));
    };
    // Timers use whole milliseconds of the event loop's own clock, so they can fire up to 1 ms early.
    const ring = (): void => {
      if (performance.now() < due) arm();
      else fire();
    };
    inModuleScope(arm);
    return { cancel: () => clearTimeout(handle) };
  },
});
