import { contentAt, type Database } from '../../operation/database.ts';
import { OK } from '../../operation/result.ts';
import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { keysWithPrefix } from '../../operation/system/keys-with-prefix.ts';
import { SINCE } from '../../operation/versions.ts';
import { textOf } from '../../storage/values/item.ts';
import { tickBatches } from '../batches/batch-ticks.ts';
import { ALARM_STEP_MS, firstAlarm, setAlarm } from './alarms.ts';
import { firstDateAlarm } from './job-dates.ts';
import { MAX_JOBS_PER_ENTRY, MoveBudget } from './job-options.ts';
import { jobsKey } from './queue-keys.ts';
import { StoredQueue } from './stored-queue.ts';

/**
 * One tick handles at most this many alarms and dead jobs together, and examines this many queues of an older
 * version.
 */
const MAX_WORK_PER_TICK = MAX_JOBS_PER_ENTRY;

/**
 * The queues that version 4 left have no alarms, so the first ticks of version 5 examine all queues. The only
 * field of this hash has the key of the last queue that was examined, and is empty once all were.
 */
const SCAN_KEY = '#alarm-scan';

function scanCursor(system: Database): string | null {
  const item = contentAt(system, SCAN_KEY, 'hash')?.get('');
  return item === undefined ? null : textOf(item);
}

function mustScan(system: Database): boolean {
  const cursor = scanCursor(system);
  if (cursor !== null) return cursor !== '';
  const prefix = jobsKey('');
  return system.typeOf(prefix) !== null || system.page(prefix, 1).keys[0]?.startsWith(prefix) === true;
}

/** Returns the group time at which {@link tickQueues} has something to do, or null. */
export function queueDeadline(system: Database, version: number): number | null {
  if (version >= SINCE.alarms && mustScan(system)) return system.time;
  let first: number | null = null;
  for (const alarm of [firstAlarm(system), firstDateAlarm(system), firstAlarm(system, 'batch')])
    if (alarm !== null && (first === null || alarm.at < first)) first = alarm.at;
  return first;
}

/** Handles the alarms that are due, and sets the next ones. */
export function tickQueues(system: Database): void {
  if (system.version < SINCE.alarms) return;
  if (mustScan(system)) scanQueues(system);
  applyDueDates(system);
  expireJobs(system);
  tickBatches(system);
}

/**
 * Buries the jobs that have passed their deadlines, and removes the dead jobs that are no longer retained.
 */
function expireJobs(system: Database): void {
  const budget = new MoveBudget();
  for (let left = MAX_WORK_PER_TICK; left > 0 && !budget.isSpent; left--) {
    const alarm = firstAlarm(system);
    if (alarm === null || alarm.at > system.time) return;
    const queue = new StoredQueue(system, alarm.name, budget);
    queue.deadlines.buryLate(budget);
    left -= queue.deadLetters.trim(left);
    setNextAlarm(system, queue);
  }
}

function applyDueDates(system: Database): void {
  for (const budget = new MoveBudget(); !budget.isSpent; budget.charge()) {
    const alarm = firstDateAlarm(system);
    if (alarm === null || alarm.at > system.time) return;
    const { dates } = new StoredQueue(system, alarm.name);
    dates.applyDue(budget);
    dates.setNextAlarm();
  }
}

function setNextAlarm(system: Database, { name, nextChange }: StoredQueue): void {
  const isAhead = nextChange > system.time && Number.isFinite(nextChange);
  // An overdue queue goes behind the others that are due, so that a long list of dead jobs does not hold them
  // up.
  setAlarm(
    system,
    name,
    isAhead ? coarseExpiry(nextChange, ALARM_STEP_MS) : Math.max(nextChange, system.time),
  );
}

function scanQueues(system: Database): void {
  let [cursor, left] = ['', MAX_WORK_PER_TICK];
  for (const key of keysWithPrefix(system, jobsKey(''), scanCursor(system))) {
    setNextAlarm(system, new StoredQueue(system, key.slice(1)));
    if (--left > 0) continue;
    cursor = key;
    break;
  }
  system.change(SCAN_KEY, 'hash', (scan) => {
    scan.set('', cursor);
    return OK;
  });
}
