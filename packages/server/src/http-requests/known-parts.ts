/*
 * A route refuses a request with a part that it would ignore. A misspelt filter would otherwise select more
 * rows, and a resent write would be applied twice.
 */
import type { Context } from 'hono';
import { badRequest, HttpError } from './http-error.ts';
import { queryParts } from './parameters.ts';
import type { HttpEnv } from './raw-path.ts';
import { readBody } from './read-body.ts';

/** The parts of a request that a route implements. */
export interface KnownParts {
  /** The names of the query parameters. */
  readonly parameters?: readonly string[];
  readonly hasBody?: boolean;
  /** True if the route implements `If-Match` and `If-None-Match`. */
  readonly isConditional?: boolean;
  /**
   * With `session`, a client session can deduplicate a resent request. With `harmless`, a resent request
   * needs no deduplication. By default, only a `GET` is harmless.
   */
  readonly repeat?: 'session' | 'harmless';
}

const SESSION_HEADERS = ['smalti-session', 'smalti-number', 'smalti-read'];
const SESSION_ADVICE =
  'open a client session with POST /sessions, and send the headers smalti-session and smalti-number';
/** Many HTTP clients send `{}` or `null` in place of an empty body, and PHP sends `[]`. */
const EMPTY_BODY_PATTERN = /^\s*(?:\{\s*\}|\[\s*\]|null)?\s*$/;
const MAX_EMPTY_BODY_BYTES = 16;
/** jQuery and others add this parameter to a read, only so that no cache answers it. */
const CACHE_BUSTER_PATTERN = /^_=\d+$/;
/** These values of `Content-Encoding` leave the body as it is. Some clients put the charset there. */
const PLAIN_ENCODING_PATTERN = /^(?:identity|utf-?8)?$/i;
/** Node.js removes only the chunks, and leaves any other transfer coding in the body. */
const PLAIN_TRANSFER_PATTERN = /^(?:identity\s*,\s*)?chunked$/i;

/** Wraps a handler, and responds with 400 to a request that has any other part. */
export function acceptsOnly(
  known: KnownParts,
  handle: (context: Context<HttpEnv>) => Response | Promise<Response>,
): (context: Context<HttpEnv>) => Promise<Response> {
  return async (context) => {
    const isRead = context.req.method === 'GET' || context.req.method === 'HEAD';
    checkParameters(context, known, isRead);
    if (!isRead) {
      checkHeaders(context, known);
      if (!known.hasBody && !(await isBodyEmpty(context)))
        throw badRequest(`this route takes no body: remove it; ${describeParameters(known)}`);
    }
    return await handle(context);
  };
}

function checkParameters(context: Context<HttpEnv>, known: KnownParts, isRead: boolean): void {
  const seen = new Set<string>();
  for (const part of queryParts(context)) {
    if (isRead && CACHE_BUSTER_PATTERN.test(part)) continue;
    const [name = ''] = part.split('=', 1);
    const subject = `the parameter ${JSON.stringify(name.slice(0, 40))}`;
    if (!known.parameters?.includes(name))
      throw badRequest(`${subject} is unknown: ${describeParameters(known)}. In a path, write ? as %3F`);
    if (name === part) throw badRequest(`${subject} has no value: write ${name}=VALUE, or omit it`);
    if (seen.has(name)) throw badRequest(`${subject} is repeated: give it once`);
    seen.add(name);
  }
}

function describeParameters({ parameters = [], hasBody }: KnownParts): string {
  const list = parameters.length === 0 ? 'no parameters' : `only the parameters ${parameters.join(', ')}`;
  return `this route takes ${list}${hasBody ? ', and its input in the body' : ''}`;
}

function checkHeaders({ env }: Context<HttpEnv>, { isConditional, repeat }: KnownParts): void {
  const { headers } = env.incoming;
  const has = (name: string): boolean => headers[name.toLowerCase()] !== undefined;
  const refuse = (names: readonly string[], why: string): void => {
    const name = names.find(has);
    if (name !== undefined) throw badRequest(`the header ${name} ${why}`);
  };
  if (!PLAIN_ENCODING_PATTERN.test(headers['content-encoding'] ?? ''))
    refuse(['Content-Encoding'], 'is not supported: send the body without an encoding');
  if (!PLAIN_TRANSFER_PATTERN.test(headers['transfer-encoding'] || 'chunked')) {
    // RFC 9112, section 6.1, asks for this status.
    const text = 'the header Transfer-Encoding supports only chunked: send the body without another coding';
    throw new HttpError(501, 'BAD_REQUEST', text, 'not-applied');
  }
  // RFC 9110, section 14.5: the partial content would replace the whole value.
  refuse(['Content-Range'], 'is not supported: send the whole value');
  if (repeat === 'harmless') return;
  refuse(['If-Unmodified-Since'], 'is not supported: a write to a key takes If-Match with an ETag');
  if (!isConditional) refuse(['If-Match', 'If-None-Match'], 'is supported only for keys: remove it');
  const deduplicating = ['Idempotency-Key', ...SESSION_HEADERS];
  if (repeat !== 'session')
    refuse(deduplicating, 'is not supported on this route, so a resent request would run again: remove it');
  else if (!has('smalti-session'))
    refuse(deduplicating, `would not keep a resent write from being applied again: ${SESSION_ADVICE}`);
}

async function isBodyEmpty(context: Context<HttpEnv>): Promise<boolean> {
  const { req } = context;
  if (req.header('transfer-encoding') === undefined && !Number(req.header('content-length'))) return true;
  const body = await readBody(context, MAX_EMPTY_BODY_BYTES).catch(() => null);
  return body !== null && EMPTY_BODY_PATTERN.test(body.toString());
}
