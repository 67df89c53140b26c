// This file validates the declaration of one action of a service.
import type { Backoff, RateLimit } from '@smalti/collections';
import {
  type JobBackoff,
  millisecondsOf,
  parseBackoff,
  parseRateLimit,
  type Rate,
} from '@smalti/collections/internal';
import { SmaltiError } from '@smalti/core';

/** An action of a service whose declaration has been validated. */
export interface Action {
  readonly run: (input: unknown, context: object) => unknown;
  readonly maxAttempts: number;
  readonly timeoutMs: number;
  readonly concurrency: number;
  readonly rateLimit: Rate | null;
  /** Null selects the default delays. */
  readonly backoff: JobBackoff | null;
  readonly onFailure: string | null;
}

export const ACTION_OPTIONS = [
  'run',
  'maxAttempts',
  'timeoutMs',
  'concurrency',
  'rateLimit',
  'backoff',
  'onFailure',
] satisfies (keyof Action)[];

/** A timer cannot wait for more milliseconds. */
const MAX_ACTION_OPTION = 2 ** 31 - 1;
/** Each attempt that calls a command needs a client session, and too many would evict those of clients. */
const MAX_CONCURRENCY = 10_000;

/**
 * @param path names the action in messages.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function parseAction(
  path: string,
  options: Record<string, unknown>,
  commands: ReadonlyMap<string, { readonly internal: boolean }>,
): Action {
  const { run, maxAttempts = 10, timeoutMs: timeout = 30_000, concurrency = 16 } = options as Partial<Action>;
  const timeoutMs = millisecondsOf(timeout);
  const { rateLimit = false, backoff = null, onFailure = null } = options;
  if (typeof run !== 'function' || /Generator/.test(run.constructor.name))
    throw invalid(`${path} or its run property must be a function, and not a generator`);
  for (const [option, value] of Object.entries({ maxAttempts, timeoutMs, concurrency })) {
    const max = option === 'concurrency' ? MAX_CONCURRENCY : MAX_ACTION_OPTION;
    if (!Number.isInteger(value) || value < 1 || value > max)
      throw invalid(`${path}.${option} is ${value}, but must be an integer from 1 to ${max}`);
  }
  if (onFailure !== null && !(typeof onFailure === 'string' && commands.get(onFailure)?.internal)) {
    const found = typeof onFailure === 'string' ? onFailure : `of the type ${typeof onFailure}`;
    throw invalid(
      `${path}.onFailure is ${found}, but must be the name of a command with internal: true, so that no client can fake a failure`,
    );
  }
  return {
    run,
    maxAttempts,
    timeoutMs,
    concurrency,
    rateLimit: rateLimit === false ? null : parseRateLimit(`${path}.rateLimit`, rateLimit as RateLimit),
    backoff: backoff === null ? null : parseBackoff(path, backoff as number | Backoff),
    onFailure,
  };
}

function invalid(text: string): SmaltiError {
  return new SmaltiError('BAD_OPTION', text);
}
