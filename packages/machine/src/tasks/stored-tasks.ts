// These functions let the command line validate, summarize and hold the scheduled tasks of a service that is
// not running, as in a dump or a backup. To *hold* the tasks is to keep all of them from starting. The
// functions need no definition of the service, and take the keys and values of the store, which are binary
// strings.
import { parseTiming } from '@smalti/collections/internal/cron';
import { isBytes } from '@smalti/core/internal';
import { isOptionsObject } from '@smalti/core-internal';
import { encodeWrites } from '../formats/service-codecs.ts';
import { decodeText, encodeText } from '../values/binary-string.ts';
import { decodeStored, encodeStored, orderedInputCodec, valueCodec } from '../values/value-codec.ts';
import { SLOT_KEY_PATTERN, STARTS_MAP } from './rate-limits.ts';
import { occurrenceKey, type RepetitionRow } from './repetitions.ts';
import { DUE_MAP, HOLD_MAP, indexRows, REPEAT_MAP, TASKS_MAP, toTask } from './tasks.ts';

const MAX_SUMMARY_KEYS = 5;
/** A `Date` cannot hold a later time. */
const MAX_DATE_MS = 8.64e15;

export interface TaskSummary {
  readonly isHeld: boolean;
  /** The wall-clock time of the first task that is not due yet. */
  readonly nextAt: number | null;
  /**
   * The tasks that a leader would run at once, or that have had an attempt, by their command or action, with
   * the first few keys.
   */
  readonly due: { name: string; count: number; keys: string[] }[];
}

type Check = (value: unknown) => boolean;
const isText: Check = (value) => typeof value === 'string';
const isNatural: Check = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
const isDate: Check = (value) => isNatural(value) && (value as number) <= MAX_DATE_MS;
const orNull =
  (check: Check): Check =>
  (value) =>
    value === null || check(value);
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const tuple =
  (...checks: Check[]): Check =>
  (value) =>
    Array.isArray(value) && checks.every((check, at) => check(value[at]));

const isTaskRow = tuple(isText, isText, isBytes, isNatural, orNull(isNatural), isNatural, orNull(isText));
const isIndexRow = orNull(tuple(isText, isNatural, optional(isNatural)));
const REPETITION_FIELDS: Readonly<Record<keyof RepetitionRow, Check>> = {
  spec: isText,
  next: orNull(tuple(isDate, Number.isFinite)),
  last: orNull(isDate),
  lastRun: optional(orNull(isDate)),
  ranUntil: optional(isDate),
  createdAt: isDate,
  leadMs: isNatural,
  input: isBytes,
  skipped: (value) => Array.isArray(value) && value.every(isDate),
};

/** Returns the logged writes that hold the tasks from this group time on. */
export function holdCommand(time: number): Uint8Array {
  const keys = [[`${HOLD_MAP}\0`, encodeStored([Math.floor(time)])]] as const;
  return encodeWrites('@control', 0, valueCodec.encode('done'), { ranges: [], keys });
}

/**
 * Returns the rows of the index that belong to this row.
 * @throws if the row is of a known hidden map, and is malformed.
 */
export function checkHiddenRow(storeKey: string, stored: string): [key: string, value: string][] {
  const [[map, key], value] = [splitKey(storeKey), decodeStored(stored)];
  const demand = (isValid: boolean, expected: string): void => {
    if (!isValid) throw new TypeError(`a row of the map ${map} must have ${expected}`);
  };
  if (map === HOLD_MAP) demand(key === '' && tuple(isDate)(value), 'an empty key and the value [time]');
  if (map === STARTS_MAP)
    demand(SLOT_KEY_PATTERN.test(key) && isDate(value), 'a name and a number as its key, and a time');
  if (map === DUE_MAP)
    demand(
      isIndexRow(value) && (value !== null) === key.startsWith('p'),
      'the value [id, attempts], or null for a failed task',
    );
  if (map === REPEAT_MAP) {
    for (const [field, check] of Object.entries(REPETITION_FIELDS))
      demand(isOptionsObject(value) && check(value[field]), `a valid field ${field}`);
    parseTiming(`the repetition ${key}`, (value as RepetitionRow).spec);
    demand(isInput((value as RepetitionRow).input), 'an encoded input');
  }
  if (map !== TASKS_MAP) return [];
  demand(isTaskRow(value), 'the value [id, name, input, dueAt, nextAt, attempts, error]');
  const task = toTask(key, value);
  demand(isInput(task.input), 'an encoded input');
  return indexRows(task).map(([each, due]) => [encodeText(`${DUE_MAP}\0${each}`), encodeStored(due)]);
}

/**
 * Finds the tasks that would run if a state with the group time `time` were started at `wallNow`. It ignores
 * the rows of other maps.
 */
export async function summarizeTasks(
  rows: AsyncIterable<readonly [string, string]> | Iterable<readonly [string, string]>,
  time: number,
  wallNow: number,
): Promise<TaskSummary> {
  const due = new Map<string, TaskSummary['due'][number]>();
  let [isHeld, nextAt] = [false, Number.POSITIVE_INFINITY];
  const add = (name: string, key: string, at: number, now: number): void => {
    if (at > now) {
      nextAt = Math.min(nextAt, wallNow + at - now);
      return;
    }
    const named = due.get(name) ?? { name, count: 0, keys: [] };
    if (++named.count <= MAX_SUMMARY_KEYS) named.keys.push(key);
    due.set(name, named);
  };
  for await (const [storeKey, stored] of rows) {
    const [map, key] = splitKey(storeKey);
    if (map === HOLD_MAP) isHeld = true;
    else if (map === TASKS_MAP) {
      const task = toTask(key, decodeStored(stored));
      // The old cluster may have finished a task that it had begun.
      if (task.nextAt !== null)
        add(task.name, key, task.attempts > 0 ? 0 : task.nextAt, Math.max(time, wallNow));
    } else if (map === REPEAT_MAP) {
      const { next, leadMs } = decodeStored(stored) as RepetitionRow;
      if (next !== null) add(key, occurrenceKey(key, next), next[0], Math.max(time - leadMs, wallNow));
    }
  }
  return { isHeld, nextAt: nextAt <= MAX_DATE_MS ? nextAt : null, due: [...due.values()] };
}

function splitKey(storeKey: string): [map: string, key: string] {
  const end = storeKey.indexOf('\0');
  return [storeKey.slice(0, end), decodeText(storeKey.slice(end + 1))];
}

function isInput(bytes: Uint8Array): boolean {
  try {
    orderedInputCodec.decode(bytes);
    return true;
  } catch {
    return false;
  }
}
