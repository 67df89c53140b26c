import { createHash, hash } from 'node:crypto';
import { nextTurn } from '@smalti/platform-node/internal';
import type { Context } from 'hono';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

/** The bytes that are hashed in one turn of the event loop. */
const HASH_SLICE_BYTES = 1024 * 1024;
/** An entity tag, by RFC 9110, section 8.8.3. It may contain commas. */
const ENTITY_TAG = /(?:W\/)?"[!#-~\x80-\xff]*"/g;

/** The entity tags of a header as they were sent, `*` for any value, or null if the header is absent. */
type TagList = readonly string[] | '*' | null;

/** The `If-Match` and `If-None-Match` headers of a request. */
export interface Preconditions {
  readonly ifMatch: TagList;
  readonly ifNoneMatch: TagList;
}

/** The current state of a resource. A collection exists, but has no entity tag. */
export interface Resource {
  readonly exists: boolean;
  readonly etag: string | null;
}

/**
 * Returns the strong entity tag of a value: the first 128 bits of its SHA-256. The tag is the same on every
 * node and in every release.
 */
export async function computeEtag(latin1: string): Promise<string> {
  // One call costs a quarter of a `Hash` object.
  const hex =
    latin1.length <= HASH_SLICE_BYTES
      ? hash('sha256', Buffer.from(latin1, 'latin1'))
      : await hashInSlices(latin1);
  return `"${hex.slice(0, 32)}"`;
}

async function hashInSlices(latin1: string): Promise<string> {
  const digest = createHash('sha256');
  for (let at = 0; at < latin1.length; at += HASH_SLICE_BYTES) {
    if (at > 0) await nextTurn();
    digest.update(latin1.slice(at, at + HASH_SLICE_BYTES), 'latin1');
  }
  return digest.digest('hex');
}

/**
 * Returns the preconditions of a request, or null if it has none. In a read, a malformed header matches
 * nothing.
 *
 * @throws HttpError 400 for a malformed header in a write, because ignoring it could overwrite a value.
 */
export function parsePreconditions(context: Context<HttpEnv>): Preconditions | null {
  const [ifMatch, ifNoneMatch] = [parseTags(context, 'if-match'), parseTags(context, 'if-none-match')];
  return ifMatch === null && ifNoneMatch === null ? null : { ifMatch, ifNoneMatch };
}

function parseTags(context: Context<HttpEnv>, header: 'if-match' | 'if-none-match'): TagList {
  const text = context.env.incoming.headers[header];
  if (text === undefined) return null;
  if (text === '*') return text;
  if (/^[ \t,]*$/.test(text.replaceAll(ENTITY_TAG, ''))) return text.match(ENTITY_TAG) ?? [];
  if (context.req.method === 'GET' || context.req.method === 'HEAD') return [];
  const message = `invalid ${header} header ${JSON.stringify(text.slice(0, 80))}: send * or ETags with their double quotes`;
  throw new HttpError(400, 'BAD_REQUEST', message, 'not-applied');
}

/**
 * Returns the header whose condition is false, or null. The order and the comparisons are those of RFC 9110,
 * section 13.
 */
export function failedPrecondition(
  { ifMatch, ifNoneMatch }: Preconditions,
  { exists, etag }: Resource,
): 'if-match' | 'if-none-match' | null {
  const matches = (tags: NonNullable<TagList>, weakToo: boolean): boolean =>
    tags === '*' ? exists : tags.some((tag) => tag === etag || (weakToo && tag === `W/${etag}`));
  if (ifMatch !== null && !matches(ifMatch, false)) return 'if-match';
  return ifNoneMatch !== null && matches(ifNoneMatch, true) ? 'if-none-match' : null;
}

/**
 * Sets the `etag` header of a read, and returns true if the response must be 304.
 *
 * @throws HttpError 412.
 */
export function isNotModified(context: Context<HttpEnv>, etag: string): boolean {
  setHeader(context, 'etag', etag);
  const preconditions = parsePreconditions(context);
  const failed = preconditions === null ? null : failedPrecondition(preconditions, { exists: true, etag });
  if (failed === 'if-match') throw preconditionFailed('none');
  return failed !== null;
}

export function preconditionFailed(outcome: 'none' | 'not-applied'): HttpError {
  const message =
    'the condition in If-Match or If-None-Match is false: read the key again for its current ETag';
  return new HttpError(412, 'PRECONDITION_FAILED', message, outcome);
}
