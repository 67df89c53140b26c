import { type Clock, type Logger, onAbort, SmaltiError } from '@smalti/core';

/** How often work is retried on a full disk. */
const RETRY_DELAY_MS = 1_000;

/** Runs work that needs disk space, waiting until there is some. */
export type RetryWhileFull = <T>(work: () => Promise<T>) => Promise<T>;

/**
 * Runs `work`, and retries it while the disk is full. `work` must leave nothing behind when it fails.
 * @throws any error of `work` other than `STORAGE_FULL`, and `ABORTED` if the signal aborts during a wait.
 */
export async function retryWhileFull<T>(
  work: () => Promise<T>,
  { clock, logger }: { readonly clock: Pick<Clock, 'setTimer'>; readonly logger: Logger },
  signal?: AbortSignal,
): Promise<T> {
  for (let tries = 0; ; tries++) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_FULL') throw error;
      if (tries === 0)
        logger.warn(`startup is waiting for free disk space: ${error.message}`, { code: error.code });
      await waitForRetry(clock, signal);
      const text = `startup was aborted while waiting for free disk space: ${error.message}`;
      if (signal?.aborted) throw new SmaltiError('ABORTED', text);
    }
  }
}

/** Waits for the next retry, or until the signal aborts. */
function waitForRetry(clock: Pick<Clock, 'setTimer'>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(RETRY_DELAY_MS, () => {
      unsubscribe();
      resolve();
    });
    const unsubscribe = onAbort([signal], () => {
      timer.cancel();
      resolve();
    });
  });
}
