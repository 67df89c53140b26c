import type { Database } from '../../operation/database.ts';
import { float, optional, position, text, tuple } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { error, type KvResult, NO, YES } from '../../operation/result.ts';
import { loggedLead } from '../../operation/system/calendar.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { newToken, tokenIn, tokenText } from '../../operation/system/token.ts';
import { needs, type OwnNames } from '../../operation/touches.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { milliseconds, NAME_TOO_LONG } from '../jobs/fields.ts';
import { jobId, NO_HEADER } from '../jobs/job-record.ts';
import { MAX_QUEUE_NAME_BYTES } from '../jobs/queue-keys.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import {
  alreadyRunUntil,
  correctionOf,
  DECLARATION_MS,
  lastRunOf,
  type Occurrence,
  type ScheduleRecord,
  type ScheduleView,
} from './views.ts';

/*
 * A schedule feeds the queue of the same name. The machine knows no time zones: processes compute the occurrences, and the machine accepts each
 * one once, by a compare-and-set on the record.
 *
 * The hash holds the record as JSON, and one expiring field for each declaration that a process keeps refreshing. That field holds a token
 * from when the declaration first appeared. The newest declaration is in force, so old replicas cannot undo a deploy, and a rollback takes
 * effect when the newer declaration has lapsed. Processes remember the token, so a declaration that lapses in an outage keeps its age.
 */

const RECORD_FIELD = '';
const MAX_SPEC_BYTES = 1_024;
const MAX_DECLARATIONS = 64;
/** All jobs of a schedule have the same concurrency key, so its runs do not overlap. */
const RUN_HEADER = { ...NO_HEADER, isTracked: true, key: 'schedule' };

const INVALID_SPEC = error(`ERR the declaration of a schedule has 1 to ${MAX_SPEC_BYTES} bytes`);
const TOO_MANY_DECLARATIONS = error(
  `ERR a schedule has at most ${MAX_DECLARATIONS} different declarations at a time`,
);

const occurrence = optional(tuple(milliseconds, float));

const feedsQueue = ({ name }: { readonly name: string }): OwnNames => [
  ['put', name],
  ['work', name],
];

export function scheduleRecordOf(queue: StoredQueue): ScheduleRecord | null {
  return JSON.parse(queue.part('schedule').text(RECORD_FIELD) ?? 'null');
}

/** Fields that are undefined are left out, so a record of machine version 4 has only the first five. */
function store(queue: StoredQueue, record: ScheduleRecord): void {
  const { revision, spec, skipAfterMs, next, last, lastRun, leadMs, sharedAt, ranUntil } = record;
  const json = JSON.stringify({
    revision,
    spec,
    skipAfterMs,
    next,
    last,
    lastRun,
    leadMs,
    sharedAt,
    ranUntil,
  });
  queue.part('schedule').set(RECORD_FIELD, json);
}

export function declarationsOf(queue: StoredQueue): ScheduleView['declarations'] {
  return [...(queue.part('schedule').content?.walk() ?? [])]
    .filter(([field]) => field !== RECORD_FIELD)
    .sort(([, a], [, b]) => tokenIn(textOf(b)) - tokenIn(textOf(a)))
    .map(([spec, item]) => ({ spec, since: tokenIn(textOf(item)), until: Number(expiryOf(item)) }));
}

function answer(system: Database, queue: StoredQueue): KvResult {
  const view: ScheduleView = {
    time: queue.time,
    leadMs: loggedLead(system) ?? undefined,
    record: scheduleRecordOf(queue),
    declarations: declarationsOf(queue),
  };
  return { kind: 'value', value: JSON.stringify(view) };
}

/**
 * Enqueues the job of the occurrence `at`, and returns the record with that occurrence as its last.
 *
 * The occurrence is skipped if it is more than `skipAfterMs` late, or if it is late and ran before the clocks were set back.
 */
