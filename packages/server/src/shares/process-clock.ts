import type { Clock } from '@smalti/core';
import {
  clearImmediate,
  clearTimeout,
  performance,
  setImmediate,
  setTimeout,
} from '@smalti/platform-node/internal';

/** The real clock of the HTTP server and the client endpoint. */
export const processClock: Pick<Clock, 'now' | 'wallNow' | 'setTimer'> = {
  wallNow: () => Date.now(),
  now: () => performance.now(),
  setTimer(delayMs, fire) {
    if (delayMs === 0) {
      const immediate = setImmediate(fire);
      return { cancel: () => clearImmediate(immediate) };
    }
    const timer = setTimeout(fire, delayMs);
    return { cancel: () => clearTimeout(timer) };
  },
};
