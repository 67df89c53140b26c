import { addIntegers, type KvInteger } from '../../storage/values/integer.ts';
import { textOf } from '../../storage/values/item.ts';
import { contentAt, type Database } from '../database.ts';
import { OK } from '../result.ts';

/*
 * Dates are in calendar time: group time minus the calendar offset that the leader has logged. Before machine
 * version 5 there is no offset.
 */

/** The key of the hash in the system database that holds the calendar offset. */
export const CALENDAR_KEY = '#calendar';
const OFFSET_FIELD = 'lead';

/** Returns the calendar offset in milliseconds, or null if none was ever logged. */
export function loggedCalendarOffset({ system }: Database): number | null {
  const item = contentAt(system, CALENDAR_KEY, 'hash')?.get(OFFSET_FIELD);
  return item === undefined ? null : Number(textOf(item));
}

export function storeCalendarOffset({ system }: Database, leadMs: number): void {
  system.change(CALENDAR_KEY, 'hash', (calendar) => {
    calendar.set(OFFSET_FIELD, String(leadMs));
    return OK;
  });
}

/** Returns the calendar time of the current entry. */
export function calendarTime(database: Database): number {
  return database.time - (loggedCalendarOffset(database) ?? 0);
}

/**
 * Returns the group time at which the calendar will show `date`. A date near the 64-bit limit is returned
 * unchanged.
 */
export function groupTimeOf(database: Database, date: KvInteger): KvInteger {
  return addIntegers(date, loggedCalendarOffset(database) ?? 0) ?? date;
}
