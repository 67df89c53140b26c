import type { Consistency } from '@smalti/raft';
import type { Context } from 'hono';
import { HttpError } from './http-error.ts';
import { decodeKey, type HttpEnv } from './raw-path.ts';

const DEFAULT_WAIT_MS = 10_000;
const MAX_WAIT_MS = 300_000;
const MAX_AGE_MS = 86_400_000;
const DEFAULT_ROWS_PER_PAGE = 20;
const MAX_ROWS_PER_PAGE = 100;

/**
 * Parses a boolean query parameter, which defaults to false.
 * @throws HttpError 400.
 */
export function parseFlag(context: Context<HttpEnv>, name: string): boolean {
  const text = context.req.query(name) ?? 'false';
  if (text === 'true' || text === 'false') return text === 'true';
  throw invalidParameter(name, text, 'true or false');
}

/**
 * Returns a timeout parameter, in milliseconds.
 * @throws HttpError 400.
 */
export function parseTimeout(
  context: Context<HttpEnv>,
  maxMs = MAX_WAIT_MS,
  defaultMs = DEFAULT_WAIT_MS,
  name = 'timeout',
): number {
  const text = context.req.query(name);
  return text === undefined ? defaultMs : wholeNumber(name, text, maxMs, 'the timeout in milliseconds');
}

/**
 * Returns the size of a listing's page.
 * @throws HttpError 400.
 */
export function parseLimit(context: Context<HttpEnv>, rows: string): number {
  const limit = context.req.query('limit') ?? String(DEFAULT_ROWS_PER_PAGE);
  return Math.max(1, wholeNumber('limit', limit, MAX_ROWS_PER_PAGE, `the number of ${rows}`));
}

/** Returns the `name=value` parts of the query, as they were sent. */
export function queryParts(context: Context<HttpEnv>): string[] {
  const url = context.env.incoming.url ?? '';
  const start = url.indexOf('?') + 1;
  return start === 0
    ? []
    : url
        .slice(start)
        .split('&')
        .filter((part) => part !== '');
}

/** Returns a binary query parameter as a latin1 string; null if it is absent. */
export function binaryParameter(context: Context<HttpEnv>, name: string): string | null {
  const found = queryParts(context).find((each) => each.startsWith(`${name}=`));
  return found === undefined ? null : decodeKey(found.slice(name.length + 1));
}

/**
 * Parses a request parameter.
 * @throws HttpError 400 if it is not an integer from 0 to `max`.
 */
export function wholeNumber(name: string, text: string, max: number, what: string): number {
  const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
  if (value <= max) return value;
  throw invalidParameter(name, text, `${what}, a whole number of at most ${max}`);
}

export function invalidParameter(name: string, text: string, expected: string): HttpError {
  return new HttpError(
    400,
    'BAD_REQUEST',
    `${name}=${JSON.stringify(text.slice(0, 40))}: must be ${expected}`,
  );
}

/** The parameters that {@link parseConsistency} reads. */
export const CONSISTENCY_PARAMETERS = ['consistency', 'maxAge'];

/**
 * Parses the read consistency. `strong`, the default, is linearizable, and `weak` reads the local state.
 * `maxAge` reads the local state if it is known to be at most that many milliseconds old, and is otherwise
 * strong.
 */
export function parseConsistency(context: Context<HttpEnv>): Consistency {
  const maxAge = context.req.query('maxAge');
  const named = context.req.query('consistency');
  if (maxAge !== undefined) {
    if (named !== undefined) {
      throw new HttpError(
        400,
        'BAD_REQUEST',
        'maxAge and consistency cannot be combined: give only one of them',
      );
    }
    return {
      maxAgeMs: wholeNumber('maxAge', maxAge, MAX_AGE_MS, 'the maximum staleness in milliseconds'),
    };
  }
  const text = named ?? 'strong';
  if (text === 'strong' || text === 'weak') return text;
  throw invalidParameter('consistency', text, 'strong or weak');
}
