import { BYTES_PER_WORK } from '../../operation/cost.ts';
import type { Database } from '../../operation/database.ts';
import { boolean, list, natural, oneOf, position, text, type ValueOf } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { error, type KvError, NO, NONE, YES } from '../../operation/result.ts';
import { calendarTime, loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { newToken } from '../../operation/system/token.ts';
import { declareRight, touchesAll } from '../../operation/touches.ts';
import { SINCE } from '../../operation/versions.ts';
import { textOf } from '../../storage/values/item.ts';
import { milliseconds, NAME_TOO_LONG, record } from '../jobs/fields.ts';
import { MAX_JOB_KEY_BYTES, MAX_JOBS_PER_ENTRY, MAX_PRIORITY } from '../jobs/job-options.ts';
import { NO_HEADER, RANDOM_ID_BYTES } from '../jobs/job-record.ts';
import { MAX_QUEUE_NAME_BYTES } from '../jobs/queue-keys.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import type { ValueOrigin } from '../jobs/value-origin.ts';
import { readStoredRecord, setDue, sweep } from './due-index.ts';
import { INVALID_SPEC, isValidSpec, occurrence, occurrenceRange, scheduleTouches } from './fields.ts';
import { addRun, isOffsetOutdated, runOccurrence } from './firing.ts';
import { DECLARED_ID } from './run-note.ts';
import { type ScheduleSetting, setCodec, setFields } from './set-codec.ts';
import { decodeTemplate, encodeTemplate } from './template.ts';
import {
  corrected,
  correctionOf,
  type Fired,
  MAX_SCHEDULE_VALUE_BYTES,
  MAX_SCHEDULES_PER_ENTRY,
  OVERLAPS,
  type StoredSchedulePage,
  type StoredScheduleRecord,
} from './views.ts';

/*
 * This file defines the operations on stored schedules. A stored schedule is a cron expression or an interval
 * that is kept in a queue, and adds a job to it at each *occurrence*. Unlike a declared schedule, it needs no
 * running process that repeats its definition.
 *
 * Two parts of the queue hold a schedule by its id: `timetable` has its record as JSON, and `templates` the
 * job that each occurrence copies. One index over all queues orders the schedules by the time at which they
 * are *due*, which is when the leader must next handle them.
 *
 * The state machine knows no time zones, so it cannot compute occurrences. A new, changed or resumed schedule
 * therefore gets `changedAt`, and is due at once. The leader then computes `next`, and logs it with
 * `fireschedules`, which also *fires* an occurrence: it adds the job.
 *
 * Occurrences are in calendar time, which is group time minus the calendar offset `leadMs`. That offset grows
 * when the voters' clocks are set back, and `next` then needs a *correction*.
 */

const INVALID_ID = error(`ERR the id of a schedule has 1 to ${MAX_JOB_KEY_BYTES} bytes`);
const VALUE_TOO_LONG = error(`ERR the value of a schedule has at most ${MAX_SCHEDULE_VALUE_BYTES} bytes`);
const PRIORITY_TOO_HIGH = error(`ERR the priority of a schedule is at most ${MAX_PRIORITY}`);
const TOO_MANY_SCHEDULES = error(`ERR a request can name at most ${MAX_SCHEDULES_PER_ENTRY} schedules`);
const INVALID_RANDOM = error(`ERR the job of a schedule needs ${RANDOM_ID_BYTES} random bytes`);

/** The memory of a schedule's record and of its place in the index, apart from their texts. */
const RECORD_BYTES = 256;
/** The memory of a run's job, notes and outcome, apart from their texts. */
const RUN_BYTES = 256;
/**
 * A run stores its schedule's id this often: in its header, its notes, its key's slot, and twice in the
 * `RunLog`.
 */
const ID_COPIES = 5;
const MAX_PAGE_BYTES = 1024 * 1024;
/** Matches the `spec` of an interval that names no start time. */
const INTERVAL_WITHOUT_START = /"expression":"@every \d+[a-z]+"/;

/** Stores a record, and makes it due at its next occurrence, or now if that has yet to be computed. */
function storeRecord(system: Database, queue: StoredQueue, id: string, stored: StoredScheduleRecord): void {
  // The order of the fields is fixed, so that equal records are equal bytes.
  const { revision, spec, skipAfterMs, next, last, lastRun, leadMs, ranUntil, createdAt, changedAt } = stored;
  const fields = { revision, spec, skipAfterMs, next, last, lastRun, leadMs, ranUntil, createdAt, changedAt };
  const { isPaused, resumedAt, startSpec } = stored;
  queue.part('timetable').set(id, JSON.stringify({ ...fields, isPaused, resumedAt, startSpec }));
  setDue(system, queue.name, id, changedAt === undefined ? firingTimeOf(stored) : calendarTime(system));
}

/**
 * Returns the time of the next occurrence, or null if there is none or the schedule is paused. A paused
 * record keeps `next`, because that also holds the start time of an interval.
 */
function firingTimeOf({ next, isPaused }: StoredScheduleRecord): number | null {
  return /* mark: schedule-is-paused */ isPaused ? null : (next?.[0] ?? null);
}

function validateSchedule({ id, spec, extras, payload }: ScheduleSetting): KvError | null {
  if (id === DECLARED_ID || id.length > MAX_JOB_KEY_BYTES) return INVALID_ID;
  if (!isValidSpec(spec)) return INVALID_SPEC;
  if (extras.priority > MAX_PRIORITY) return PRIORITY_TOO_HIGH;
  return payload.length > MAX_SCHEDULE_VALUE_BYTES ? VALUE_TOO_LONG : null;
}

/**
 * Returns the `startSpec` of a record whose `spec` is replaced. An interval without a start time inherits
 * that of the schedule that it replaces, which the leader normally reads from `next`. If the leader has not
 * computed `next` for the old `spec` yet, the record must keep the last `spec` that can supply the start
 * time.
 */
function startSpecAfter(before: StoredScheduleRecord | null, spec: string): string | undefined {
  if (before?.changedAt === undefined || !INTERVAL_WITHOUT_START.test(spec)) return undefined;
  return INTERVAL_WITHOUT_START.test(before.spec) ? before.startSpec : before.spec;
}

/**
 * Stores a schedule's template, and returns true if more than its origin has changed.
 *
 * The origin records whether the payload has already passed a schema, so that a worker does not transform it
 * twice. An unchanged payload keeps its origin, unless the new origin is `checked`. Otherwise a tool without
 * a schema would mark the payload as unchecked, just by reading a schedule and setting it again.
 */
function setTemplate(queue: StoredQueue, given: ScheduleSetting, givenOrigin: ValueOrigin | null): boolean {
  const { id, terms, extras, payload } = given;
  const header = { ...NO_HEADER, terms, extras };
  const stored = queue.part('templates').text(id);
  const before = stored === undefined ? null : decodeTemplate(stored);
  const origin = before?.payload === payload && givenOrigin !== 'checked' ? before.origin : givenOrigin;
  const template = encodeTemplate({ header, payload, origin });
  if (template === stored) return false;
  queue.part('templates').set(id, template);
  return before === null || encodeTemplate({ ...before, origin }) !== template;
}

/** Stores a schedule, and returns true if more than the origin of its payload has changed. */
function setSchedule(
  system: Database,
  queue: StoredQueue,
  given: ScheduleSetting,
  origin: ValueOrigin | null,
): boolean {
  const { id, spec, skipAfterMs } = given;
  const isNewTemplate = setTemplate(queue, given, origin);
  const before = readStoredRecord(system, queue.name, id);
  if (/* mark: same-stored-spec */ before?.spec === spec && before.skipAfterMs === skipAfterMs)
    return isNewTemplate;
  const { time } = system;
  const initial = { next: null, last: null, leadMs: loggedCalendarOffset(system) ?? 0, createdAt: time };
  storeRecord(system, queue, id, {
    ...(before ?? initial),
    revision: newToken(system),
    spec,
    skipAfterMs,
    changedAt: time,
    startSpec: system.version >= SINCE.startSpec ? startSpecAfter(before, spec) : undefined,
  });
  return true;
}

/** Creates or replaces stored schedules. The result counts those that have changed. */
const setschedules = defineCommand({
  op: 'setschedules',
  number: 234,
  since: 5,
  touches: scheduleTouches,
  grows: true,
  copiedBytes: ({ name, schedules }) =>
    schedules.reduce(
      (sum, { id, spec }) => sum + RECORD_BYTES + name.length + 2 * id.length + JSON.stringify(spec).length,
      0,
    ),
  allowedInTransaction: false,
  batches: false,
  fields: setFields,
  codec: setCodec,
  events: null,
  run({ system }, { name, schedules, origin = null }) {
    if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
    if (schedules.length > MAX_SCHEDULES_PER_ENTRY) return TOO_MANY_SCHEDULES;
    const invalid = schedules.map(validateSchedule).find((each) => each !== null);
    if (invalid !== undefined) return invalid;
    const queue = new StoredQueue(system, name);
    return {
      kind: 'integer',
      value: schedules.filter((each) => setSchedule(system, queue, each, origin)).length,
    };
  },
});

/** Removes stored schedules, but not the jobs that they have added. The result counts those that existed. */
const deleteschedules = defineCommand({
  op: 'deleteschedules',
  number: 235,
  since: 5,
  touches: scheduleTouches,
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, ids: list(text) },
  events: null,
  run({ system }, { name, ids }) {
    if (ids.length > MAX_SCHEDULES_PER_ENTRY) return TOO_MANY_SCHEDULES;
    const queue = new StoredQueue(system, name);
    let count = 0;
    for (const id of ids) {
      if (queue.part('timetable').text(id) === undefined) continue;
      queue.part('timetable').delete(id);
      queue.part('templates').delete(id);
      queue.runs.forget(id);
      setDue(system, name, id, null);
      count++;
    }
    return { kind: 'integer', value: count };
  },
});

