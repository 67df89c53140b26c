// This file checks the delays that handlers and actions give to tasks.
import { type Duration, isTimestamp, millisecondsOf } from '@smalti/collections/internal';

/**
 * Returns the group time at which a delay ends. A negative delay counts as 0.
 * @param call names the call in messages, such as `schedule mail`.
 * @throws TypeError if the delay is not a number.
 * @throws RangeError if the delay is a timestamp, or its end cannot be stored.
 */
export function endOfDelay(call: string, time: number, delay: Duration): number {
  const delayMs = millisecondsOf(delay);
  if (typeof delayMs !== 'number')
    throw new TypeError(
      `cannot ${call} with the delay ${String(delayMs)}, whose type is ${typeof delayMs}: pass a number of milliseconds, such as 5_000 for five seconds, or a Temporal.Duration without months and years`,
    );
  const end = Math.ceil(time) + Math.ceil(Math.max(0, delayMs));
  if (!Number.isSafeInteger(end))
    throw new RangeError(
      `cannot ${call} with the delay ${delayMs}: pass a number of milliseconds that keeps the due time below 2 ** 53`,
    );
  if (typeof delay === 'number' && isTimestamp(delay))
    throw new RangeError(
      `cannot ${call} with the delay ${delayMs} ms, which is the timestamp of ${new Date(delayMs).toISOString()}: subtract the current time. For a delay of over 30 years, schedule a command that schedules the rest`,
    );
  return end;
}
