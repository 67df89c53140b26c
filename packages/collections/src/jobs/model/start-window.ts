import { badOption } from '../../calls/option-checks.ts';
import { warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';

/** The parsed options of a put that decide when its jobs may start. Dates are calendar time. */
interface StartWindow {
  readonly delayMs: number;
  readonly runAt: number | null;
  readonly startWithin: number | null;
  readonly startBy: number | null;
}

/**
 * Checks that a job is due before its deadline. A `startBy` that has passed only causes a warning, because
 * its producer may just be late, and the dead-letter queue is then the right place for the job.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function checkStartWindow(at: StoredKey, { delayMs, runAt, startWithin, startBy }: StartWindow): void {
  if (startWithin === null && startBy === null) return;
  const { client, where } = at;
  const time = client.time();
  const now = time === null ? client.clock.wallNow() : time - (client.leadMs?.() ?? 0);
  const waitMs = runAt === null ? delayMs : Math.ceil(runAt - now);
  if (startWithin !== null && startWithin <= waitMs) {
    const wait = runAt === null ? `the delay of ${waitMs} ms` : `the ${waitMs} ms until runAt`;
    throw badOption(where, 'startWithinMs', startWithin, `more than ${wait}, because it counts from the put`);
  }
  if (startBy === null) return;
  const date = new Date(startBy).toJSON();
  if (runAt !== null && startBy <= runAt) throw badOption(where, 'startBy', date, 'later than runAt');
  if (startBy <= now)
    warnOnce(at, 'startBy', () => `a job will die without running, because startBy (${date}) has passed`);
  else if (startBy <= now + delayMs)
    throw badOption(where, 'startBy', date, `later than the end of the delay of ${delayMs} ms`);
}