/**
 * Pauses or resumes a stored schedule. The result is 1, or 0 if it was in that state already, or null if
 * there is no such schedule.
 */
const pauseschedule = defineCommand({
  op: 'pauseschedule',
  number: 205,
  since: 6,
  touches: scheduleTouches,
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, id: text, paused: boolean },
  events: null,
  run({ system, time }, { name, id, paused }) {
    const found = readStoredRecord(system, name, id);
    if (found === null) return NONE;
    if (paused === (found.isPaused ?? false)) return NO;
    const change = paused ? { isPaused: paused } : { isPaused: undefined, resumedAt: time, changedAt: time };
    storeRecord(system, new StoredQueue(system, name), id, {
      ...found,
      ...change,
      revision: newToken(system),
    });
    return YES;
  },
});

const scheduleRevisionFields = { name: text, id: text, revision: position };
const nextOccurrenceField = record({ ...scheduleRevisionFields, next: occurrence });
const firingField = record({
  ...scheduleRevisionFields,
  at: milliseconds,
  next: occurrence,
  missed: occurrenceRange,
  overlap: oneOf(OVERLAPS),
  random: text,
});
const delayField = record({ ...scheduleRevisionFields, ms: natural });

/**
 * Stores the next occurrence that the leader has computed. A changed schedule always takes it. After a
 * correction, a schedule takes it only if it is earlier than the stored one, and never if it would repeat an
 * occurrence that must not run again. Any other schedule keeps its occurrence, and becomes due at that time.
 */
