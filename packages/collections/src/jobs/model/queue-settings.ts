import type { OptionNames } from '@smalti/core-internal';
import type { KvPlainCommand, KvResult } from '@smalti/keyspace/internal/wire';
import { CALL_OPTIONS, type CallOptions } from '../../calls/call-options.ts';
import { type Duration, isTemporalDuration } from '../../calls/durations.ts';
import { badOption, readOptions, toBoolean, toDuration, toNumber } from '../../calls/option-checks.ts';
import { type Changed, integerOf, isFinalError, subjectGuard } from '../../calls/results.ts';
import type { StoredKey } from '../../keys/stored-key.ts';
import { parseRateLimit, type RateLimit } from '../../rate-limits/rate-limit.ts';
import { Deadline } from '../../waiting/deadline.ts';
import { isVersionError } from './job-error.ts';
import { MAX_COUNT, parseMs, RESEND_DELAY_MS } from './job-options.ts';

/**
 * Limits that apply to all workers of a queue together. They are stored in the group, and a limit that is not
 * given keeps its stored value. `work` and `configure` both set them, and the last call wins.
 *
 * The limits count the jobs that hold a lease, not the handlers that are running. So the next job of a key
 * can start while the previous handler still runs. That happens if the handler continues after it has lost
 * its lease, or continues for more than `leaseMs` after its time limit.
 */
export interface QueueLimits {
  /**
   * At most `limit` attempts start within any `windowMs`. `false` removes the limit. When you change the
   * rate, the queue remembers only the starts within the old `windowMs`. A longer window can therefore begin
   * with a burst, which `pause({ forMs })` avoids.
   */
  readonly rateLimit?: RateLimit | false;
  /**
   * The maximum number of jobs with the same `key` that run at a time. Initially 1, which also keeps them in
   * order. A new value applies from a key's next start. After the value is lowered, the jobs that were ready
   * may start out of order.
   */
  readonly keyConcurrency?: number;
  /**
   * The maximum number of the queue's jobs that run at a time. `false` removes the limit. A free slot goes to
   * the job with the highest priority.
   */
  readonly queueConcurrency?: number | false;
  /**
   * At most `limit` jobs with the same `key` start within any `windowMs`. `false` removes the limit. Jobs
   * without a key are not limited, and a throttled key does not hold up the others. The queue remembers each
   * start for `windowMs`, which takes about 200 bytes of memory.
   *
   * A job that this limit holds back counts as `delayed`, and the key's later jobs as `waiting`. A new rate
   * applies from a key's next start, so a job that is already delayed waits as long as the old rate requires.
   * Call `retry(id)` to apply the new rate to that job.
   */
  readonly keyRateLimit?: RateLimit | false;
  /**
   * Dead jobs beyond these limits are deleted, oldest first. `false` removes the limits, so that all are
   * retained. That is the initial setting.
   */
  readonly keepDead?: DeadJobRetention | false;
}

/** The limits as `stats()` returns them. An optional limit is absent while it is not set. */
export interface QueueLimitStats {
  readonly rateLimit: RateLimit | null;
  readonly keyConcurrency: number;
  readonly queueConcurrency?: number;
  readonly keyRateLimit?: RateLimit;
  readonly keepDead?: DeadJobRetention;
}

/** How long dead jobs are retained, and how many. A limit that is left out does not apply. */
export interface DeadJobRetention {
  /** A job is deleted when it has been dead for this many milliseconds. */
  readonly maxAgeMs?: Duration;
  /** The queue retains at most this many dead jobs. */
  readonly maxJobs?: number;
}

export const QUEUE_LIMIT_OPTIONS: OptionNames<QueueLimits> = {
  rateLimit: true,
  keyConcurrency: true,
  queueConcurrency: true,
  keyRateLimit: true,
  keepDead: true,
};

/** The options of `pause`. */
export interface PauseOptions extends CallOptions {
  /**
   * The queue resumes by itself after this many milliseconds, unless another call of `pause` has paused it
   * for longer. Default: it stays paused until `resume`.
   */
  readonly forMs?: Duration;
}

/** The argument of `configure`. */
export interface QueueSettings extends Omit<QueueLimits, 'rateLimit'> {
  /** See {@link QueueLimits.rateLimit}. Null, which `stats()` returns for no limit, removes the limit too. */
  readonly rateLimit?: RateLimit | false | null;
  /** Whether the queue records events. `events()` turns this on. */
  readonly events?: boolean;
}

type ConfigureCommand = Extract<KvPlainCommand, { readonly op: 'configure' }>;
type SetLimitsCommand = Extract<KvPlainCommand, { readonly op: 'setlimits' }>;
type SettingsCommand = ConfigureCommand | SetLimitsCommand;

/** @throws SmaltiError `BAD_OPTION` */
export function configureCommand(
  at: StoredKey,
  { rateLimit, keyConcurrency, events }: QueueSettings,
  paused: boolean | null = null,
): ConfigureCommand {
  return {
    op: 'configure',
    name: at.key,
    paused,
    events: events === undefined ? null : toBoolean(at.where, 'events', events),
    keyConcurrency: keyConcurrency === undefined ? null : parseCount(at, 'keyConcurrency', keyConcurrency, 1),
    rate: parseRate(at, 'rateLimit', rateLimit === null ? false : rateLimit),
  };
}

