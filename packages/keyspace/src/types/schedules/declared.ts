import type { Database } from '../../operation/database.ts';
import { oneOf, optional, position, text, tuple } from '../../operation/fields.ts';
import { defineCommand, defineQuery } from '../../operation/operation.ts';
import { error, type KvResult, NO, YES } from '../../operation/result.ts';
import { loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { decodeToken, encodeToken, newToken } from '../../operation/system/token.ts';
import { declareRight } from '../../operation/touches.ts';
import { expiryOf, textOf } from '../../storage/values/item.ts';
import { milliseconds, NAME_TOO_LONG } from '../jobs/fields.ts';
import { MAX_QUEUE_NAME_BYTES } from '../jobs/queue-keys.ts';
import { StoredQueue } from '../jobs/stored-queue.ts';
import { INVALID_SPEC, isValidSpec, occurrence, occurrenceRange, scheduleTouches } from './fields.ts';
import { type Firing, isOffsetOutdated, runOccurrence } from './firing.ts';
import { DECLARED_ID } from './run-note.ts';
import {
  corrected,
  correctionOf,
  DECLARATION_MS,
  type Fired,
  type Occurrence,
  OVERLAPS,
  type ScheduleRecord,
  type ScheduleView,
} from './views.ts';

/*
 * A declared schedule feeds the queue of the same name. The machine knows no time zones: processes compute
 * the occurrences, and the machine accepts each one once, by a compare-and-set on the record.
 *
 * The hash holds the record as JSON, and one expiring field for each declaration that a process keeps
 * refreshing. That field holds a token from when the declaration first appeared. The newest declaration is in
 * force, so old replicas cannot undo a deploy, and a rollback takes effect when the newer declaration has
 * lapsed. Processes remember the token, so a declaration that lapses in an outage keeps its age.
 */

const RECORD_FIELD = DECLARED_ID;
const MAX_DECLARATIONS = 64;

const TOO_MANY_DECLARATIONS = error(
  `ERR a schedule has at most ${MAX_DECLARATIONS} different declarations at a time`,
);

export function readScheduleRecord(queue: StoredQueue): ScheduleRecord | null {
  return JSON.parse(queue.part('schedule').text(RECORD_FIELD) ?? 'null');
}

export function scheduleWithRuns(queue: StoredQueue): ScheduleRecord | null {
  const record = readScheduleRecord(queue);
  const runs = record === null ? [] : queue.runs.recent(DECLARED_ID);
  return record && { ...record, runs: runs.length === 0 ? undefined : runs };
}

/** Fields that are undefined are left out, so a record of machine version 4 has only the first five. */
function storeRecord(queue: StoredQueue, record: ScheduleRecord): void {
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

export function readDeclarations(queue: StoredQueue): ScheduleView['declarations'] {
  return [...(queue.part('schedule').content?.walk() ?? [])]
    .filter(([field]) => field !== RECORD_FIELD)
    .sort(([, a], [, b]) => decodeToken(textOf(b)) - decodeToken(textOf(a)))
    .map(([spec, item]) => ({ spec, since: decodeToken(textOf(item)), until: Number(expiryOf(item)) }));
}

function viewResult(system: Database, queue: StoredQueue, fired?: Fired): KvResult {
  const view: ScheduleView = {
    time: queue.time,
    leadMs: loggedCalendarOffset(system) ?? undefined,
    record: readScheduleRecord(queue),
    declarations: readDeclarations(queue),
    fired,
  };
  return { kind: 'value', value: JSON.stringify(view) };
}

/**
 * Returns the fields that record whether an operation at `time` computed in calendar time or in group time.
 */
function timeBasis(
  record: ScheduleRecord | null,
  leadMs: number | undefined,
  time: number,
): Pick<ScheduleRecord, 'leadMs' | 'sharedAt'> {
  const isShared = leadMs === undefined && (record?.leadMs ?? record?.sharedAt) !== undefined;
  return { leadMs, sharedAt: isShared ? time : undefined };
}

function storeDeclaration(queue: StoredQueue, spec: string, since: number): void {
  queue
    .part('schedule')
    .set(spec, { value: encodeToken(since), at: coarseExpiry(queue.time + DECLARATION_MS) });
}

interface Declaration {
  readonly name: string;
  readonly spec: string;
  readonly since: number | null;
  readonly skipAfterMs: number | null;
  readonly next: Occurrence | null;
  /** Absent if the process computes in group time. */
  readonly leadMs?: number;
  /**
   * The revision and the next occurrence of the other declaration's record, from which `next` was computed.
   */
  readonly replaces?: readonly [revision: number, nextAt: number | null] | null;
}

/** Refreshes a declaration, and returns its token. */
function refreshDeclaration(system: Database, queue: StoredQueue, { spec, since }: Declaration): number {
  const fields = queue.part('schedule');
  const stored = fields.text(spec);
  const known = Math.max(since ?? 0, stored === undefined ? 0 : decodeToken(stored));
  const fresh = newToken(system);
  const token = known === 0 ? fresh : Math.min(known, fresh);
  storeDeclaration(queue, spec, token);
  const record = readScheduleRecord(queue);
  // A newer declaration may have lapsed in the same outage as this one, so its processes get time to return
  // too.
  if (
    stored === undefined &&
    record !== null &&
    record.revision > token &&
    fields.text(record.spec) === undefined
  )
    storeDeclaration(queue, record.spec, record.revision);
  return token;
}

/**
 * Starts the newest declaration at `next`, if the record has another declaration or the calendar was
 * corrected.
 */
function activate(system: Database, queue: StoredQueue, token: number, declaration: Declaration): void {
  const { spec, skipAfterMs, next, leadMs, replaces } = declaration;
  const now = queue.time - (leadMs ?? 0);
  let record = readScheduleRecord(queue);
  const correction = leadMs === undefined ? null : correctionOf(record, leadMs, queue.time);
  const isChange = record?.spec !== spec;
  if (!isChange && !correction?.isDue) return;
  const isReplacement = record !== null && isChange && replaces !== undefined;
  if (isReplacement && /* mark: replaces-other-record */ !isRecordUnchanged(record, replaces)) return;
  // Only a command that names the record which it replaces can start in the past. Any other may be a late
  // duplicate.
  const earliest = Math.max(isReplacement ? 0 : now, correction?.after ?? 0);
  if (next !== null && /* mark: starts-too-early */ next[0] <= earliest) return;
  if (record !== null && correction !== null) record = corrected(record, correction);
  const basis = timeBasis(record, leadMs, queue.time);
  if (record !== null && !isChange) {
    const isEarlier = next !== null && (record.next === null || next[0] < record.next[0]);
    storeRecord(queue, { ...record, next: isEarlier ? next : record.next, ...basis });
    return;
  }
  if (!isReplacement && record?.next != null && record.next[0] <= now)
    ({ record } = runOccurrence(system, queue, DECLARED_ID, record, { at: record.next[0] }, now));
  storeRecord(queue, { last: null, ...record, revision: token, spec, skipAfterMs, next, ...basis });
}

function isRecordUnchanged(record: ScheduleRecord | null, seen: Declaration['replaces']): boolean {
  return seen != null && record?.revision === seen[0] && (record.next?.[0] ?? null) === seen[1];
}

function runDeclare({ system }: Database, declaration: Declaration): KvResult {
  const { name, spec, leadMs } = declaration;
  if (name.length > MAX_QUEUE_NAME_BYTES) return NAME_TOO_LONG;
  if (!isValidSpec(spec)) return INVALID_SPEC;
  const queue = new StoredQueue(system, name);
  const fields = queue.part('schedule');
  if (fields.text(spec) === undefined && fields.size > MAX_DECLARATIONS) return TOO_MANY_DECLARATIONS;
  const token = refreshDeclaration(system, queue, declaration);
  if (readDeclarations(queue)[0]?.spec === spec && !isOffsetOutdated(system, leadMs))
    activate(system, queue, token, declaration);
  return viewResult(system, queue);
}

interface DeclaredFiring extends Firing {
  readonly name: string;
  readonly revision: number;
  readonly next: Occurrence | null;
  /** Absent if the process computes in group time. */
  readonly leadMs?: number;
}

function runFire({ system, time }: Database, firing: DeclaredFiring): KvResult {
  const { name, revision, at, next, leadMs } = firing;
  const queue = new StoredQueue(system, name);
  const found = readScheduleRecord(queue);
  const now = time - (leadMs ?? 0);
  const isCurrent =
    found !== null &&
    /* mark: fires-same-revision */ found.revision === revision &&
    /* mark: fires-pending-occurrence */ found.next?.[0] === at &&
    !isOffsetOutdated(system, leadMs);
  if (!isCurrent || at > now || (next !== null && next[0] <= at)) return viewResult(system, queue);
  const { record, fired } = runOccurrence(system, queue, DECLARED_ID, found, firing, now);
  storeRecord(queue, { ...record, next, ...timeBasis(found, leadMs, time) });
  return viewResult(system, queue, leadMs === undefined ? undefined : fired);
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
 * Refreshes a declaration. If it is the newest and the record has another, it replaces that one and starts at
 * `next`, which must be in the future; an overdue occurrence of the old one is enqueued first. `since` is the
 * declaration's token, if the process has seen one. The result is a `ScheduleView`. Occurrences are compared
 * with group time.
 */
const declare = defineCommand({
  op: 'declare',
  number: 217,
  since: 4,
  touches: scheduleTouches,
  reserve: () => 'limited',
  allowedInTransaction: false,
  batches: false,
  fields: declarationFields,
  events: null,
  run: runDeclare,
});

/**
 * Like `declare`, in the calendar time that `leadMs` gives. If the calendar has moved back, it also moves the
 * next occurrence back to `next`, as far as `correctionOf` allows.
 *
 * It replaces another declaration only if that record is still as `replaces` states. `next` may then be in
 * the past, and is fired like any overdue occurrence. An overdue occurrence of the old declaration is not
 * enqueued: the process passes it as `next`.
 */
const calendardeclare = defineCommand({
  op: 'calendardeclare',
  number: 231,
  since: 5,
  touches: scheduleTouches,
  reserve: () => 'limited',
  allowedInTransaction: false,
  batches: false,
  fields: {
    ...declarationFields,
    leadMs: milliseconds,
    replaces: optional(tuple(position, optional(milliseconds))),
  },
  events: null,
  run: runDeclare,
});

/**
 * Enqueues the occurrence `at` and advances to `next`, if the record still has this revision and `at` is due
 * in group time. The result is a `ScheduleView`.
 */
const fire = defineCommand({
  op: 'fire',
  number: 218,
  since: 4,
  touches: scheduleTouches,
  reserve: () => 'limited',
  allowedInTransaction: false,
  batches: false,
  fields: firingFields,
  events: null,
  run: runFire,
});

/** Like `fire`, in the calendar time that `leadMs` gives. `Firing` describes the further fields. */
const calendarfire = defineCommand({
  op: 'calendarfire',
  number: 232,
  since: 5,
  touches: scheduleTouches,
  reserve: () => 'limited',
  allowedInTransaction: false,
  batches: false,
  fields: { ...firingFields, leadMs: milliseconds, missed: occurrenceRange, overlap: oneOf(OVERLAPS) },
  events: null,
  run: runFire,
});

/** Removes a schedule, but not the jobs that it has enqueued. The result is 1, or 0 if there was none. */
const unschedule = defineCommand({
  op: 'unschedule',
  number: 219,
  since: 4,
  touches: scheduleTouches,
  allowedInTransaction: false,
  batches: false,
  fields: { name: text },
  events: null,
  run({ system }, { name }) {
    const queue = new StoredQueue(system, name);
    const fields = queue.part('schedule');
    if (fields.size === 0) return NO;
    fields.clear();
    queue.runs.forget(DECLARED_ID);
    return YES;
  },
});

/** Returns a `ScheduleView`. */
const schedule = defineQuery({
  op: 'schedule',
  number: 225,
  since: 4,
  touches: declareRight('inspect'),
  allowedInTransaction: false,
  fields: { name: text },
  run: ({ system }, { name }) => viewResult(system, new StoredQueue(system, name)),
});

export const scheduleCommands = [declare, calendardeclare, fire, calendarfire, unschedule] as const;
export const scheduleQueries = [schedule] as const;
