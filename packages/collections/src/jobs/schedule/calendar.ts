import type { Occurrence } from '@smalti/keyspace/internal/wire';
import { Cron } from 'croner';

const DAY_MS = 86_400_000;
const MAX_CACHED_FORMATS = 1_000;
/** A parsed pattern takes about 80 kB. */
const MAX_CACHED_PATTERNS = 100;

/* Formats and patterns are expensive to create and to keep, so calendars share them. */
const formatCache = new Map<string, Intl.DateTimeFormat>();
const cronCache = new Map<string, Cron>();

function cached<Value>(cache: Map<string, Value>, max: number, key: string, create: () => Value): Value {
  const value = cache.get(key) ?? create();
  if (cache.size === max && !cache.has(key)) cache.clear();
  cache.set(key, value);
  return value;
}

/**
 * Splits an expression with one time of day into a pattern for midnight and that time in milliseconds. The
 * daily schedules of many users then share one pattern. Any other expression is its own pattern.
 */
function splitTimeOfDay(
  expression: string,
  fields: readonly string[],
): readonly [pattern: string, ms: number] {
  const clock = fields.slice(0, -3).reverse();
  const [hour = 24, minute = 0, second = 0] = clock.map((field) =>
    /^\d\d?$/.test(field) ? Number(field) : 60,
  );
  if (hour >= 24 || minute >= 60 || second >= 60) return [expression, 0];
  return [`0 0 0 ${fields.slice(-3).join(' ')}`, ((hour * 60 + minute) * 60 + second) * 1_000];
}

/** The occurrences of a cron expression or an interval. */
export interface Occurrences extends Pick<Calendar, 'next' | 'last'> {
  /**
   * Returns the occurrences for a record. An interval that names no start keeps that of `pending`, or else
   * starts at `now`.
   * @param setBackMs how far the clocks were set back since `pending` was computed.
   */
  continuing(pending: Occurrence | null | undefined, now: number, setBackMs?: number): Occurrences;
  /** Returns an occurrence at `at`, which may stem from another declaration. */
  adopt(at: number): Occurrence;
}

/**
 * Computes the occurrences of a cron expression in a time zone. Croner only matches dates and times, in UTC;
 * the daylight-saving rules are implemented in this class.
 *
 * An expression with fixed hours runs once for each local time: if the clocks skip that time, it runs when
 * they change, and if they repeat that time, it runs only the first time. An expression whose hour starts
 * with `*` runs whenever the clocks show a matching time.
 */
