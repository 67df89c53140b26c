import type { Context } from 'hono';
import { HttpError } from './http-error.ts';
import { decodeKey, type HttpEnv } from './raw-path.ts';
import { wholeNumber } from './whole-number.ts';

const DEFAULT_WAIT_MS = 10_000;
const MAX_WAIT_MS = 300_000;

/** Parses a boolean query parameter, which defaults to false. @throws HttpError 400. */
export function flagOf(context: Context<HttpEnv>, name: string): boolean {
  const text = context.req.query(name) ?? 'false';
  if (text === 'true' || text === 'false') return text === 'true';
  throw new HttpError(
    400,
    'BAD_REQUEST',
    `${name}=${JSON.stringify(text.slice(0, 40))}: must be true or false`,
  );
}

/** Returns a timeout parameter, in milliseconds. @throws HttpError 400. */
export function timeoutOf(
  context: Context<HttpEnv>,
  maxMs = MAX_WAIT_MS,
  defaultMs = DEFAULT_WAIT_MS,
  name = 'timeout',
): number {
  const text = context.req.query(name);
  return text === undefined ? defaultMs : wholeNumber(name, text, maxMs, 'the timeout in milliseconds');
}

/** Returns a binary query parameter as a latin1 string; null if it is absent. */
export function binaryParameter(context: Context<HttpEnv>, name: string): string | null {
  const query = context.env.incoming.url?.split('?')[1] ?? '';
  const found = query.split('&').find((each) => each.startsWith(`${name}=`));
  return found === undefined ? null : decodeKey(found.slice(name.length + 1));
}
