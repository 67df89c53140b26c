import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import { OVERLAPS } from '@smalti/keyspace/internal/wire';
import { millisecondsOf } from '../../calls/durations.ts';
import { badOption, toDuration, toNumber, wholeNumber } from '../../calls/option-checks.ts';
import { toStored } from '../../calls/stored-text.ts';
import { parseStoredJson } from '../model/job-info.ts';
import { refuseAmbiguousTiming } from './ambiguous-timing.ts';
import { Calendar, type Occurrences } from './calendar.ts';
import { formatInterval, IntervalCalendar, parseInterval } from './interval.ts';
import type { Interval, Spec, TimingOptions } from './schedule-types.ts';

const DEFAULT_GRACE_MS = 60_000;
const MIN_GRACE_MS = 1_000;
/** Each timing may keep a parsed pattern of its own alive. */
const MAX_CACHED_TIMINGS = 250;

export const TIMING_OPTIONS: OptionNames<TimingOptions> = {
  timeZone: true,
  graceMs: true,
  missed: true,
  overlap: true,
};

/** A checked declaration. */
export interface Timing {
  readonly spec: Spec;
  /** The stored form. Processes whose texts are equal share one declaration. */
  readonly text: string;
  /** An occurrence that is later than this gets no job; null if no occurrence is skipped for that. */
  readonly skipAfterMs: number | null;
  readonly calendar: Occurrences;
  readonly isInterval: boolean;
}

/** The timings by their texts, because many stored schedules share one. */
const timingCache = new Map<string, Timing>();

/**
 * Checks a new declaration. It is stricter than {@link parseTiming}, so code that all replicas run must not
 * call it.
 *
 * @param where names the schedule in errors.
 * @throws SmaltiError `BAD_OPTION`
 */
export function resolveTiming(where: string, given: string | Interval, options: TimingOptions): Timing {
  toDuration(where, 'graceMs', options.graceMs ?? DEFAULT_GRACE_MS);
  const timing = buildTiming(where, given, options);
  if (!timing.isInterval) refuseAmbiguousTiming(where, timing.spec);
  return timing;
}

function buildTiming(where: string, given: string | Interval, options: TimingOptions): Timing {
  const { timeZone = 'UTC', missed = 'once', overlap = 'queue' } = options;
  const interval = parseInterval(where, given);
  if (interval !== null && timeZone !== 'UTC')
    throw badOption(
      where,
      'timeZone',
      timeZone,
      'omitted for an interval; for local times, use a cron expression',
    );
  const expression = interval === null ? (given as string) : formatInterval(interval);
  if (missed !== 'once' && missed !== 'skip') throw badOption(where, 'missed', missed, "'once' or 'skip'");
  if (!OVERLAPS.includes(overlap)) throw badOption(where, 'overlap', overlap, "'queue', 'skip' or 'latest'");
  const givenGraceMs = toNumber(where, 'graceMs', millisecondsOf(options.graceMs ?? DEFAULT_GRACE_MS));
  const graceMs = wholeNumber(where, 'graceMs', Math.ceil(givenGraceMs), MIN_GRACE_MS);
  const spec = { expression, timeZone, missed, graceMs, overlap };
  // The text is compared with the stored one, which has no `overlap` if that is the default.
  const text = toStored(
    JSON.stringify({ ...spec, overlap: overlap === 'queue' ? undefined : overlap }),
    'the schedule',
  );
  const timing = timingCache.get(text) ?? {
    spec,
    text,
    skipAfterMs: missed === 'skip' ? graceMs : null,
    calendar: interval === null ? createCalendar(where, spec) : new IntervalCalendar(interval),
    isInterval: interval !== null,
  };
  if (timingCache.size === MAX_CACHED_TIMINGS) timingCache.clear();
  timingCache.set(text, timing);
  return timing;
}

/**
 * Reads a stored text, which any client may have written.
 * @throws SmaltiError `BAD_OPTION`
 */
export function parseTiming(where: string, text: string): Timing {
  const known = timingCache.get(text);
  if (known !== undefined) return known;
  const spec = { ...(parseStoredJson(text) as Spec) };
  return buildTiming(where, spec.expression, spec);
}

function createCalendar(where: string, { expression, timeZone }: Spec): Calendar {
  try {
    return new Calendar(expression, timeZone);
  } catch (cause) {
    const { message } = cause as Error;
    const what = /time zone/i.test(message) ? `time zone "${timeZone}"` : `expression "${expression}"`;
    const advice = message.includes('steps cannot be greater')
      ? "; a step cannot exceed its field, so write an interval, such as '@every 90m' or { everyMs }"
      : '';
    const text = `${where}: invalid ${what}: ${message}${advice}`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied', cause });
  }
}
