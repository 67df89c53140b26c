import { type OptionNames, SmaltiError } from '@smalti/core';
import type { KvPlainCommand, KvResult } from '@smalti/keyspace/wire';
import type { CallOptions, Changed } from '../typed/keyspace-client.ts';
import { badOption, toNumber } from '../typed/options.ts';
import { type RateLimit, rateLimitOf } from '../typed/rate-limiter.ts';
import { integerOf, isFinal } from '../typed/results.ts';
import type { StoredKey } from '../typed/stored-key.ts';
import { Deadline } from '../waiting/deadline.ts';
import { MAX_COUNT } from './options.ts';
import { RETRY_MS } from './taker.ts';

/** Limits that apply to all workers of a queue together. They are stored in the group, and a limit that is not given keeps its value. */
export interface QueueLimits {
  /** At most `limit` jobs start within any `windowMs`. `false` removes the limit. */
  readonly rateLimit?: RateLimit | false;
  /** How many jobs with the same `key` run at a time. Initially 1, which also keeps them in order. */
  readonly keyConcurrency?: number;
}

export const QUEUE_LIMITS: OptionNames<QueueLimits> = { rateLimit: true, keyConcurrency: true };

/** The argument of `configure`. */
export interface QueueSettings extends QueueLimits {
  /** Whether the queue records events. `events()` turns this on. */
  readonly events?: boolean;
}

type Configure = Extract<KvPlainCommand, { readonly op: 'configure' }>;

/** @throws SmaltiError `BAD_OPTION` */
export function configureCommand(
  at: StoredKey,
  settings: QueueSettings,
  paused: boolean | null = null,
): Configure {
  const { rateLimit, keyConcurrency: slots, events = null } = settings;
  if (events !== null && typeof events !== 'boolean')
    throw badOption(at.where, 'events', events, 'true or false');
  const rate =
    rateLimit === false
      ? { limit: 0, windowMs: 1 }
      : rateLimit === undefined
        ? null
        : rateLimitOf(`${at.where}: rateLimit`, rateLimit);
  return {
    op: 'configure',
    name: at.key,
    paused,
    events,
    keyConcurrency:
      slots === undefined
        ? null
        : at.whole('keyConcurrency', Math.min(toNumber(at.where, 'keyConcurrency', slots), MAX_COUNT), 1),
    rate: rate && [rate.limit, rate.windowMs],
  };
}

export async function configure(at: StoredKey, command: Configure, options: CallOptions): Promise<Changed> {
  const placed = await at.execute(command, options);
  return { at: placed.at.index, changed: configuredIn(placed.result).changed };
}

export function configuredIn(result: KvResult): { readonly changed: boolean; readonly lastSequence: number } {
  const [changed, lastSequence = 0] = result.kind === 'results' ? result.results.map(integerOf) : [];
  return { changed: changed === 1, lastSequence };
}

/**
 * Sends an idempotent command until the group has applied it, and logs the first failure. It keeps retrying while the group still runs an
 * older state machine version. If the process exited instead, it would halt the rolling upgrade that it is waiting for.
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
  for (let isLogged = false; ; isLogged = true) {
    try {
      return (await at.execute(build(), options)).result;
    } catch (error) {
      const lacksVersion =
        error instanceof SmaltiError && error.code === 'REJECTED' && / needs version \d/.test(error.message);
      if (isFinal(error) && !lacksVersion) throw error;
      if (!isLogged)
        at.client.logger.warn(`${at.where}: could not ${what}, and will retry: ${(error as Error).message}`);
      await new Deadline(at.client.clock, options, String).wait(RETRY_MS);
    }
  }
}
