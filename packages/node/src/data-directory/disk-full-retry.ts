import { type Clock, type Logger, SmaltiError } from '@smalti/core';
import { pause } from './pause.ts';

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
      await pause(RETRY_DELAY_MS, clock, signal);
      const text = `startup was aborted while waiting for free disk space: ${error.message}`;
      if (signal?.aborted) throw new SmaltiError('ABORTED', text);
    }
  }
}
