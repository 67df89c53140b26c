import { setImmediate } from 'node:timers/promises';
import type { Cursor } from '@smalti/core';
import type { ClientSessionId } from '@smalti/core/client-session';
import type { KvCommand, KvResult } from '@smalti/keyspace';
import { gatewayOf, guardedHandle, type KvService } from '@smalti/node/internal';
import type { CommandOptions, Consistency } from '@smalti/raft';
import { type Context, Hono } from 'hono';
import { awaitGroup, handleOf } from '../http-requests/group-handles.ts';
import { badRequest, HttpError } from '../http-requests/http-error.ts';
import { invalidParameter, wholeNumber } from '../http-requests/parameters.ts';
import { computeEtag, isNotModified, parsePreconditions } from '../http-requests/preconditions.ts';
import { decodeKey, type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { readBody } from '../http-requests/read-body.ts';
import { type KeyWrite, writeIf } from './conditional-write.ts';
import { noSuchPath } from './route-catalogue.ts';

export const KEY_PATH_PREFIX = '/kv/';
/** A longer value is sent in pieces of this size. */
const PIECE_BYTES = 256 * 1024;
const MAX_AGE_MS = 86_400_000;

/** `/kv/{key}`: raw bytes, linearizable by default, and conditional by ETag. `/sessions` opens a client session for its writes. */
export function kvRoutes(service: KvService, maxValueBytes: number): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.use(`${KEY_PATH_PREFIX}*`, (context, next) => {
    // The pattern also matches the path without its trailing slash.
    return context.req.path.startsWith(KEY_PATH_PREFIX) ? next() : Promise.reject(noSuchPath());
  });

  app.get(`${KEY_PATH_PREFIX}*`, async (context) => {
    const key = parseKey(context);
    const { signal } = context.req.raw;
    const consistency = parseConsistency(context);
    const handle = handleOf(context, await awaitGroup(service));
    const answer = await withTracing(context, service, 'get', () =>
      handle.query({ op: 'get', key }, consistency, { signal }),
    );
    const { result, at, ageMs } = answer;
    setPositionHeaders(context, at);
    if (ageMs !== null) context.header('smalti-age-ms', String(ageMs));
    if (result.kind === 'error') throw wrongType();
    if (result.kind !== 'value') throw unexpectedResult(result);
    if (result.value === null) throw notFound();
    if (isNotModified(context, await computeEtag(result.value))) return context.body(null, 304);
    context.header('content-type', 'application/octet-stream');
    // A HEAD response has no body from which to derive the length.
    context.header('content-length', String(result.value.length));
    if (result.value.length > PIECE_BYTES) return context.body(streamInPieces(result.value));
    return context.body(Buffer.from(result.value, 'latin1'));
  });

  app.put(`${KEY_PATH_PREFIX}*`, async (context) => {
    const key = parseKey(context);
    const value = (await readBody(context, maxValueBytes)).toString('latin1');
    // RFC 9110, section 14.5: reject a partial PUT, because the partial content would replace the whole value.
    if (context.req.header('content-range') !== undefined) {
      throw badRequest('Content-Range is not supported in a PUT: send the whole value');
    }
    const plain = { when: 'always', expiry: 'never', get: false } as const;
    await write(context, service, key, { op: 'set', key, value, ...plain });
    context.header('etag', await computeEtag(value));
    return context.body(null, 204);
  });

  app.delete(`${KEY_PATH_PREFIX}*`, async (context) => {
    const key = parseKey(context);
    const result = await write(context, service, key, { op: 'del', keys: [key] });
    if (result.kind === 'integer' && result.value === 0) throw notFound();
    return context.body(null, 204);
  });

  app.all(`${KEY_PATH_PREFIX}*`, (context) => {
    context.header('allow', 'GET, HEAD, PUT, DELETE');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', 'a key supports GET, PUT and DELETE');
  });

  app.post('/sessions', async (context) => {
    const session = await (await awaitGroup(service)).openSession();
    return context.json({ session }, 201);
  });
  app.all('/sessions', (context) => {
    context.header('allow', 'POST');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', 'use POST to open a client session');
  });
  return app;
}

/** Copies a piece of the value only when the socket can take it, so that many readers of a long value need little memory. */
function streamInPieces(value: string): ReadableStream<Uint8Array> {
  let at = 0;
  return new ReadableStream({
    async pull(controller) {
      // A fast client would otherwise get all pieces in one turn of the event loop.
      await setImmediate();
      controller.enqueue(Buffer.from(value.slice(at, at + PIECE_BYTES), 'latin1'));
      at += PIECE_BYTES;
      if (at >= value.length) controller.close();
    },
  });
}

/** Runs a write through the gateway, under the preconditions of its request. */
async function write(
  context: Context<HttpEnv>,
  service: KvService,
  key: string,
  command: KeyWrite,
): Promise<KvResult> {
  const [preconditions, number] = [parsePreconditions(context), parseSequence(context)];
  const handle = guardedHandle(handleOf(context, await awaitGroup(service)), gatewayOf(service));
  const execute = async (sent: KvCommand): Promise<KvResult> => {
    const { result, at } = await withTracing(context, service, command.op, () =>
      handle.execute(sent, number),
    );
    setPositionHeaders(context, at);
    return result;
  };
  if (preconditions === null) return await execute(command);
  const { signal } = context.req.raw;
  return await writeIf(preconditions, key, command, {
    machine: service.machine,
    isNumbered: number.as !== undefined,
    readBarrier: () => handle.query({ op: 'exists', keys: [] }, 'strong', { signal }),
    guard: async () => (await handle.execute({ op: 'guard', keys: [key] })).result,
    execute,
  });
}

function withTracing<Answer extends { readonly at: Cursor }>(
  context: Context<HttpEnv>,
  { tracer = null }: KvService,
  operation: string,
  work: () => Promise<Answer>,
): Promise<Answer> {
  return tracer === null ? work() : tracer.ofRequest(operation, context.req.header('traceparent'), work);
}

/** Returns the request's client session and sequence number, if it has them. A resent request is then applied only once. */
function parseSequence(context: Context<HttpEnv>): CommandOptions {
  const session = context.req.header('smalti-session');
  if (session === undefined) return {};
  const sequence = headerNumber(context, 'smalti-number') ?? 0;
  const through = headerNumber(context, 'smalti-read') ?? 0;
  return { as: { session: session as ClientSessionId, sequence }, through };
}

function headerNumber(context: Context<HttpEnv>, name: string): number | null {
  const text = context.req.header(name);
  if (text === undefined) return null;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw badRequest(`${name} must be an integer of at least 0`);
}

/** Sets the headers with the log position of the response. */
function setPositionHeaders(context: Context<HttpEnv>, at: Cursor): void {
  context.header('smalti-index', String(at.index));
  context.header('smalti-term', String(at.term));
}

export function parseKey(context: Context<HttpEnv>): string {
  return decodeKey(context.req.path.slice(KEY_PATH_PREFIX.length));
}

/**
 * Parses the read consistency. `strong`, the default, is linearizable, and `weak` reads the local state. `maxAge` reads the local
 * state if it is known to be at most that many milliseconds old, and is otherwise strong.
 */
function parseConsistency(context: Context<HttpEnv>): Consistency {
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

function notFound(): HttpError {
  return new HttpError(404, 'KEY_NOT_FOUND', 'key not found');
}

function wrongType(): HttpError {
  return new HttpError(409, 'WRONG_TYPE', 'the key holds a collection: read it over the Redis protocol');
}

function unexpectedResult(result: KvResult): Error {
  return new Error(`unexpected result from the state machine: ${result.kind}`);
}
