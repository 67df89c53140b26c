import type { RestoreTarget } from '@smalti/backup';
import { parseIsoTime } from '@smalti/core-internal';
import { UsageError } from '@smalti/node/internal';

const TIME_PATTERN = /^(\d{4}-\d\d-\d\d)(?:T|\s+)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)?\s*(.*)$/i;
/**
 * `Z`, `UTC`, an offset as ISO 8601 and PostgreSQL write it, or an offset with a name after it as Go writes
 * it.
 */
const ZONE_PATTERN = /^(?:Z|UTC|GMT|(?:UTC|GMT)?([+-])(\d\d?)(?::?([0-5]\d))?(?:\s+[A-Z]{3,5})?)$/i;
const TIME_EXAMPLES = "such as '2026-12-27 10:14:59Z' or '2026-12-27 11:14:59+01:00'";
const MAX_OFFSET_HOURS = 14;
/**
 * Seconds since 1970 with ten digits, which lie between 2001 and 2286. A fraction may follow, or up to nine
 * more digits without a point.
 */
const UNIX_TIME_PATTERN = /^@?([1-9]\d{9})(?:\.(\d+)|((?:\d{3}){0,3}))$/;

/**
 * Parses a Unix time in seconds, milliseconds, microseconds or nanoseconds. Returns milliseconds, or null if
 * the text is none.
 */
export function parseUnixTime(text: string): number | null {
  const [, seconds, fraction, digits = ''] = UNIX_TIME_PATTERN.exec(text) ?? [];
  return seconds === undefined ? null : Number(seconds + (fraction ?? digits).padEnd(3, '0').slice(0, 3));
}

/**
 * Parses the value of `--to`: a log index, a time with its zone, or a Unix time. Whole seconds are returned
 * as an index, because only the archive shows whether the log is that long.
 * @throws UsageError.
 */
export function parseRestoreTarget(given: string): RestoreTarget {
  const text = given.trim().replace(/^(['"])(.*)\1$/, '$2');
  const unixTime = /^\d{10}$/.test(text) ? null : parseUnixTime(text);
  if (unixTime !== null) return { time: unixTime };
  if (/^[1-9]\d{0,14}$/.test(text)) return { index: Number(text) };
  const [, date, hour = '', minute, second = '00', fraction = '0', zone = ''] = TIME_PATTERN.exec(text) ?? [];
  if (date === undefined)
    throw new UsageError(
      '--to',
      given,
      `is neither a log index nor a date with a time, ${TIME_EXAMPLES} with the quotes`,
    );
  const time = parseIsoTime(`${date}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction}Z`);
  if (time === null) throw new UsageError('--to', given, 'is not a date and time that exists');
  const [isZone, sign, hours = '0', minutes = '0'] = ZONE_PATTERN.exec(zone) ?? [];
  if (isZone === undefined || Number(hours) > MAX_OFFSET_HOURS)
    throw new UsageError('--to', given, `needs a time zone as Z or as an offset, ${TIME_EXAMPLES}`);
  return { time: time - (sign === '-' ? -1 : 1) * (60 * Number(hours) + Number(minutes)) * 60_000 };
}
