import { type Clock, type Logger, SmaltiError } from '@smalti/core';

/** How often a full disk is asked again, in milliseconds. */
const AGAIN_MS = 1_000;

/** Does what needs room on the disk, when there is some. */
export type InRoom = <T>(work: () => Promise<T>) => Promise<T>;

/**
 * Does what needs room on the disk, again and again until there is some. Of use for what leaves nothing behind when it fails.
 *
 * @throws what `work` does, but for `STORAGE_FULL`; `ABORTED` by the signal, while it waits.
 */
export async function whenRoom<T>(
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
        logger.warn(`the start waits for room on the disk: ${error.message}`, { code: error.code });
      await pause(clock, signal);
      if (signal?.aborted === true)
        throw new SmaltiError('ABORTED', `the start was given up while it waited for room: ${error.message}`);
    }
  }
}

/** Ends early by the signal. */
function pause(clock: Pick<Clock, 'setTimer'>, signal: AbortSignal | undefined): Promise<void> {
  return new Promise((resolve) => {
    const end = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', end);
      resolve();
    };
    const timer = clock.setTimer(AGAIN_MS, end);
    signal?.addEventListener('abort', end);
    if (signal?.aborted === true) end();
  });
}
