import { SmaltiError } from '@smalti/core';
import type { OptionNames } from '@smalti/core-internal';
import {
  formatJobId,
  type JobExtras,
  type JobTerms,
  type KvPlainCommand,
  latin1Of,
  MAX_JOB_KEY_BYTES,
  MAX_SCHEDULE_VALUE_BYTES,
  RANDOM_ID_BYTES,
  type StoredSchedulePage,
  type ValueOrigin,
} from '@smalti/keyspace/internal/wire';
import {
  CALL_OPTIONS,
  type CallOptions,
  pickCallOptions,
  type ReadOptions,
} from '../../calls/call-options.ts';
import { badOption, checkIterable, readOptions, toList } from '../../calls/option-checks.ts';
import { type Changed, integerOf, parseJson, textIn, valuesOf } from '../../calls/results.ts';
import { type Name, toStored, toText } from '../../calls/stored-text.ts';
import { allResolved, whenResolved } from '../../calls/when-resolved.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import type { Values } from '../../keys/values.ts';
import { JOB_OPTIONS, PRODUCER_OPTIONS, resolveJobExtras, resolveJobTerms } from '../model/job-options.ts';
import type { PutDefaults, PutResult } from '../model/put.ts';
import { planStored } from './plans.ts';
import { toScheduleState } from './schedule-state.ts';
import type {
  Interval,
  ScheduleState,
  SetScheduleOptions,
  StoredScheduleEntry,
  StoredScheduleInfo,
  StoredScheduleOptions,
} from './schedule-types.ts';
import {
  decodeScheduleValue,
  type ReadValue,
  type ScheduleValue,
  toScheduleValue,
} from './schedule-values.ts';
import { resolveTiming, TIMING_OPTIONS } from './timing.ts';

/* The implementation of `StoredSchedules`, and of `runSchedule`. */

/** A bulk call is split into commands of this size, which every node applies without a noticeable pause. */
const SCHEDULES_PER_COMMAND = 250;
const BYTES_PER_COMMAND = 512 * 1024;
const SCHEDULES_PER_PAGE = 100;

const STORED_OPTIONS: OptionNames<StoredScheduleOptions> = {
  ...TIMING_OPTIONS,
  ...JOB_OPTIONS,
  ...PRODUCER_OPTIONS,
};

/** The queue that stored schedules feed. */
export interface FedQueue<V> {
  readonly at: StoredKey;
  readonly values: Values<V>;
  readonly defaults: Pick<PutDefaults, 'terms' | 'extras'>;
}

type Entry<V> = StoredScheduleEntry<V, string | Interval>;
type ScheduleToStore = Extract<KvPlainCommand, { readonly op: 'setschedules' }>['schedules'][number];
type ParsedEntry = ScheduleToStore & ScheduleValue;

export function setSchedule<V>(
  queue: FedQueue<V>,
  entry: Pick<Entry<V>, 'id' | 'expression' | 'value'>,
  options: SetScheduleOptions,
): Promise<Changed> {
  const read = queue.at.options(options, { ...STORED_OPTIONS, ...CALL_OPTIONS });
  const { signal, timeoutMs, ...stored } = read;
  return setSchedules(queue, [{ ...stored, ...entry }], pickCallOptions(read));
}

export async function setSchedules<V>(
  queue: FedQueue<V>,
  entries: Iterable<Entry<V>>,
  options: CallOptions,
): Promise<Changed> {
  const { at } = queue;
  const given = [...checkIterable(at.where, 'the list of schedules', entries, '{ id, expression, value }')];
  const commands: { op: 'setschedules'; name: string; schedules: ScheduleToStore[]; origin: ValueOrigin }[] =
    [];
  let bytes = 0;
  // An entry may have to read its schedule, so the entries of a page are parsed together.
  for (let from = 0; from < given.length; from += SCHEDULES_PER_PAGE) {
    const page = allResolved(given.slice(from, from + SCHEDULES_PER_PAGE), (each) =>
      parseEntry(queue, each, options),
    );
    for (const { origin, ...setting } of page instanceof Promise ? await page : page) {
      const last = commands.at(-1);
      bytes += setting.payload.length;
      if (
        last?.origin === origin &&
        last.schedules.length < SCHEDULES_PER_COMMAND &&
        bytes <= BYTES_PER_COMMAND
      )
        last.schedules.push(setting);
      else {
        commands.push({ op: 'setschedules', name: at.key, schedules: [setting], origin });
        bytes = setting.payload.length;
      }
    }
  }
  return await sendEach(at, commands, options);
}

