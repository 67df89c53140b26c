import { contentAt, type Database } from '../../operation/database.ts';
import { OK } from '../../operation/result.ts';
import { loggedCalendarOffset } from '../../operation/system/calendar.ts';
import { decodeScore, memberOfOrderKey } from '../../storage/entries/number-text.ts';
import { textOf } from '../../storage/values/item.ts';
import { PackedReader, packedText } from '../jobs/packed-text.ts';
import { queuePart } from '../jobs/stored-part.ts';
import { encodeScored } from '../sorted-sets/member.ts';
import { type DueSchedule, MAX_SCHEDULES_PER_ENTRY, type StoredScheduleRecord } from './views.ts';

/*
 * One sorted set orders the stored schedules of all queues by the calendar time at which the leader must look
 * at them. That is a schedule's next occurrence, unless the occurrence has yet to be computed, or its firing
 * was put off.
 *
 * After the calendar has moved back, the next occurrences may lie far ahead. So whenever the calendar offset
 * has changed, a sweep passes over the whole set, a few members in each entry, and makes those due that may
 * need a correction. It also removes the members of large deleted queues.
 */

const INDEX_KEY = '#schedules';
/**
 * A hash with the calendar offset of the last sweep, and the member at which it continues until it has ended.
 */
const SWEEP_KEY = '#schedulesweep';
const [OFFSET_FIELD, CURSOR_FIELD] = ['lead', 'from'];
const MAX_SWEPT_PER_ENTRY = 200;

/** The stored schedules that are due, and the time of the next one. */
export interface DueSchedules {
  readonly due: readonly DueSchedule[];
  /** The calendar time of the first schedule that is not among `due`; Infinity if there is none. */
  readonly nextAt: number;
  /** True if `fireschedules` must be sent although nothing is due. */
  readonly isSweeping: boolean;
}

export function readStoredRecord(system: Database, name: string, id: string): StoredScheduleRecord | null {
  return JSON.parse(queuePart(system, 'timetable', name).text(id) ?? 'null');
}

/** Sets the time at which a schedule is due. Null removes it from the index. */
export function setDue(system: Database, name: string, id: string, at: number | null): void {
  const member = packedText(name) + id;
  system.change(INDEX_KEY, 'zset', (index) => {
    index.changeWhole();
    if (at === null) index.delete(member);
    else index.set(member, encodeScored(at, null));
    return OK;
  });
}

/** Returns up to `max` schedules that are due at the calendar time `now`, the earliest first. */
export function dueSchedules(system: Database, now: number, max: number): DueSchedules {
  const index = contentAt(system, INDEX_KEY, 'zset');
  const isSweeping = index !== null && sweepCursor(system) !== null;
  const due: DueSchedule[] = [];
  for (const [place] of index?.order.walk() ?? []) {
    const at = decodeScore(textOf(index?.get(memberOfOrderKey(place)) ?? ''));
    if (at > now || due.length === max) return { due, nextAt: at, isSweeping };
    const [name, id] = parseMember(memberOfOrderKey(place));
    const bytes = queuePart(system, 'templates', name).text(id)?.length ?? 0;
    due.push({ name, id, record: readStoredRecord(system, name, id), bytes });
  }
  return { due, nextAt: Number.POSITIVE_INFINITY, isSweeping };
}

/** Continues the sweep, if one is needed. */
export function sweep(system: Database): void {
  const from = sweepCursor(system);
  if (from === null) return;
  const leadMs = loggedCalendarOffset(system) ?? 0;
  const now = system.time - leadMs;
  const index = contentAt(system, INDEX_KEY, 'zset');
  const members: (readonly [member: string, dueAt: number])[] = [];
  for (const [member, item] of index?.walk(index.rank(from)) ?? [])
    if (members.push([member, decodeScore(textOf(item))]) > MAX_SWEPT_PER_ENTRY) break;
  for (const [member, dueAt] of members.slice(0, MAX_SWEPT_PER_ENTRY)) {
    const [name, id] = parseMember(member);
    const record = readStoredRecord(system, name, id);
    if (record === null) setDue(system, name, id, null);
    else if (
      dueAt > now &&
      /* mark: sweeps-corrections */ ((record.leadMs ?? 0) < leadMs || dueAt !== record.next?.[0])
    )
      setDue(system, name, id, now);
  }
  storeSweep(system, members[MAX_SWEPT_PER_ENTRY]?.[0] ?? null);
}

/**
 * Removes the schedules of a queue that is about to be deleted. If they are too many for one entry, it starts
 * a sweep instead, which reads the schedules of all queues.
 */
export function removeFromIndex(system: Database, name: string): void {
  const { size, content } = queuePart(system, 'timetable', name);
  if (size > MAX_SCHEDULES_PER_ENTRY) storeSweep(system, '');
  else for (const [id] of content?.walk() ?? []) setDue(system, name, id, null);
}

/** Returns the member at which the sweep continues; null if none is needed. */
function sweepCursor(system: Database): string | null {
  const fields = contentAt(system, SWEEP_KEY, 'hash');
  if (Number(textOf(fields?.get(OFFSET_FIELD) ?? '0')) !== (loggedCalendarOffset(system) ?? 0)) return '';
  const cursor = fields?.get(CURSOR_FIELD);
  return cursor === undefined ? null : textOf(cursor);
}

function storeSweep(system: Database, cursor: string | null): void {
  const leadMs = loggedCalendarOffset(system) ?? 0;
  system.change(SWEEP_KEY, 'hash', (fields) => {
    fields.set(OFFSET_FIELD, String(leadMs));
    if (cursor === null) fields.delete(CURSOR_FIELD);
    else fields.set(CURSOR_FIELD, cursor);
    return OK;
  });
}

function parseMember(member: string): readonly [name: string, id: string] {
  const reader = new PackedReader(member);
  return [reader.text(), reader.rest()];
}
