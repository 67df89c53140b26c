import { setImmediate as nextTurn, setTimeout as pause } from 'node:timers/promises';

/** The default timeout for operations on real processes, in milliseconds. */
export const WAIT_TIMEOUT_MS = 20_000;
const POLL_INTERVAL_MS = 25;

/**
 * Polls until the result is not false, null or undefined, and returns it. An error from the probe counts as
 * "not yet", and is reported on timeout.
 * @param everyMs the pause between probes. With 0, the probe runs in every turn of the event loop.
 */
export async function until<T>(
  what: string,
  probe: () => Promise<T | false | null | undefined> | T | false | null | undefined,
  timeoutMs = WAIT_TIMEOUT_MS,
  everyMs = POLL_INTERVAL_MS,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let last: unknown = 'nothing was seen';
  for (;;) {
    try {
      const found = await probe();
      if (found !== false && found !== null && found !== undefined) return found;
    } catch (error) {
      last = error;
    }
    if (performance.now() > deadline) {
      const seen = last instanceof Error ? last.message : String(last);
      throw new Error(`not within ${timeoutMs} ms: ${what} (${seen})`, { cause: last });
    }
    await (everyMs === 0 ? nextTurn() : pause(everyMs));
  }
}
