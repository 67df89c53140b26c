import { addIntegers, type KvInteger } from '../../storage/values/integer.ts';
import { textOf } from '../../storage/values/item.ts';
import { contentAt, type Database } from '../database.ts';
import { OK } from '../result.ts';

/* Dates are in calendar time: group time minus the lead that the leader has logged. Before machine version 5 there is no lead. */

/** The key of the hash in the system database that holds the lead. */
export const CALENDAR_KEY = '#calendar';
const LEAD_FIELD = 'lead';

/** Returns the lead in milliseconds, or null if none was ever logged. */
export function loggedLead({ system }: Database): number | null {
  const item = contentAt(system, CALENDAR_KEY, 'hash')?.get(LEAD_FIELD);
  return item === undefined ? null : Number(textOf(item));
}

export function storeLead({ system }: Database, leadMs: number): void {
  system.change(CALENDAR_KEY, 'hash', (calendar) => {
    calendar.set(LEAD_FIELD, String(leadMs));
    return OK;
  });
}

/** Returns the calendar time of the current entry. */
export function calendarTime(database: Database): number {
  return database.time - (loggedLead(database) ?? 0);
}

/** Returns the group time at which the calendar will show `date`. A date near the 64-bit limit is returned unchanged. */
export function groupTimeOf(database: Database, date: KvInteger): KvInteger {
  return addIntegers(date, loggedLead(database) ?? 0) ?? date;
}