function setNextOccurrence(
  system: Database,
  leadMs: number,
  { name, id, revision, next }: ValueOf<typeof nextOccurrenceField>,
): void {
  const found = readStoredRecord(system, name, id);
  if (found === null) setDue(system, name, id, null);
  if (found?.revision !== revision) return;
  const correction = correctionOf(found, leadMs, system.time);
  const wasChanged = found.changedAt !== undefined;
  if (!wasChanged && !correction.isDue) {
    setDue(system, name, id, firingTimeOf(found));
  } else if (next === null || next[0] > correction.after) {
    const replacesNext = wasChanged || (next !== null && (found.next === null || next[0] < found.next[0]));
    const updated = { ...corrected(found, correction), next: replacesNext ? next : found.next };
    storeRecord(system, new StoredQueue(system, name), id, {
      ...updated,
      leadMs,
      changedAt: undefined,
      startSpec: undefined,
    });
  }
}

/**
 * Applies the leader's decisions about due schedules. A decision is ignored if its schedule's revision has
 * changed since the leader read it.
 *
 * - `moves` set the next occurrence after a change or a correction.
 * - `firings` add the job of an occurrence, and set the next one. Together they copy at most `bytes` of
 *   templates.
 * - `delays` make a schedule due later, so that one which the leader cannot handle now does not block the
 *   others.
 *
 * Each call also continues the sweep of the index, which finds the schedules that need a correction.
 *
 * The result is a JSON list with a `Fired` for each firing, or null for one that was ignored.
 */
