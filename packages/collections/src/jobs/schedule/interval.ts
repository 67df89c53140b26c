import type { Occurrence } from '@smalti/keyspace/internal/wire';
import { dateOfTemporal, millisecondsOf, type Time } from '../../calls/durations.ts';
import { badOption, readOptions, toDuration, wholeNumber } from '../../calls/option-checks.ts';
import { parseRunAt } from '../model/put.ts';
import type { Occurrences } from './calendar.ts';
import type { Interval } from './schedule-types.ts';

const UNIT_MS: Readonly<Record<string, number>> = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 };
const MIN_EVERY_MS = 1_000;
const MAX_EVERY_MS = 3_650 * 86_400_000;
/** The process that has chosen a default start may have estimated group time this much ahead of another. */
export const MAX_START_SKEW_MS = 500;

/** A checked interval. */
export interface IntervalSpec {
  readonly everyMs: number;
  readonly startAt: number | null;
}

/**
 * Reads an interval from its object or its text. Returns null for a cron expression.
 * @throws SmaltiError `BAD_OPTION`
 */
export function parseInterval(where: string, given: string | Interval): IntervalSpec | null {
  if (typeof given === 'string') {
    if (!/^\s*@every/i.test(given)) return null;
    const [, count, unit = '', startAt] = /^@every (\d+)(ms|[smhd])(?: from (.+))?$/.exec(given.trim()) ?? [];
    if (count === undefined)
      throw badOption(where, 'the interval', given, "{ everyMs, startAt }, or a text such as '@every 90m'");
    const everyMs = Number(count) * Number(UNIT_MS[unit]);
    if (everyMs < MIN_EVERY_MS || everyMs > MAX_EVERY_MS)
      throw badOption(where, 'the interval', given, 'at least 1 second and at most 3,650 days');
    return {
      everyMs,
      startAt: startAt === undefined ? null : parseStart(where, startAt, "the time after 'from'"),
    };
  }
  if (typeof given !== 'object' || given === null)
    throw badOption(where, 'the expression', given, "a string, such as '0 3 * * *', or { everyMs, startAt }");
  const read = readOptions(`${where}: the interval`, given, { everyMs: true, startAt: true });
  // This comes first, because the advice for a timestamp names durations that no interval may have.
  const givenMs = millisecondsOf(read.everyMs);
  if (['number', 'string'].includes(typeof givenMs) && Number(givenMs) > MAX_EVERY_MS)
    throw badOption(where, 'everyMs', read.everyMs, 'at most 3,650 days');
  const everyMs = wholeNumber(
    where,
    'everyMs',
    Math.ceil(toDuration(where, 'everyMs', read.everyMs)),
    MIN_EVERY_MS,
  );
  return { everyMs, startAt: read.startAt === undefined ? null : parseStart(where, read.startAt, 'startAt') };
}

/** Unlike `runAt`, a start may well be in 1970, to align the occurrences. */
function parseStart(where: string, given: Time, option: string): number {
  const startAt = given === 0 ? 0 : parseRunAt(where, given, option);
  const date = new Date(dateOfTemporal(given) as Date | number | string);
  if (date.getTime() < 0) throw badOption(where, option, date.toJSON(), 'in 1970 or later');
  return startAt;
}

/** Returns the stored form. It takes the place of a cron expression, so that every release can show it. */
export function formatInterval({ everyMs, startAt }: IntervalSpec): string {
  const [unit, ms] = Object.entries(UNIT_MS).find(([, each]) => everyMs % each === 0) as [string, number];
  return `@every ${everyMs / ms}${unit}${startAt === null ? '' : ` from ${new Date(startAt).toISOString()}`}`;
}

/**
 * Computes the occurrences of an interval. Each occurrence carries the start, so the group keeps a start that
 * no declaration names.
 */
export class IntervalCalendar implements Occurrences {
  readonly #spec: IntervalSpec;
  readonly #start: number;
  readonly #earliest: number;

  constructor(spec: IntervalSpec, defaultStart = 0, earliest = 0) {
    this.#spec = spec;
    this.#start = spec.startAt ?? defaultStart;
    this.#earliest = spec.startAt ?? earliest;
  }

  continuing(pending: Occurrence | null | undefined, now: number, setBackMs = 0): Occurrences {
    const { everyMs } = this.#spec;
    const after = (start: number) => new IntervalCalendar(this.#spec, start, start + everyMs);
    const hasStart = pending != null && pending[1] < 0;
    if (!(/* mark: interval-keeps-start */ hasStart)) return after(now);
    const [at, start] = [pending[0], -1 - pending[1]];
    // Only a start that a declaration has named is an occurrence. A default start is never pending, and never
    // ahead of the clocks that chose it. The two look alike beside an overdue run, so a named start that
    // wrong clocks have passed then counts as begun.
    if (at === start || (at < start && now + setBackMs < start))
      return new IntervalCalendar(this.#spec, start, start);
    // The interval has begun, so a start in the future means that the clocks were set back. That must not
    // stall the schedule.
    const intervalsAhead = start - now > MAX_START_SKEW_MS ? Math.ceil((start - now) / everyMs) : 0;
    return after(Math.max(0, start - intervalsAhead * everyMs));
  }

  adopt(at: number): Occurrence {
    return [at, -1 - this.#start];
  }

  next(after: number): Occurrence {
    const { everyMs } = this.#spec;
    return this.adopt(
      Math.max(/* mark: interval-rounds-down */ this.#roundDown(after) + everyMs, this.#earliest),
    );
  }

  last(after: number, until: number): Occurrence | null {
    return this.next(after)[0] > until ? null : this.adopt(this.#roundDown(until));
  }

  #roundDown(time: number): number {
    const { everyMs } = this.#spec;
    return this.#start + Math.floor((time - this.#start) / everyMs) * everyMs;
  }
}
