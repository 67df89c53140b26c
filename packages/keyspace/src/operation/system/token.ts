import type { Content } from '../../storage/entries/types.ts';
import { textOf } from '../../storage/values/item.ts';
import { contentAt, type Database } from '../database.ts';
import { OK } from '../result.ts';

/** The last token is stored in a hash with one field, at a key that no lock or queue uses. */
const LAST_TOKEN_KEY = 't';
const LAST_TOKEN_FIELD = '';

/**
 * The upper limit for tokens that are derived from group time. It will be reached in the year 2112. After
 * that, each token is the previous one plus one, so tokens remain exact integers.
 */
const MAX_TIME_TOKEN = 2 ** 52;

/** The record of a lease or job starts with its token, which takes this many characters. */
export const TOKEN_BYTES = 8;

/** Encodes a token, from 0 to 2^53 - 1, as eight characters. */
export function encodeToken(token: number): string {
  let text = '';
  for (let at = 0, rest = token; at < TOKEN_BYTES; at++, rest = Math.floor(rest / 256))
    text += String.fromCharCode(rest % 256);
  return text;
}

/** Decodes the token at the start of a record. */
export function decodeToken(text: string): number {
  let token = 0;
  for (let at = TOKEN_BYTES - 1; at >= 0; at--) token = token * 256 + text.charCodeAt(at);
  return token;
}

/**
 * Returns a fencing token greater than all earlier ones: the group time in microseconds, or the last token
 * plus one if that is greater. A token is not a log index, because a group restored from an older backup
 * reuses indexes, and a resource that has seen greater tokens would reject the new ones. Time keeps advancing
 * across a restore.
 *
 * @param count reserves this many consecutive tokens, of which the first is returned.
 */
export function newToken(system: Database, count = 1): number {
  let token = 0;
  system.change(LAST_TOKEN_KEY, 'hash', (kept) => {
    token = tokenAfter(kept, system.time);
    kept.set(LAST_TOKEN_FIELD, encodeToken(token + count - 1));
    return OK;
  });
  return token;
}

/** Returns the token that {@link newToken} would issue now. It is greater than all earlier tokens. */
export function peekToken(system: Database): number {
  return tokenAfter(contentAt(system, LAST_TOKEN_KEY, 'hash'), system.time);
}

function tokenAfter(kept: Pick<Content, 'get'> | null, time: number): number {
  const last = kept?.get(LAST_TOKEN_FIELD);
  const next = last === undefined ? 1 : decodeToken(textOf(last)) + 1;
  return Math.max(next, Math.min(time * 1_000, MAX_TIME_TOKEN));
}