const fireschedules = defineCommand({
  op: 'fireschedules',
  number: 236,
  since: 5,
  touches: touchesAll,
  reserve: ({ firings }) => (firings.length === 0 ? null : 'bulk'),
  copiedBytes: ({ firings, bytes }) =>
    firings.reduce((sum, { id }) => sum + RUN_BYTES + ID_COPIES * id.length, bytes),
  allowedInTransaction: false,
  batches: false,
  fields: {
    leadMs: milliseconds,
    moves: list(nextOccurrenceField),
    firings: list(firingField),
    delays: list(delayField),
    bytes: natural,
  },
  events: null,
  run({ system, time }, { leadMs, moves, firings, delays, bytes }) {
    if (moves.length + firings.length + delays.length > MAX_SCHEDULES_PER_ENTRY) return TOO_MANY_SCHEDULES;
    if (firings.some(({ random }) => random.length !== RANDOM_ID_BYTES)) return INVALID_RANDOM;
    if (isOffsetOutdated(system, leadMs)) return { kind: 'value', value: '[]' };
    const now = time - leadMs;
    sweep(system);
    for (const each of moves) setNextOccurrence(system, leadMs, each);
    for (const { name, id, revision, ms } of delays)
      if (readStoredRecord(system, name, id)?.revision === revision) setDue(system, name, id, now + ms);
    let [bytesLeft, replaceableJobsLeft] = [bytes, MAX_JOBS_PER_ENTRY];
    const results = firings.map((each): Fired | null => {
      const { name, id, revision, at, next } = each;
      const found = readStoredRecord(system, name, id);
      if (
        found === null ||
        /* mark: stored-is-changed */ found.revision !== revision ||
        found.changedAt !== undefined
      )
        return null;
      if (
        /* mark: stored-has-fired */ firingTimeOf(found) !== at ||
        at > now ||
        (next !== null && next[0] <= at)
      )
        return null;
      const queue = new StoredQueue(system, name);
      bytesLeft -= queue.part('templates').text(id)?.length ?? 0;
      if (bytesLeft < 0) return null;
      const run = runOccurrence(system, queue, id, found, each, now, Math.max(1, replaceableJobsLeft));
      replaceableJobsLeft -= run.fired.overlapped;
      storeRecord(system, queue, id, { ...run.record, next, leadMs });
      return run.fired;
    });
    return { kind: 'value', value: JSON.stringify(results) };
  },
});

/**
 * Adds a job for a stored schedule, or for the queue's declared schedule if `id` is empty, without changing
 * its occurrences. The result is the job's id, or null if there is no such schedule.
 */
const runschedule = defineCommand({
  op: 'runschedule',
  number: 237,
  since: 5,
  touches: scheduleTouches,
  grows: ({ id }) => id !== DECLARED_ID,
  reserve: ({ id }) => (id === DECLARED_ID ? 'limited' : null),
  copiedBytes: ({ id }) => RUN_BYTES + ID_COPIES * id.length,
  allowedInTransaction: false,
  batches: false,
  fields: { name: text, id: text, random: text },
  events: null,
  cost({ system }, { name, id }) {
    const retainedBytes = new StoredQueue(system, name).part('templates').text(id)?.length ?? 0;
    return { work: retainedBytes / BYTES_PER_WORK, retainedBytes };
  },
  run({ system }, { name, id, random }) {
    if (random.length !== RANDOM_ID_BYTES) return INVALID_RANDOM;
    const queue = new StoredQueue(system, name);
    if (queue.part(id === DECLARED_ID ? 'schedule' : 'timetable').text(id) === undefined) return NONE;
    return { kind: 'value', value: addRun(system, queue, id, calendarTime(system), random, true) };
  },
});

/**
 * Returns a `StoredSchedulePage` with up to `count` schedules from the id `from` on, and the list of their
 * payloads.
 */
const storedschedules = defineQuery({
  op: 'storedschedules',
  number: 238,
  since: 5,
  touches: declareRight('work'),
  allowedInTransaction: false,
  fields: { name: text, from: text, count: natural },
  run({ system, time }, { name, from, count }) {
    const queue = new StoredQueue(system, name);
    const { content } = queue.part('timetable');
    const schedules: StoredSchedulePage['schedules'][number][] = [];
    const payloads: string[] = [];
    let [next, bytes] = [null as string | null, 0];
    for (const [id, item] of content?.walk(content.rank(from)) ?? []) {
      if (schedules.length >= Math.min(count, MAX_SCHEDULES_PER_ENTRY) || bytes >= MAX_PAGE_BYTES) {
        next = id;
        break;
      }
      const { header, payload, origin } = decodeTemplate(queue.part('templates').text(id) ?? '');
      const stored: StoredScheduleRecord = JSON.parse(textOf(item));
      // A paused schedule has no next occurrence, although its record keeps the last one computed.
      const shown = stored.isPaused ? { ...stored, next: null, changedAt: undefined } : stored;
      schedules.push({
        id,
        ...shown,
        runs: queue.runs.recent(id),
        job: { ...header.terms, ...header.extras },
        origin: origin ?? undefined,
      });
      payloads.push(payload);
      bytes += payload.length + textOf(item).length + (queue.part('runs').text(id)?.length ?? 0);
    }
    const page: StoredSchedulePage = { time, leadMs: loggedCalendarOffset(system) ?? 0, schedules, next };
    return {
      kind: 'results',
      results: [
        { kind: 'value', value: JSON.stringify(page) },
        { kind: 'values', values: payloads },
      ],
    };
  },
});

export const storedScheduleCommands = [
  setschedules,
  deleteschedules,
  pauseschedule,
  fireschedules,
  runschedule,
] as const;
export const storedScheduleQueries = [storedschedules] as const;