function parseEntry<V>(
  queue: FedQueue<V>,
  entry: Entry<V>,
  call: CallOptions,
): ParsedEntry | Promise<ParsedEntry> {
  const { at, values, defaults } = queue;
  if (typeof entry !== 'object' || entry === null)
    throw badOption(at.where, 'a schedule', entry, '{ id, expression, value }');
  const { id: givenId, expression, value, ...given } = entry;
  const id = toStoredId(at, givenId);
  const where = describeSchedule(at, id);
  const options = readOptions(where, given, STORED_OPTIONS);
  const { text: spec, skipAfterMs } = resolveTiming(where, expression, options);
  const terms = resolveJobTerms(where, options, defaults.terms);
  const extras = resolveJobExtras(where, options, defaults.extras);
  const withPayload = ({ payload, origin }: ScheduleValue): ParsedEntry => {
    if (payload.length <= MAX_SCHEDULE_VALUE_BYTES)
      return { id, spec, skipAfterMs, terms, extras, payload, origin };
    throw badOption(
      where,
      'the size of the value',
      payload.length,
      `at most ${MAX_SCHEDULE_VALUE_BYTES} bytes`,
    );
  };
  const readStored = async () => (await readPage(queue, id, 1, call)).stored.find((each) => each.id === id);
  return whenResolved(toScheduleValue(at, values, { id, value }, readStored), withPayload);
}

export function deleteSchedules(
  at: StoredKey,
  given: Name | readonly Name[],
  options: CallOptions,
): Promise<Changed> {
  const ids = toList(given).map((id) => toStoredId(at, id));
  const commands: KvPlainCommand[] = [];
  for (let from = 0; from < ids.length; from += SCHEDULES_PER_COMMAND)
    commands.push({
      op: 'deleteschedules',
      name: at.key,
      ids: ids.slice(from, from + SCHEDULES_PER_COMMAND),
    });
  return sendEach(at, commands, options);
}

/** Sends one command at a time, so that other writes get their turn. */
async function sendEach(
  at: StoredKey,
  commands: readonly KvPlainCommand[],
  options: CallOptions,
): Promise<Changed> {
  let all = null as Changed | null;
  for (const command of commands) {
    const one = await at.change(command, options);
    all = all?.changed ? { ...one, changed: true } : one;
  }
  return all ?? (await at.nothing(options));
}

/** @param id null for the queue's declared schedule. */
export async function runNow(at: StoredKey, id: Name | null, options: CallOptions): Promise<PutResult> {
  const stored = id === null ? '' : toStoredId(at, id);
  const random = latin1Of(at.client.random.bytes(RANDOM_ID_BYTES), 0);
  const placed = await at.execute({ op: 'runschedule', name: at.key, id: stored, random }, options);
  const jobId = textIn(placed.result);
  if (jobId !== null) return { at: placed.at.index, changed: true, id: formatJobId(jobId) };
  throw notFoundError(at, stored);
}

export async function setPaused(
  at: StoredKey,
  id: Name,
  paused: boolean,
  options: CallOptions,
): Promise<Changed> {
  const stored = toStoredId(at, id);
  const placed = await at.execute({ op: 'pauseschedule', name: at.key, id: stored, paused }, options);
  if (placed.result.kind !== 'integer') throw notFoundError(at, stored);
  return { at: placed.at.index, changed: integerOf(placed.result) > 0 };
}

