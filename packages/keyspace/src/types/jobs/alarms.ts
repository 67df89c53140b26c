import { contentAt, type Database } from '../../operation/database.ts';
import { OK } from '../../operation/result.ts';
import { decodeScore, memberOfOrderKey } from '../../storage/entries/number-text.ts';
import { textOf } from '../../storage/values/item.ts';
import { encodeScored } from '../sorted-sets/member.ts';

/*
 * Queries never read a clock, so the end of a delay or of a lease shows only once an entry has advanced group
 * time. From state machine version 5, each queue therefore has an alarm: the next time at which it needs a
 * tick. Operations only move an alarm to an earlier time, so it may be too early, which costs one tick.
 * `tickQueues` sets the next one.
 */

/**
 * Each kind of alarm has a sorted set in the system database, with the time of each queue's alarm as a score.
 */
const ALARM_KEYS = { group: '#alarms', calendar: '#date-alarms', batch: '#batch-alarms' } as const;

/**
 * Alarms in calendar time serve `JobDates`. The alarms of batches are in group time, and `tickBatches`
 * handles them.
 */
type AlarmKind = keyof typeof ALARM_KEYS;

/**
 * Alarms are rounded up to a multiple of this, so that all queues together cause at most four ticks a second.
 */
export const ALARM_STEP_MS = 250;

/** Returns the time of the queue's alarm, or infinity. */
export function alarmOf(system: Database, name: string, kind: AlarmKind = 'group'): number {
  const item = contentAt(system, ALARM_KEYS[kind], 'zset')?.get(name);
  return item === undefined ? Number.POSITIVE_INFINITY : decodeScore(textOf(item));
}

/** Infinity removes the alarm. */
export function setAlarm(system: Database, name: string, at: number, kind: AlarmKind = 'group'): void {
  system.change(ALARM_KEYS[kind], 'zset', (alarms) => {
    if (Number.isFinite(at)) alarms.set(name, encodeScored(at, null));
    else alarms.delete(name);
    return OK;
  });
}

export function firstAlarm(
  system: Database,
  kind: AlarmKind = 'group',
): { readonly name: string; readonly at: number } | null {
  const place = contentAt(system, ALARM_KEYS[kind], 'zset')?.order.at(0)?.[0];
  return place === undefined
    ? null
    : { name: memberOfOrderKey(place), at: alarmOf(system, memberOfOrderKey(place), kind) };
}
