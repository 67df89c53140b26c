/*
 * These functions run a service's command or query for an HTTP request: they parse the input, run the call,
 * and map a failure to an HTTP status. The routes for callers and the admin routes share them.
 */
import { type Cursor, RejectCommand, type SmaltiError } from '@smalti/core';
import {
  type DefinedCall,
  GuardedQuery,
  hasTooManyJsonValues,
  pickRejectionDetails,
  type QueryHooks,
  ServiceReason,
  TOO_MANY_VALUES,
} from '@smalti/core-internal';
import { findLeaf, orderedInputCodec, parseExactJson } from '@smalti/machine/internal';
import type { NodeService } from '@smalti/node/internal';
import type { Context } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import type { Tenant } from '../shares/tenant.ts';
import { parseSequence } from './client-sessions.ts';
import { awaitCheckpoint, awaitGroup, handleOf, withTracing } from './group-handles.ts';
import { badRequest, HttpError } from './http-error.ts';
import type { KnownParts } from './known-parts.ts';
import { CONSISTENCY_PARAMETERS, parseConsistency } from './parameters.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

interface AcceptedCall {
  readonly context: Context<HttpEnv>;
  readonly hooks: QueryHooks;
  /** The share that pays for the call. An operator has none. */
  readonly tenant?: Tenant;
  readonly call: DefinedCall;
  readonly options?: { readonly timeoutMs: number };
}

export interface Answer {
  readonly result: unknown;
  readonly at: Cursor;
}

/** The parts of a request that {@link runCall} implements. */
export const CALL_PARTS: Readonly<Record<'command' | 'query', KnownParts>> = {
  command: { hasBody: true, repeat: 'session' },
  query: { parameters: CONSISTENCY_PARAMETERS, hasBody: true, repeat: 'harmless' },
};

/**
 * The status of a failed call, by its reason. A handler's own reasons get 422, because proxies and clients
 * repeat a request after 503.
 */
const STATUS_BY_REASON: ReadonlyMap<string, ContentfulStatusCode> = new Map([
  [ServiceReason.invalidInput, 400],
  [ServiceReason.unknownCommand, 404],
  [ServiceReason.unknownQuery, 404],
  [ServiceReason.tooLarge, 413],
  [ServiceReason.exception, 500],
  [ServiceReason.timeLimit, 500],
  [ServiceReason.notRun, 503],
  [ServiceReason.outOfMemory, 507],
]);

/**
 * This query reads nothing and runs no handler. It resolves once the local state has the requested
 * consistency.
 */
export const READ_BARRIER = new GuardedQuery(() => null);
/** This decoder also drops a byte order mark. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

export function runCall(
  service: NodeService,
  kind: 'command' | 'query',
  call: AcceptedCall,
): Promise<Answer> {
  const run = kind === 'command' ? runCommand : runQuery;
  return withTracing(call.context, service, kind, () => run(service, call));
}

async function runCommand(
  service: NodeService,
  { context, tenant, call, options }: AcceptedCall,
): Promise<Answer> {
  const group = await awaitGroup(service);
  const { gateway } = service;
  if (tenant?.isLimited) tenant.charge(gateway.estimateMs(call));
  if (gateway.hasRetainedMemory) await awaitCheckpoint(context, gateway, call, options?.timeoutMs);
  const verdict = gateway.admit(call, tenant?.isLimited);
  if (verdict.refused !== null) throw gateway.errorOf(verdict);
  try {
    return await handleOf(context, group).execute(verdict.command, {
      ...options,
      ...parseSequence(context, service),
    });
  } finally {
    gateway.release(verdict);
  }
}

/**
 * Runs a query in two steps. `handle.query` only waits for the requested consistency. `hooks.ask` then runs
 * the handler, because `ask`, unlike the handle, reports the running time that the tenant pays for.
 */
async function runQuery(
  service: NodeService,
  { context, hooks, tenant, call, options }: AcceptedCall,
): Promise<Answer> {
  const handle = handleOf(context, await awaitGroup(service));
  const { signal, account } = context.get('connection');
  const { ageMs } = await handle.query(READ_BARRIER, parseConsistency(context), { ...options, signal });
  if (ageMs !== null) setHeader(context, 'smalti-age-ms', String(ageMs));
  return await new Promise((resolve, reject) =>
    hooks.ask(
      call,
      (outcome, ms) => {
        tenant?.spend(ms);
        if ('error' in outcome) reject(outcome.error);
        else
          resolve({
            result: tenant ? tenant.timed(() => outcome.decode()) : outcome.decode(),
            at: outcome.at,
          });
      },
      // An operator's query never waits for the budget.
      { source: handle, signal, hasRoom: tenant && account.hasRoom },
    ),
  );
}

/** Ignores the content type, because `curl --data` declares a form. */
export function parseInput(body: Uint8Array, revive = checkFinite): Uint8Array {
  if (hasTooManyJsonValues(body))
    throw new HttpError(413, 'BODY_TOO_LARGE', `invalid body: ${TOO_MANY_VALUES}`, 'not-applied');
  let text: string | undefined;
  try {
    text = UTF8.decode(body);
    return orderedInputCodec.encode(text.trim() === '' ? undefined : revive(parseExactJson(text)));
  } catch (error) {
    const { message } = error as Error;
    if (text !== undefined && !(error instanceof SyntaxError)) throw badRequest(`invalid body: ${message}`);
    throw badRequest(`invalid body (${message}): send JSON in UTF-8, with strings in double quotes`);
  }
}

/** Returns parsed JSON, unless one of its literals has overflowed to infinity. */
function checkFinite(json: unknown): unknown {
  const infinity = findLeaf(
    json,
    (leaf) => leaf === Number.POSITIVE_INFINITY || leaf === Number.NEGATIVE_INFINITY,
  );
  if (infinity === undefined) return json;
  throw new RangeError(`a number is out of range, and would become ${infinity}: write it as a string`);
}

/** Gives the failure of a handler its status and its reason. Any other error is returned as it is. */
export function withReason(error: SmaltiError): Error {
  const { code, message, outcome, cause, details } = error;
  // After 504, a proxy would take an endless query to the next node.
  if (details.reason === 'query-limit')
    return new HttpError(500, code, message, outcome, null, details.reason);
  if (code !== 'REJECTED' || !(cause instanceof RejectCommand)) return error;
  const status = STATUS_BY_REASON.get(cause.reason) ?? 422;
  return new HttpError(status, code, message, outcome, null, cause.reason, pickRejectionDetails(details));
}
