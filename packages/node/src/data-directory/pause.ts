import { type Clock, onAbort } from '@smalti/core';

/**
 * Resolves after the delay, or when the signal aborts. The timer keeps a process alive that has nothing else
 * open.
 */
export function pause(
  delayMs: number,
  clock: Pick<Clock, 'setTimer'>,
  signal: AbortSignal | undefined,
): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      unsubscribe();
      resolve();
    };
    const timer = clock.setTimer(delayMs, end);
    const unsubscribe = onAbort([signal], end);
  });
}