function runOccurrence(
  system: Database,
  queue: StoredQueue,
  record: ScheduleRecord,
  at: number,
  now: number,
): ScheduleRecord {
  const { skipAfterMs } = record;
  const ranUntil = alreadyRunUntil(record, at, now);
  if (ranUntil !== null || (skipAfterMs !== null && now - at > skipAfterMs))
    return { ...record, last: at, lastRun: system.version < 5 ? undefined : (ranUntil ?? lastRunOf(record)) };
  const id = jobId(newToken(system), 0);
  queue.enqueue(
    { id, token: 0, attempt: 0, header: RUN_HEADER, payload: `{"scheduledAt":${at}}` },
    queue.time,
  );
  return { ...record, last: at, lastRun: undefined };
}

/** Returns the fields that record whether an operation at `time` computed in calendar time or in group time. */
function timeBasis(
  record: ScheduleRecord | null,
  leadMs: number | undefined,
  time: number,
): Pick<ScheduleRecord, 'leadMs' | 'sharedAt'> {
  const isShared = leadMs === undefined && (record?.leadMs ?? record?.sharedAt) !== undefined;
  return { leadMs, sharedAt: isShared ? time : undefined };
}

/** Returns true if the process computed its occurrences by a lead that no longer applies. Its command then changes no record. */
function isOutdated(system: Database, leadMs: number | undefined): boolean {
  return leadMs !== undefined && leadMs !== (loggedLead(system) ?? 0);
}

function keepDeclared(queue: StoredQueue, spec: string, since: number): void {
  queue
    .part('schedule')
    .set(spec, { value: tokenText(since), at: coarseExpiry(queue.time + DECLARATION_MS) });
}

interface Declaration {
  readonly name: string;
  readonly spec: string;
  readonly since: number | null;
  readonly skipAfterMs: number | null;
  readonly next: Occurrence | null;
  /** Absent if the process computes in group time. */
  readonly leadMs?: number;
}

/** Refreshes a declaration, and returns its token. */
function refresh(system: Database, queue: StoredQueue, { spec, since }: Declaration): number {
  const fields = queue.part('schedule');
  const stored = fields.text(spec);
  const known = Math.max(since ?? 0, stored === undefined ? 0 : tokenIn(stored));
  const fresh = newToken(system);
  const token = known === 0 ? fresh : Math.min(known, fresh);
  keepDeclared(queue, spec, token);
  const record = scheduleRecordOf(queue);
  // A newer declaration may have lapsed in the same outage as this one, so its processes get time to return too.
  if (
    stored === undefined &&
    record !== null &&
    record.revision > token &&
    fields.text(record.spec) === undefined
  )
    keepDeclared(queue, record.spec, record.revision);
  return token;
}

/** Starts the newest declaration at `next`, if the record has another declaration or the calendar was corrected. */
function start(system: Database, queue: StoredQueue, token: number, declaration: Declaration): void {
  const { spec, skipAfterMs, next, leadMs } = declaration;
  const now = queue.time - (leadMs ?? 0);
  let record = scheduleRecordOf(queue);
  const correction = leadMs === undefined ? null : correctionOf(record, leadMs, queue.time);
  const isChange = record?.spec !== spec;
  if (!isChange && !correction?.isDue) return;
  if (next !== null && next[0] <= Math.max(now, correction?.after ?? 0)) return;
  if (record !== null && correction?.isLarge) {
    const ranUntil = Math.max(record.ranUntil ?? 0, lastRunOf(record) ?? 0);
    record = { ...record, last: null, lastRun: undefined, ranUntil };
  }
  const basis = timeBasis(record, leadMs, queue.time);
  if (record !== null && !isChange) {
    const isEarlier = next !== null && (record.next === null || next[0] < record.next[0]);
    store(queue, { ...record, next: isEarlier ? next : record.next, ...basis });
    return;
  }
  if (record?.next != null && record.next[0] <= now)
    record = runOccurrence(system, queue, record, record.next[0], now);
  store(queue, { last: null, ...record, revision: token, spec, skipAfterMs, next, ...basis });
}

