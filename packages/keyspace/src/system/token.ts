import type { Database } from '../machine/database.ts';
import { textOf } from '../machine/item.ts';
import { OK } from '../machine/result.ts';

/** Where the last token is: a hash of one field, at a key that no lock and no queue has. */
const LAST_KEY = 't';
const LAST_FIELD = '';

/** Group time gives no higher ones, which it would from 2112 on: tokens count on from there, and stay exact. */
const HIGHEST_OF_TIME = 2 ** 52;

/** What is kept of a lease, or of a job, begins with its token, which takes so many characters. */
export const TOKEN_BYTES = 8;

/** Eight characters for a token, which is from 0 to 2^53 - 1. */
export function tokenText(token: number): string {
  let text = '';
  for (let at = 0, rest = token; at < TOKEN_BYTES; at++, rest = Math.floor(rest / 256))
    text += String.fromCharCode(rest % 256);
  return text;
}

/** The token that a text begins with. */
export function tokenIn(text: string): number {
  let token = 0;
  for (let at = TOKEN_BYTES - 1; at >= 0; at--) token = token * 256 + text.charCodeAt(at);
  return token;
}

/**
 * A token that is greater than all before it. It is group time in microseconds, or one more than the last, and no place in the log:
 * a group that begins anew with an older backup gives places a second time, and what has seen greater tokens would refuse the new
 * ones. Time has gone on meanwhile.
 */
export function newToken(system: Database): number {
  let token = 0;
  system.change(LAST_KEY, 'hash', (kept) => {
    const last = kept.get(LAST_FIELD);
    const next = last === undefined ? 1 : tokenIn(textOf(last)) + 1;
    token = Math.max(next, Math.min(system.time * 1_000, HIGHEST_OF_TIME));
    kept.set(LAST_FIELD, tokenText(token));
    return OK;
  });
  return token;
}
