import { parseIsoTime, tagOf } from '@smalti/core-internal';
import {
  formatJobId,
  type JobExtras,
  type JobTerms,
  type KvPlainCommand,
  type KvResult,
  MAX_JOB_KEY_BYTES,
  MAX_LINKED_JOBS_PER_PUT,
  withValueOrigin,
} from '@smalti/keyspace/internal/wire';
import { dateOfTemporal, isTemporalDuration, type Time } from '../../calls/durations.ts';
import { badOption, readOptions } from '../../calls/option-checks.ts';
import { type Changed, integerOf } from '../../calls/results.ts';
import { toStored } from '../../calls/stored-text.ts';
import { warnOfAccidentalKey, warnOnce } from '../../calls/warnings.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { Batch, linkedPutOp, parseRunReference } from './batch.ts';
import { warnOfCappedBackoff } from './ineffective-options.ts';
import {
  type JobKey,
  type JobOptions,
  type PutOptions,
  parseMs,
  resolveJobExtras,
  resolveJobTerms,
} from './job-options.ts';
import type { Payloads } from './payloads.ts';
import { checkStartWindow } from './start-window.ts';
import type { JobTracing } from './tracing.ts';

/**
 * The result of `put`. `changed` is false for a duplicate, and true if `debounceMs` has replaced the value of
 * a job.
 */
export interface PutResult extends Changed {
  /**
   * The id of the job, or of the earlier job that it duplicates. It is null only if the job was not added
   * because its batch was cancelled.
   */
  readonly id: string | null;
}

/** The result of `putAll`. `changed` is true if at least one job was added. */
export interface PutAllResult extends Changed {
  /**
   * One id for each value, as in {@link PutResult}. `ids` is null only if the jobs were not added
   * because their batch was cancelled.
   */
  readonly ids: readonly string[] | null;
  /**
   * The positions of the values that were not added, because an earlier job or an earlier value of this call
   * holds their `dedupKey`.
   */
  readonly duplicates: readonly number[];
}

/** The options of a queue, which apply where a put sets none. */
export interface PutDefaults {
  readonly terms: JobTerms;
  readonly extras: JobExtras;
  /** The option as it was passed. */
  readonly backoff: JobOptions['backoff'];
  readonly tracing: JobTracing | null;
}

/**
 * Each of these options decides when a job is due, or how long it holds its key, so it cannot be combined
 * with the listed ones.
 */
const CONFLICTING_OPTIONS = {
  runAt: ['delayMs'],
  debounceMs: ['delayMs', 'runAt', 'dedupUntil', 'batch', 'after'],
} as const;
/** A smaller `runAt` would be before 1973, so it is probably in seconds, or a delay. */
const MIN_RUN_AT_MS = 1e11;
/** A greater `runAt` would be after the year 5000, so it is probably in microseconds. */
const MAX_RUN_AT_MS = 1e14;

const SHARED_KEY_WARNINGS = {
  key: 'unrelated jobs may wait for each other',
  dedupKey: 'unrelated jobs may be dropped as duplicates',
  batch: 'unrelated jobs may share a batch',
};

