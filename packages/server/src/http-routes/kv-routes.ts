import type { KvCommand, KvResult } from '@smalti/keyspace';
import type { KvService } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { withShare } from '../http-requests/await-share.ts';
import { parseSequence } from '../http-requests/client-sessions.ts';
import {
  awaitCheckpoint,
  awaitGroup,
  awaitWriteHandle,
  handleOf,
  setPositionHeaders,
  withTracing,
} from '../http-requests/group-handles.ts';
import { HttpError } from '../http-requests/http-error.ts';
import { acceptsOnly } from '../http-requests/known-parts.ts';
import { CONSISTENCY_PARAMETERS, parseConsistency } from '../http-requests/parameters.ts';
import { computeEtag, isNotModified, parsePreconditions } from '../http-requests/preconditions.ts';
import { decodeKey, type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { readBody } from '../http-requests/read-body.ts';
import { sendEmpty, sendValue, setHeader } from '../http-requests/responses.ts';
import type { Shares } from '../shares/shares.ts';
import { checkedSet, throwIfNotStored } from './checked-put.ts';
import { type KeyWrite, writeIf } from './conditional-write.ts';
import { noSuchPath } from './route-catalogue.ts';

export const KEY_PATH_PREFIX = '/kv/';
const WRITE_PARTS = { isConditional: true, repeat: 'session' } as const;

/** `/kv/{key}`: raw bytes, linearizable by default, and conditional by ETag. */
export function kvRoutes(service: KvService, shares: Shares, maxValueBytes: number): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const writeInShare = (context: Context<HttpEnv>, key: string, command: KeyWrite): Promise<KvResult> => {
    const callBytes = key.length + (command.op === 'set' ? command.value.length : 0);
    const share = { calls: 1, callBytes, isCharged: true };
    return withShare(context, shares, share, () => write(context, service, key, command));
  };

  // The pattern of keys would also match the path without its trailing slash.
  app.all('/kv', () => Promise.reject(noSuchPath()));

  app.get(
    `${KEY_PATH_PREFIX}*`,
    acceptsOnly({ parameters: CONSISTENCY_PARAMETERS }, async (context) => {
      const key = parseKey(context);
      const { signal } = context.get('connection');
      const consistency = parseConsistency(context);
      const handle = handleOf(context, await awaitGroup(service));
      const answer = await withTracing(context, service, 'get', () =>
        handle.query({ op: 'get', key }, consistency, { signal }),
      );
      const { result, at, ageMs } = answer;
      setPositionHeaders(context, at);
      if (ageMs !== null) setHeader(context, 'smalti-age-ms', String(ageMs));
      if (result.kind === 'error') throw wrongType();
      if (result.kind !== 'value') throw unexpectedResult(result);
      if (result.value === null) throw notFound();
      if (isNotModified(context, await computeEtag(result.value))) return sendEmpty(context, 304);
      return await sendValue(context, result.value);
    }),
  );

  app.put(
    `${KEY_PATH_PREFIX}*`,
    acceptsOnly({ ...WRITE_PARTS, hasBody: true }, async (context) => {
      const key = parseKey(context);
      const value = (await readBody(context, maxValueBytes)).toString('latin1');
      const plain = { when: 'always', expiry: 'never', get: false } as const;
      throwIfNotStored(await writeInShare(context, key, { op: 'set', key, value, ...plain }));
      setHeader(context, 'etag', await computeEtag(value));
      return sendEmpty(context, 204);
    }),
  );

  app.delete(
    `${KEY_PATH_PREFIX}*`,
    acceptsOnly(WRITE_PARTS, async (context) => {
      const key = parseKey(context);
      const result = await writeInShare(context, key, { op: 'del', keys: [key] });
      if (result.kind === 'integer' && result.value === 0) throw notFound();
      return sendEmpty(context, 204);
    }),
  );

  app.all(`${KEY_PATH_PREFIX}*`, (context) => {
    setHeader(context, 'allow', 'GET, HEAD, PUT, DELETE');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', 'a key supports GET, PUT and DELETE');
  });
  return app;
}

/** Runs a write through the gateway, under the preconditions of its request. */
async function write(
  context: Context<HttpEnv>,
  service: KvService,
  key: string,
  command: KeyWrite,
): Promise<KvResult> {
  const [preconditions, number] = [parsePreconditions(context), parseSequence(context, service)];
  const isNumbered = number.as !== undefined;
  const handle = await awaitWriteHandle(context, service);
  const { gateway } = service;
  if (gateway.hasRetainedMemory) {
    await awaitCheckpoint(context, gateway, command);
    // The check of a ticket holder's share has let the request pass, so that it could wait.
    if (command.op === 'set' && context.get('tenant')?.isLimited && gateway.isShortOfMemory)
      throw gateway.errorOf({ refused: 'memory', isLimited: true });
  }
  const execute = async (sent: KvCommand): Promise<KvResult> => {
    const { result, at } = await withTracing(context, service, command.op, () =>
      handle.execute(sent, number),
    );
    setPositionHeaders(context, at);
    return result;
  };
  if (preconditions === null)
    return await execute(command.op === 'set' ? checkedSet(command, isNumbered) : command);
  const { signal } = context.get('connection');
  return await writeIf(preconditions, key, command, {
    machine: service.machine,
    isNumbered,
    readBarrier: () => handle.query({ op: 'exists', keys: [] }, 'strong', { signal }),
    guard: async () => (await handle.execute({ op: 'guard', keys: [key] })).result,
    execute,
  });
}

export function parseKey(context: Context<HttpEnv>): string {
  return decodeKey(context.req.path.slice(KEY_PATH_PREFIX.length));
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