function setLimitsCommand(
  at: StoredKey,
  limits: Omit<QueueLimits, 'rateLimit'>,
  pauseMs: number | null = null,
): SetLimitsCommand {
  const { queueConcurrency: slots, keyRateLimit, keepDead } = limits;
  const isUnlimited = slots === false || Number(slots) === Number.POSITIVE_INFINITY;
  return {
    op: 'setlimits',
    name: at.key,
    pauseMs,
    queueConcurrency:
      slots === undefined ? null : isUnlimited ? 0 : parseCount(at, 'queueConcurrency', slots, 1),
    keyRate: parseRate(at, 'keyRateLimit', keyRateLimit),
    keepDead: keepDead === undefined ? null : parseRetention(at, keepDead),
  };
}

/**
 * Returns the commands that store the settings that are given. The one that needs the newer state machine
 * version comes first, so that an older group stores nothing.
 *
 * @throws SmaltiError `BAD_OPTION`
 */
export function settingsCommands(at: StoredKey, settings: QueueSettings): readonly SettingsCommand[] {
  const setsAny = ({ op, name, ...fields }: SettingsCommand) =>
    Object.values(fields).some((each) => each !== null);
  return [setLimitsCommand(at, settings), configureCommand(at, settings)].filter(setsAny);
}

function parseCount(at: StoredKey, option: string, value: unknown, min: number): number {
  return at.whole(option, Math.min(toNumber(at.where, option, value), MAX_COUNT), min);
}

function parseRate(at: StoredKey, option: string, given: RateLimit | false | undefined) {
  if (given === undefined) return null;
  const { limit, windowMs } =
    given === false ? { limit: 0, windowMs: 1 } : parseRateLimit(`${at.where}: ${option}`, given);
  return [limit, windowMs] as const;
}

function parseRetention(at: StoredKey, given: DeadJobRetention | false): SetLimitsCommand['keepDead'] {
  if (given === false) return [0, null];
  const read =
    typeof given === 'object'
      ? readOptions(`${at.where}: keepDead`, given, { maxAgeMs: true, maxJobs: true })
      : {};
  const { maxAgeMs, maxJobs } = read;
  if (maxAgeMs === undefined && maxJobs === undefined)
    throw badOption(
      at.where,
      'keepDead',
      given,
      '{ maxAgeMs }, { maxJobs } or both, or false to retain all dead jobs',
    );
  const isLimit = (value: unknown): boolean =>
    value !== undefined && (isTemporalDuration(value) || Number(value) !== Number.POSITIVE_INFINITY);
  return [
    isLimit(maxAgeMs) ? parseMs(at.where, 'keepDead.maxAgeMs', maxAgeMs, 1) : 0,
    isLimit(maxJobs) ? parseCount(at, 'keepDead.maxJobs', maxJobs, 0) : null,
  ];
}

/** Sends the commands one after another. Without any, it changes nothing. */
export async function configure(
  at: StoredKey,
  commands: readonly SettingsCommand[],
  options: CallOptions,
): Promise<Changed> {
  let [index, changed] = [0, false];
  for (const command of commands.length > 0 ? commands : [configureCommand(at, {})]) {
    const { result, at: placed } = await at.execute(command, options);
    index = placed.index;
    changed ||= command.op === 'configure' ? parseConfigureResult(result).changed : integerOf(result) === 1;
  }
  return { at: index, changed };
}

export async function pause(at: StoredKey, options: PauseOptions): Promise<Changed> {
  const { forMs, ...call } = at.options(options, { ...CALL_OPTIONS, forMs: true });
  // A missing header of an HTTP response must not pause the queue for good.
  if (forMs === undefined && !(options != null && 'forMs' in options))
    return await configure(at, [configureCommand(at, {}, true)], call);
  const pauseMs = Math.ceil(Math.max(1, toDuration(at.where, 'forMs', forMs)));
  return await configure(at, [setLimitsCommand(at, {}, at.whole('forMs', pauseMs))], call);
}

export function parseConfigureResult(result: KvResult): {
  readonly changed: boolean;
  readonly lastSequence: number;
} {
  const [changed, lastSequence = 0] = result.kind === 'results' ? result.results.map(integerOf) : [];
  return { changed: changed === 1, lastSequence };
}

/**
 * Sends an idempotent command until the group has applied it, and logs the first failure. It keeps retrying
 * while the group still runs an older state machine version. If the process exited instead, it would halt the
 * rolling upgrade that it is waiting for.
 *
 * @param build is called for each try.
 * @param what the action, as the phrase that follows "cannot" in messages.
 * @throws SmaltiError `ABORTED`, or any error that retrying would not fix.
 */
export async function sendUntilApplied(
  at: StoredKey,
  build: () => KvPlainCommand,
  what: string,
  signal: AbortSignal | undefined,
): Promise<KvResult> {
  const options = signal === undefined ? {} : { signal };
  const checkSubject = subjectGuard(at.client);
  for (let isLogged = false; ; isLogged = true) {
    checkSubject();
    try {
      return (await at.execute(build(), options)).result;
    } catch (error) {
      if (isFinalError(error) && !isVersionError(error)) throw error;
      if (!isLogged)
        at.client.logger.warn(`${at.where}: could not ${what}, and will retry: ${(error as Error).message}`);
      await new Deadline(at.client.clock, options, String).wait(RESEND_DELAY_MS);
    }
  }
}