/**
 * Checks the options of a put, and returns the function that builds its command.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function preparePut<V>(
  at: StoredKey,
  values: readonly V[],
  options: PutOptions<V>,
  defaults: PutDefaults,
): (stored: Payloads) => KvPlainCommand {
  const { where } = at;
  for (const option of ['runAt', 'debounceMs'] as const) {
    const other =
      options[option] === undefined
        ? undefined
        : CONFLICTING_OPTIONS[option].find((name) => options[name] !== undefined);
    if (other !== undefined) throw badOption(where, other, options[other], `omitted if ${option} is given`);
  }
  const replaces = options.debounceMs !== undefined;
  const common = {
    name: at.key,
    delay: parseMs(where, replaces ? 'debounceMs' : 'delayMs', options.debounceMs ?? options.delayMs ?? 0, 0),
    terms: resolveJobTerms(where, options, defaults.terms),
  };
  const extras = resolveJobExtras(where, options, defaults.extras);
  const keys = resolveKeys(at, 'key', options.key, values);
  const dedupKeys = resolveKeys(at, 'dedupKey', options.dedupKey, values);
  const dedup = parseDedup(at, replaces ? 'started' : options.dedupUntil);
  if ((replaces || options.dedupUntil !== undefined) && options.dedupKey === undefined)
    throw badOption(where, 'dedupKey', undefined, `given with ${replaces ? 'debounceMs' : 'dedupUntil'}`);
  if (dedupKeys.length > 1 && typeof options.dedupKey !== 'function') {
    const expected = `a function that returns a key for each value: one key for ${values.length} values would drop all but the first`;
    throw badOption(where, 'dedupKey', options.dedupKey, expected);
  }
  if (dedupKeys.length > 1 && dedupKeys.every((key) => key === dedupKeys[0]))
    warnOnce(
      at,
      'batch',
      () =>
        `dedupKey returned the same key for all ${values.length} values of a putAll, so at most the ${replaces ? 'last' : 'first'} is added`,
    );
  warnOfCappedBackoff(at, options.backoff ?? defaults.backoff, extras.backoff, common.terms);
  const runAt = options.runAt === undefined ? null : parseRunAt(where, options.runAt);
  const trace = defaults.tracing?.capture() ?? '';
  const linked = parseLinkedFields(at, options, common.delay, runAt);
  if (linked !== null && values.length > MAX_LINKED_JOBS_PER_PUT) {
    const expected = `at most ${MAX_LINKED_JOBS_PER_PUT} with batch, after or a deadline: use several calls`;
    throw badOption(where, 'the number of values', values.length, expected);
  }
  // The node draws the random part of the ids.
  const added = { at: runAt, replaces, random: '' };
  return ({ payloads, origin }) => ({
    ...(linked ?? { op: 'enqueue' }),
    ...common,
    extras,
    ...dedup,
    keys,
    dedupKeys,
    payloads,
    trace: withValueOrigin(trace, origin),
    ...added,
  });
}

export function parseRunAt(where: string, time: Time, option = 'runAt'): number {
  const given = dateOfTemporal(time);
  if (tagOf(given).startsWith('Temporal.')) {
    const advice = isTemporalDuration(given)
      ? 'add it to Temporal.Now.instant()'
      : 'call toZonedDateTime(timeZone)';
    throw badOption(where, option, given, `an exact time, such as a Date or a Temporal.Instant: ${advice}`);
  }
  const isoTime = typeof given === 'string' ? parseIsoTime(given.trim()) : null;
  const ms = isoTime ?? Number(given);
  const isDate = isoTime !== null || (typeof given === 'object' && !Array.isArray(given));
  if ((isDate || ms >= MIN_RUN_AT_MS) && ms <= MAX_RUN_AT_MS) return Math.max(0, Math.ceil(ms));
  const expected =
    'a valid Date, milliseconds since 1970 (a number before 1973 is taken for a mistake), or an existing date with a time zone such as 2027-01-31T09:00:00Z';
  throw badOption(
    where,
    option,
    given,
    option === 'runAt' ? `${expected}; for a delay, use delayMs` : expected,
  );
}

/** Returns the fields that `putlinked` has beyond those of `enqueue`; null if the options need none. */
function parseLinkedFields<V>(at: StoredKey, options: PutOptions<V>, delayMs: number, runAt: number | null) {
  const [{ where }, { onBatchFailure = 'die', startWithinMs }] = [at, options];
  if (onBatchFailure !== 'die' && onBatchFailure !== 'run')
    throw badOption(where, 'onBatchFailure', onBatchFailure, "'die' or 'run'");
  if (options.onBatchFailure !== undefined && options.after === undefined)
    throw badOption(
      where,
      'after',
      undefined,
      'given with onBatchFailure, which is an option of the held job',
    );
  if ((options.batch ?? options.after ?? startWithinMs ?? options.startBy) === undefined) return null;
  const [batch, after] = [
    parseBatchOption(where, 'batch', options.batch),
    parseBatchOption(where, 'after', options.after),
  ];
  if (batch !== null) warnOfAccidentalKey(at, 'batch', batch.name, SHARED_KEY_WARNINGS.batch);
  const startWithin = startWithinMs === undefined ? null : parseMs(where, 'startWithinMs', startWithinMs, 1);
  const startBy = options.startBy === undefined ? null : parseRunAt(where, options.startBy, 'startBy');
  checkStartWindow(at, { delayMs, runAt, startWithin, startBy });
  return {
    op: linkedPutOp(options.batch),
    batch,
    after,
    runsAnyway: onBatchFailure === 'run',
    startWithin,
    startBy,
  } as const;
}

function parseBatchOption(where: string, option: string, given: string | Batch | undefined) {
  if (given instanceof Batch) return parseRunReference(where, option, given.name, given.run);
  return given === undefined ? null : parseRunReference(where, option, given);
}

function resolveKeys<V>(
  at: StoredKey,
  option: keyof typeof SHARED_KEY_WARNINGS,
  given: JobKey<V> | undefined,
  values: readonly V[],
): string[] {
  if (given === undefined) return [];
  const { where } = at;
  return values.map((value) => {
    const key = toStored(typeof given === 'function' ? given(value) : given, `${where}: ${option}`);
    warnOfAccidentalKey(at, option, key, SHARED_KEY_WARNINGS[option]);
    if (key.length > 0 && key.length <= MAX_JOB_KEY_BYTES) return key;
    throw badOption(where, `the length of ${option}`, key.length, `from 1 to ${MAX_JOB_KEY_BYTES} bytes`);
  });
}

function parseDedup(at: StoredKey, until: PutOptions['dedupUntil'] = 'finished') {
  const { where } = at;
  if (until === 'finished' || until === 'started') return { dedupUntil: until, dedupMs: null };
  if (typeof until !== 'object')
    throw badOption(where, 'dedupUntil', until, "'finished', 'started' or { afterMs }");
  const dedupMs = parseMs(where, 'dedupUntil.afterMs', until.afterMs, 1);
  readOptions(`${where}: dedupUntil`, until, { afterMs: true });
  return { dedupUntil: 'finished', dedupMs } as const;
}

/** Reads the result of a put. Within a transaction the result is a placeholder. */
export function parsePutResult(result: KvResult): Omit<PutAllResult, 'at'> {
  if (result.kind !== 'scored') return { changed: integerOf(result) > 0, ids: null, duplicates: [] };
  const members = result.members.filter((each) => each !== null);
  return {
    changed: members.some(({ score }) => score === 1),
    ids: members.map(({ member }) => formatJobId(member)),
    duplicates: members.flatMap(({ score }, place) => (score === 1 ? [] : [place])),
  };
}
