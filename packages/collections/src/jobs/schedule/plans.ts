import {
  alreadyRunUntil,
  type Correction,
  corrected,
  correctionOf,
  MAX_COUNTED_OCCURRENCES,
  type Occurrence,
  type OccurrenceRange,
  type Overlap,
  type ScheduleRecord,
  type StoredScheduleRecord,
} from '@smalti/keyspace/internal/wire';
import type { Occurrences } from './calendar.ts';
import { MAX_START_SKEW_MS } from './interval.ts';
import { parseTiming, type Timing } from './timing.ts';

/*
 * The occurrences that a process or the leader proposes to the group. Times are calendar time, unless a
 * comment says otherwise.
 */

export interface FiringPlan {
  readonly at: number;
  /** The missed occurrences after `at`, which get no job of their own. */
  readonly missed: OccurrenceRange | null;
  readonly next: Occurrence | null;
}

/**
 * Plans the firing of a record's pending occurrence. Each occurrence within the grace period gets its own
 * job. Older ones are missed, and the pending one represents all of them.
 */
export function planFiring(
  timing: Timing,
  record: ScheduleRecord,
  pending: Occurrence,
  now: number,
): FiringPlan {
  const [at, local] = pending;
  const { spec } = timing;
  const calendar = timing.calendar.continuing(pending, now + MAX_START_SKEW_MS);
  // If `at` has run before, the group skips it, so it represents only the others that have run.
  const ranUntil = alreadyRunUntil(record, at, now);
  const after = ranUntil ?? Math.max(at, now - /* mark: schedule-grace */ spec.graceMs);
  const missed = ranUntil === null && after > at ? occurrencesBetween(calendar, pending, after) : null;
  return { at, missed, next: calendar.next(after, local) };
}

/** Returns the occurrences after `previous`, up to `until`. */
function occurrencesBetween(
  calendar: Occurrences,
  previous: Occurrence,
  until: number,
): OccurrenceRange | null {
  let stretch = null as OccurrenceRange | null;
  for (
    let each = calendar.next(...previous);
    each !== null && each[0] <= until;
    each = calendar.next(...each)
  ) {
    const [first = each[0], , before = 0] = stretch ?? [];
    if (before + 1 === MAX_COUNTED_OCCURRENCES)
      return [first, (calendar.last(each[0], until) ?? each)[0], MAX_COUNTED_OCCURRENCES];
    stretch = [first, each[0], before + 1];
  }
  return stretch;
}

interface Change {
  readonly now: number;
  /** When the schedule was created. No earlier occurrence is made up for. */
  readonly createdAt: number;
  /** The new calendar applies from this many milliseconds before `now`. */
  readonly lookbackMs: number;
}

/**
 * Returns the occurrence at which a record continues with another calendar, so that the change loses no run.
 * If it is in the past, it is fired by the new declaration's rules for late and missed occurrences. It is the
 * first of these that exists:
 *
 * 1. the record's pending occurrence, if that was due before `lookbackMs`;
 * 2. the first occurrence within `lookbackMs`;
 * 3. the last occurrence before `now`, if it is nearer to the pending one than the first after `now`, because
 *    the run has then moved into the past. An overdue pending occurrence stands for it;
 * 4. the first occurrence after `now`.
 */
export function planChange(
  calendar: Occurrences,
  record: ScheduleRecord,
  correction: Correction,
  { now, createdAt, lookbackMs }: Change,
): Occurrence | null {
  const { next, last, ranUntil } = corrected(record, correction);
  const pendingAt = next?.[0] ?? Number.POSITIVE_INFINITY;
  const overdue = pendingAt <= now && pendingAt > correction.after ? calendar.adopt(pendingAt) : null;
  if (/* mark: pending-is-owed */ overdue !== null && pendingAt <= now - lookbackMs) return overdue;
  const upcoming = calendar.next(Math.max(now, correction.after));
  const handledUntil = Math.max(last ?? (ranUntil === undefined ? createdAt : now), correction.after);
  const owed = lookbackMs === 0 ? null : calendar.next(Math.max(handledUntil, now - lookbackMs));
  if (owed !== null && owed[0] <= now) return owed;
  if (upcoming === null) return overdue;
  const nearerAfter = Math.max(handledUntil, 2 * pendingAt - upcoming[0]);
  const moved = nearerAfter < now ? calendar.last(nearerAfter, now) : null;
  return moved === null ? upcoming : (overdue ?? moved);
}

/**
 * Returns the start of a stored interval; null for a cron expression, and undefined for a text that is absent
 * or unreadable.
 */
function firstOccurrenceOf(spec: string | undefined): Occurrence | null | undefined {
  if (spec === undefined) return undefined;
  try {
    const { isInterval, calendar } = parseTiming('', spec);
    return isInterval ? calendar.next(-1) : null;
  } catch {
    return undefined;
  }
}

/** The leader's decision about a stored schedule that is due. */
export type StoredPlan =
  | { readonly kind: 'move'; readonly next: Occurrence | null; readonly correction: Correction }
  | (FiringPlan & { readonly kind: 'fire'; readonly overlap: Overlap });

/**
 * @param time group time.
 * @throws SmaltiError `BAD_OPTION` if this process cannot read the schedule's expression or time zone.
 */
export function planStored(
  where: string,
  record: StoredScheduleRecord,
  leadMs: number,
  time: number,
): StoredPlan {
  const timing = parseTiming(where, record.spec);
  const { next, createdAt, changedAt, resumedAt = 0 } = record;
  const correction = correctionOf(record, leadMs, time);
  const replaced = firstOccurrenceOf(record.startSpec);
  const calendar = timing.calendar.continuing(
    replaced === undefined ? next : replaced,
    (next === null && replaced === undefined ? createdAt : (changedAt ?? time)) - leadMs,
    correction.ms,
  );
  const now = time - leadMs;
  if (changedAt !== undefined) {
    const change = { now: changedAt - leadMs, createdAt: createdAt - leadMs, lookbackMs: 0 };
    // Neither resuming nor a later change makes up for an occurrence of the pause.
    const after = Math.max(correction.after, /* mark: resumed-at */ resumedAt - leadMs);
    return { kind: 'move', next: planChange(calendar, record, { ...correction, after }, change), correction };
  }
  if (correction.isDue)
    return { kind: 'move', next: calendar.next(Math.max(now, correction.after)), correction };
  if (next === null || next[0] > now) return { kind: 'move', next, correction };
  return { kind: 'fire', ...planFiring(timing, record, next, now), overlap: timing.spec.overlap };
}