function runDeclare({ system }: Database, declaration: Declaration): KvResult {
  const { name, spec, leadMs } = declaration;
  if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
  if (spec === RECORD_FIELD || spec.length > MAX_SPEC_BYTES) return INVALID_SPEC;
  const queue = new StoredQueue(system, name);
  const fields = queue.part('schedule');
  if (fields.text(spec) === undefined && fields.size > MAX_DECLARATIONS) return TOO_MANY_DECLARATIONS;
  const token = refresh(system, queue, declaration);
  if (declarationsOf(queue)[0]?.spec === spec && !isOutdated(system, leadMs))
    start(system, queue, token, declaration);
  return answer(system, queue);
}

interface Firing {
  readonly name: string;
  readonly revision: number;
  readonly at: number;
  readonly next: Occurrence | null;
  /** Absent if the process computes in group time. */
  readonly leadMs?: number;
}

function runFire({ system, time }: Database, { name, revision, at, next, leadMs }: Firing): KvResult {
  const queue = new StoredQueue(system, name);
  const record = scheduleRecordOf(queue);
  const now = time - (leadMs ?? 0);
  const isCurrent = record?.revision === revision && record.next?.[0] === at && !isOutdated(system, leadMs);
  if (isCurrent && at <= now && (next === null || next[0] > at))
    store(queue, {
      ...runOccurrence(system, queue, record, at, now),
      next,
      ...timeBasis(record, leadMs, time),
    });
  return answer(system, queue);
}

const declarationFields = {
  name: text,
  spec: text,
  since: optional(position),
  skipAfterMs: optional(milliseconds),
  next: occurrence,
};
const firingFields = { name: text, revision: position, at: milliseconds, next: occurrence };

/**
 * Refreshes a declaration. If it is the newest and the record has another, it replaces that one and starts at `next`, which must be in the
 * future; an overdue occurrence of the old one is enqueued first. `since` is the declaration's token, if the process has seen one. The result
 * is a `ScheduleView`. Occurrences are compared with group time.
 */
const declare = defineCommand({
  op: 'declare',
  number: 217,
  since: 4,
  touches: feedsQueue,
  grows: true,
  step: false,
  batches: false,
  fields: declarationFields,
  events: null,
  run: runDeclare,
});

/**
 * Like `declare`, in the calendar time that `leadMs` gives. If the calendar has moved back, it also moves the next occurrence back to
 * `next`, as far as `correctionOf` allows.
 */
const calendardeclare = defineCommand({
  op: 'calendardeclare',
  number: 231,
  since: 5,
  touches: feedsQueue,
  grows: true,
  step: false,
  batches: false,
  fields: { ...declarationFields, leadMs: milliseconds },
  events: null,
  run: runDeclare,
});

/**
 * Enqueues the occurrence `at` and advances to `next`, if the record still has this revision and `at` is due in group time. The result is a
 * `ScheduleView`.
 */
const fire = defineCommand({
  op: 'fire',
  number: 218,
  since: 4,
  touches: feedsQueue,
  grows: true,
  step: false,
  batches: false,
  fields: firingFields,
  events: null,
  run: runFire,
});

/** Like `fire`, in the calendar time that `leadMs` gives. */
const calendarfire = defineCommand({
  op: 'calendarfire',
  number: 232,
  since: 5,
  touches: feedsQueue,
  grows: true,
  step: false,
  batches: false,
  fields: { ...firingFields, leadMs: milliseconds },
  events: null,
  run: runFire,
});

/** Removes a schedule, but not the jobs that it has enqueued. The result is 1, or 0 if there was none. */
const unschedule = defineCommand({
  op: 'unschedule',
  number: 219,
  since: 4,
  touches: feedsQueue,
  step: false,
  batches: false,
  fields: { name: text },
  events: null,
  run({ system }, { name }) {
    const fields = new StoredQueue(system, name).part('schedule');
    if (fields.size === 0) return NO;
    fields.clear();
    return YES;
  },
});

/** Returns a `ScheduleView`. */
const schedule = defineQuery({
  op: 'schedule',
  number: 225,
  since: 4,
  touches: needs('inspect'),
  step: false,
  fields: { name: text },
  run: ({ system }, { name }) => answer(system, new StoredQueue(system, name)),
});

export const scheduleCommands = [declare, calendardeclare, fire, calendarfire, unschedule] as const;
export const scheduleQueries = [schedule] as const;
