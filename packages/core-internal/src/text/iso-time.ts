const ISO_TIME = /^((?:\d{4}|[+-]\d{6})-\d\d-(\d\d))[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)$/;

/**
 * Parses an ISO 8601 date with a time and a zone, and returns the whole milliseconds since 1970. Returns null
 * for any other text, and for a date or a time that does not exist.
 */
export function parseIsoTime(text: string): number | null {
  const [, date, day, time, zone] = ISO_TIME.exec(text.toUpperCase()) ?? [];
  // `Date.parse` drops the leading zeros of a fraction with more than nine digits, so the time is cut first.
  const ms = Date.parse(`${date}T${time?.slice(0, 'hh:mm:ss.sss'.length)}${zone}`);
  // `Date.parse` turns 30 February into a day in March.
  return new Date(`${date}T00:00Z`).getUTCDate() === Number(day) && !Number.isNaN(ms) ? ms : null;
}