export class Calendar {
  readonly #cron: Cron;
  /** Is added to each match of the pattern. */
  readonly #timeOfDayMs: number;
  readonly #zoneFormat: Intl.DateTimeFormat;
  readonly #hasFixedHours: boolean;
  /** The last call of `next`. Stored schedules with the same expression repeat it. */
  #cachedNext: {
    readonly after: number;
    readonly lastLocal: number;
    readonly next: Occurrence | null;
  } | null = null;

  /** @throws if the expression or the time zone is invalid. */
  constructor(expression: string, timeZone: string) {
    // Croner would read a text with a colon as a single date.
    if (expression.includes(':')) throw new TypeError('a date is not a cron expression');
    const fields = expression.trim().split(/\s+/);
    if (fields.length !== 1 && fields.length !== 5 && fields.length !== 6)
      throw new TypeError(`it has ${fields.length} fields, but must have five, or six with seconds first`);
    const [pattern, timeOfDayMs] = splitTimeOfDay(expression, fields);
    this.#cron = cached(cronCache, MAX_CACHED_PATTERNS, pattern, () => new Cron(pattern, { utcOffset: 0 }));
    this.#timeOfDayMs = timeOfDayMs;
    if (this.#cron.nextRun(new Date(0)) === null) throw new RangeError('no date matches it');
    this.#zoneFormat = cached(
      formatCache,
      MAX_CACHED_FORMATS,
      timeZone,
      () => new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' }),
    );
    const hour = fields.length === 1 ? fields[0] : fields[fields.length === 5 ? 1 : 2];
    this.#hasFixedHours = !/^(\*|\?|@hourly)/i.test(hour ?? '');
  }

  continuing(): Occurrences {
    return this;
  }

  /** The local time is left out, because one of another time zone must not hold this calendar back. */
  adopt(at: number): Occurrence {
    return [at, 0];
  }

  /**
   * Returns the first occurrence after the instant `after`; null if there is none.
   *
   * @param lastLocal the local time of the previous occurrence. An expression with fixed hours continues
   * after that local time, even if the previous occurrence was computed with other time zone rules.
   */
  next(after: number, lastLocal = Number.NEGATIVE_INFINITY): Occurrence | null {
    if (this.#cachedNext?.after !== after || this.#cachedNext.lastLocal !== lastLocal)
      this.#cachedNext = { after, lastLocal, next: this.#findNext(after, lastLocal) };
    return this.#cachedNext.next;
  }

  /** Returns the last occurrence in (`after`, `until`]; null if there is none. */
  last(after: number, until: number): Occurrence | null {
    let found = this.next(after);
    if (found === null || found[0] > until) return null;
    // No occurrence lies in (`high`, `until`], and occurrences are whole seconds apart.
    for (let high = until; high - found[0] >= 1_000;) {
      const middle = Math.floor((found[0] + high) / 2);
      const later = this.next(middle);
      if (later !== null && later[0] <= until) found = later;
      else high = middle;
    }
    return found;
  }

  #findNext(after: number, lastLocal: number): Occurrence | null {
    let [since, offset] = [after, this.#offsetAt(after)];
    let afterLocal = this.#hasFixedHours ? Math.max(this.#latestLocal(after), lastLocal) : after + offset;
    for (;;) {
      const match = this.#cron.nextRun(new Date(afterLocal - this.#timeOfDayMs));
      if (match === null) return null;
      const local = match.getTime() + this.#timeOfDayMs;
      const change = this.#findOffsetChange(since, local - offset, offset);
      if (change === null) {
        // The search may have crossed two changes of the UTC offset. In that case it has found the second
        // pass through a repeated local time.
        const isRepeat = this.#hasFixedHours && this.#latestLocal(local - offset) > local;
        return [local - (isRepeat ? this.#offsetAt(local - offset - DAY_MS) : offset), local];
      }
      [since, offset] = [change, this.#offsetAt(change)];
      if (!this.#hasFixedHours) afterLocal = change + offset - 1;
      else if (local < change + offset) return [change, local];
    }
  }

  /**
   * Returns the latest local time that the clocks have shown up to `time`. While the clocks repeat an hour,
   * the result is the end of the first pass through that hour.
   */
  #latestLocal(time: number): number {
    const earlier = this.#offsetAt(time - DAY_MS);
    const change = this.#findOffsetChange(time - DAY_MS, time, earlier) ?? Number.NEGATIVE_INFINITY;
    return Math.max(time + this.#offsetAt(time), change - 1 + earlier);
  }

  /**
   * Returns an instant in (`from`, `to`] at which the zone's offset changes from `offset`; null if the offset
   * is still `offset` both at `to` and one day after `from`.
   */
  #findOffsetChange(from: number, to: number, offset: number): number | null {
    let high = [Math.min(to, from + DAY_MS), to].find((time) => this.#offsetAt(time) !== offset);
    if (high === undefined) return null;
    for (let low = from; high - low > 1;) {
      const middle: number = Math.floor((low + high) / 2);
      if (this.#offsetAt(middle) === offset) low = middle;
      else high = middle;
    }
    return high;
  }

  #offsetAt(time: number): number {
    const [, sign, hours = 0, minutes = 0] =
      /GMT([+−-])(\d+):(\d+)/.exec(this.#zoneFormat.format(time)) ?? [];
    return (sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  }
}
