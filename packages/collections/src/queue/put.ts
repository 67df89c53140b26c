import {
  type JobExtras,
  type JobTerms,
  type KvPlainCommand,
  type KvResult,
  MAX_JOB_KEY_BYTES,
  NO_EXTRAS,
  shownId,
} from '@smalti/keyspace/wire';
import type { Changed } from '../typed/keyspace-client.ts';
import { badOption } from '../typed/options.ts';
import { integerOf } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { toStored } from '../typed/texts.ts';
import { warnOfAccidentalKey, warnOnce } from '../typed/warnings.ts';
import { warnOfCappedBackoff, warnOfTimestamp } from './ineffective-options.ts';
import {
  type JobKey,
  type JobOptions,
  jobExtrasOf,
  jobTermsOf,
  milliseconds,
  type PutOptions,
} from './options.ts';

/** The result of `put`. `changed` is false for a duplicate. */
export interface PutResult extends Changed {
  /** The id of the job, or of the earlier job that it duplicates. It is null only during a rolling upgrade from state machine version 3. */
  readonly id: string | null;
}

/** The result of `putAll`. `changed` is true if at least one job was added. */
export interface PutAllResult extends Changed {
  /** One id for each value, as in {@link PutResult}. It is null only during a rolling upgrade from state machine version 3. */
  readonly ids: readonly string[] | null;
  /** The positions of the values that were not added, because an earlier job or an earlier value of this call holds their `dedupKey`. */
  readonly duplicates: readonly number[];
}

/** The options of a queue, which apply where a put sets none. */
export interface PutDefaults {
  readonly terms: JobTerms;
  readonly extras: JobExtras;
  /** The option as it was passed. */
  readonly backoff: JobOptions['backoff'];
}

const SHARED_KEY_EFFECTS = {
  key: 'unrelated jobs may wait for each other',
  dedupKey: 'unrelated jobs may be dropped as duplicates',
};

/**
 * Checks the options of a put, and returns the function that builds its command. State machine version 3 refuses `addjobs`, so that command is
 * used only if an option needs it.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function putCommand<V>(
  at: StoredKey,
  values: readonly V[],
  options: PutOptions<V>,
  defaults: PutDefaults,
): (payloads: readonly string[]) => KvPlainCommand {
  const { where } = at;
  const common = {
    name: at.key,
    delay: milliseconds(where, 'delayMs', options.delayMs ?? 0, 0),
    terms: jobTermsOf(where, options, defaults.terms),
  };
  const extras = jobExtrasOf(where, options, defaults.extras);
  const keys = keysOf(at, 'key', options.key, values);
  const dedupKeys = keysOf(at, 'dedupKey', options.dedupKey, values);
  const dedup = dedupOf(at, options.dedupUntil);
  if (options.dedupUntil !== undefined && options.dedupKey === undefined)
    throw badOption(where, 'dedupKey', undefined, 'given with dedupUntil');
  if (dedupKeys.length > 1 && typeof options.dedupKey !== 'function') {
    const expected = `a function that returns a key for each value: one key for ${values.length} values would drop all but the first`;
    throw badOption(where, 'dedupKey', options.dedupKey, expected);
  }
  if (dedupKeys.length > 1 && dedupKeys.every((key) => key === dedupKeys[0]))
    warnOnce(
      at,
      'batch',
      () =>
        `dedupKey returned the same key for all ${values.length} values of a putAll, so at most the first is added`,
    );
  warnOfTimestamp(at, common.delay);
  warnOfCappedBackoff(at, options.backoff ?? defaults.backoff, extras.backoff, common.terms);
  if (extras === NO_EXTRAS && keys.length === 0 && dedupKeys.length === 0)
    return (payloads) => ({ op: 'putjobs', ...common, payloads });
  return (payloads) => ({ op: 'addjobs', ...common, extras, ...dedup, keys, dedupKeys, payloads });
}

function keysOf<V>(
  at: StoredKey,
  option: keyof typeof SHARED_KEY_EFFECTS,
  given: JobKey<V> | undefined,
  values: readonly V[],
): string[] {
  if (given === undefined) return [];
  const { where } = at;
  return values.map((value) => {
    const key = toStored(typeof given === 'function' ? given(value) : given, `${where}: ${option}`);
    warnOfAccidentalKey(at, option, key, SHARED_KEY_EFFECTS[option]);
    if (key.length > 0 && key.length <= MAX_JOB_KEY_BYTES) return key;
    throw badOption(where, `the length of ${option}`, key.length, `from 1 to ${MAX_JOB_KEY_BYTES} bytes`);
  });
}

function dedupOf(at: StoredKey, until: PutOptions['dedupUntil'] = 'finished') {
  const { where } = at;
  if (until === 'finished' || until === 'started') return { dedupUntil: until, dedupMs: null };
  if (typeof until !== 'object')
    throw badOption(where, 'dedupUntil', until, "'finished', 'started' or { afterMs }");
  const dedupMs = milliseconds(where, 'dedupUntil.afterMs', until.afterMs, 1);
  const unknown = Object.keys(until).find((name) => name !== 'afterMs');
  if (unknown !== undefined)
    warnOnce(at, 'dedupUntil', () => `dedupUntil.${unknown} is unknown, and has no effect`);
  return { dedupUntil: 'finished', dedupMs } as const;
}

/** Reads the result of `addjobs`, of `putjobs` or of its fallback `put`. Within a transaction the result is a placeholder. */
export function putResultOf(result: KvResult, count: number): Omit<PutAllResult, 'at'> {
  if (result.kind === 'value')
    return {
      changed: true,
      ids: Array.from({ length: count }, (_, place) => `${result.value}-${place}`),
      duplicates: [],
    };
  if (result.kind !== 'scored') return { changed: integerOf(result) > 0, ids: null, duplicates: [] };
  const members = result.members.filter((each) => each !== null);
  return {
    changed: members.some(({ score }) => score === 1),
    ids: members.map(({ member }) => shownId(member)),
    duplicates: members.flatMap(({ score }, place) => (score === 1 ? [] : [place])),
  };
}
