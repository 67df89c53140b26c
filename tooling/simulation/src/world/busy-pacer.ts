import type { Clock, Pacer } from '@smalti/core';

const SLICES_PER_PAUSE = 8;
const PAUSE_MS = 3;

/**
 * Returns a pacer that pauses background work regularly. Work takes no virtual time, so the real pacer would
 * never pause it.
 */
export function busyPacer(clock: Pick<Clock, 'now'>): Pacer {
  let [slices, resumeAt] = [0, 0];
  return {
    worked: () => {
      if (++slices % SLICES_PER_PAUSE === 0) resumeAt = clock.now() + PAUSE_MS;
    },
    waitMs: () => (resumeAt - clock.now() < 1 ? 0 : resumeAt - clock.now()),
  };
}
