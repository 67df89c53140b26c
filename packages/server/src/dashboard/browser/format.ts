/** Formats numbers for display. */

export function count(number: number): string {
  return Math.round(number).toLocaleString('en');
}

/** Formats a duration in a suitable unit. */
export function duration(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  if (ms < 9_950) return `${(ms / 1_000).toFixed(1)} s`;
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3_600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86_400) return `${Math.floor(seconds / 3_600)} h`;
  return count(seconds / 86_400) + (seconds < 172_800 ? ' day' : ' days');
}

/** Formats a latency in milliseconds, with decimals if it is below 10. */
export function milliseconds(ms: number): string {
  return ms < 10 ? ms.toFixed(ms < 1 ? 2 : 1) : count(ms);
}

/** Formats a list of names: `a`, `a and b`, `a, b and c`. */
export function list(names: readonly string[]): string {
  return new Intl.ListFormat('en-GB').format(names);
}

/** Formats a count with its noun: `1 job`, `2 jobs`. */
export function pluralize(number: number, noun: string): string {
  return `${count(number)} ${noun}${number === 1 ? '' : 's'}`;
}

/**
 * Formats the amount that a sync strategy has fetched. A strategy with checkpoints reports one sum of their
 * chunks and the later entries.
 */
export function formatSyncAmount(number: number, strategy: string): string {
  const [chunks, entries] = number === 1 ? ['chunk', 'log entry'] : ['chunks', 'log entries'];
  return `${count(number)} ${strategy === 'log-replay' ? entries : `${chunks} or ${entries}`}`;
}

/** Formats a rate, with one decimal if it is below 10. Null stands for a rate that is not known yet. */
export function perSecond(rate: number | null): string {
  if (rate === null) return '…';
  return rate > 0 && rate < 10 ? rate.toFixed(1) : count(rate);
}

/** Formats a time relative to `now`: `in 5 min`, `5 min ago`. */
export function relativeTime(time: number, now: number): string {
  return time > now ? `in ${duration(time - now)}` : `${duration(now - time)} ago`;
}

/** Formats a time in the browser's time zone. */
export function dateTime(time: number): string {
  return new Date(time).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' });
}

/** Formats a setting in the largest unit that divides it, because a rounded limit would be a wrong one. */
export function exactDuration(ms: number): string {
  if (ms % 86_400_000 === 0) return pluralize(ms / 86_400_000, 'day');
  const units = [
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1_000],
  ] as const;
  const [unit, size] = units.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${count(ms / size)} ${unit}`;
}