function notFoundError(at: StoredKey, stored: string): SmaltiError {
  const text =
    stored === ''
      ? `${at.where}: schedule not found; schedules() lists the names, and the property stored of schedule() resolves once it exists`
      : `${describeSchedule(at, stored)}: not found; schedules.list() lists the ids`;
  return new SmaltiError('REJECTED', text, { outcome: 'not-applied', details: { reason: 'refused' } });
}

export async function getSchedule<V>(
  queue: FedQueue<V>,
  id: Name,
  options: ReadOptions,
): Promise<StoredScheduleInfo<V> | undefined> {
  const stored = toStoredId(queue.at, id);
  const page = await readPage(queue, stored, 1, options);
  return page.stored[0]?.id === stored ? page.infos[0] : undefined;
}

export async function* listSchedules<V>(
  queue: FedQueue<V>,
  options: ReadOptions,
): AsyncGenerator<StoredScheduleInfo<V>[]> {
  for (let from: string | null = ''; from !== null;) {
    const { infos, next }: Page<V> = await readPage(queue, from, SCHEDULES_PER_PAGE, options);
    yield infos;
    from = next;
  }
}

/** The ids are in their stored form. */
interface Page<V> {
  readonly infos: StoredScheduleInfo<V>[];
  readonly stored: readonly ReadValue[];
  readonly next: string | null;
}

async function readPage<V>(
  { at, values }: FedQueue<V>,
  from: string,
  count: number,
  options: ReadOptions,
): Promise<Page<V>> {
  const { result } = await at.query({ op: 'storedschedules', name: at.key, from, count }, options);
  const [json = result, payloads = result] = result.kind === 'results' ? result.results : [];
  const page = parseJson<StoredSchedulePage>(json);
  const stored = page.schedules.map(({ id, origin }, place) => ({
    key: at.key,
    id,
    origin,
    payload: valuesOf(payloads)[place] ?? '',
  }));
  const infos = page.schedules.map((record, place) => {
    const state = toScheduleState(at.client, { ...record, next: nextOccurrenceOf(record, page) });
    return {
      id: toText(record.id),
      ...state,
      value: decodeScheduleValue(values, stored[place] as ReadValue),
      paused: record.isPaused === true,
      options: toJobOptions(state, record.job),
    };
  });
  return { infos, stored, next: page.next };
}

/** A stored 0 means that a job option is not set, except for the two options that accept 0. */
function toJobOptions(
  { timeZone, graceMs, missed, overlap = 'queue' }: ScheduleState,
  { backoff, priority, keepResultMs, ...others }: JobTerms & JobExtras,
): StoredScheduleOptions {
  const given = Object.fromEntries(Object.entries(others).filter(([, value]) => value > 0));
  const options = { timeZone, graceMs, missed, overlap, priority, keepResultMs, ...given };
  if (backoff === null) return options;
  const { delayMs, maxDelayMs, jitterPercent } = backoff;
  const isFixed = delayMs === maxDelayMs && jitterPercent === 0;
  return { ...options, backoff: isFixed ? delayMs : { delayMs, maxDelayMs, jitter: jitterPercent / 100 } };
}

/** Returns a stored schedule's next occurrence. If the leader has yet to compute it, this process does. */
export function nextOccurrenceOf(
  record: StoredSchedulePage['schedules'][number],
  { leadMs, time }: StoredSchedulePage,
): StoredSchedulePage['schedules'][number]['next'] {
  try {
    return record.changedAt === undefined ? record.next : planStored('', record, leadMs, time).next;
  } catch {
    // One unreadable schedule must not keep the others from being listed.
    return null;
  }
}

function toStoredId(at: StoredKey, id: Name): string {
  const stored = toStored(id, `${at.where}: the id of a schedule`);
  if (stored.length > 0 && stored.length <= MAX_JOB_KEY_BYTES) return stored;
  throw badOption(
    at.where,
    'the length of the id of a schedule',
    stored.length,
    `from 1 to ${MAX_JOB_KEY_BYTES} bytes`,
  );
}

function describeSchedule(at: StoredKey, id: string): string {
  return `${at.where}: schedule ${toText(id)}`;
}
