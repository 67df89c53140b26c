import { type Cursor, RejectCommand, SmaltiError } from '@smalti/core';
import {
  type DefinedCall,
  GuardedQuery,
  type QueryHooks,
  ServiceReason,
  serviceOf,
} from '@smalti/core/internal';
import { encodeCall, inputCodec } from '@smalti/machine/internal';
import { gatewayOf, type NodeService } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import type { ContentfulStatusCode } from 'hono/utils/http-status';
import { withShare } from '../http-requests/await-share.ts';
import { awaitGroup, handleOf, setPositionHeaders, withTracing } from '../http-requests/group-handles.ts';
import { badRequest, HttpError } from '../http-requests/http-error.ts';
import { parseConsistency } from '../http-requests/parameters.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { readBody } from '../http-requests/read-body.ts';
import { requireService } from '../http-requests/service-requests.ts';
import { transferMs } from '../shares/costs.ts';
import { hideException } from '../shares/holder-privacy.ts';
import type { Shares } from '../shares/shares.ts';
import { Tenant } from '../shares/tenant.ts';
import { parseSequence } from './session-routes.ts';

interface AcceptedCall {
  readonly context: Context<HttpEnv>;
  readonly hooks: QueryHooks;
  readonly tenant: Tenant;
  readonly call: DefinedCall;
}

interface Answer {
  readonly result: unknown;
  readonly at: Cursor;
}

const CALL_KINDS = [
  { kind: 'command', plural: 'commands', run: runCommand },
  { kind: 'query', plural: 'queries', run: runQuery },
] as const;

/** The status of a failed call, by its reason. A handler's own reasons get 422, because proxies and clients repeat a request after 503. */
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

const READ_BARRIER = new GuardedQuery(() => null);
/** This decoder also drops a byte order mark. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** Returns true for the paths that the callers of a service use. Their routes check the grants of a ticket themselves. */
export function isCallerPath({ machine }: NodeService, path: string): boolean {
  return serviceOf(machine) !== undefined && /^\/(?:commands\/|queries\/|sessions$)/.test(path);
}

/** `/commands/{name}` and `/queries/{name}` call a service with JSON. */
export function serviceRoutes(service: NodeService, shares: Shares, maxBodyBytes: number): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const unlimited = new Tenant(shares, () => {});

  for (const { kind, plural, run } of CALL_KINDS) {
    app.post(`/${plural}/:name`, async (context) => {
      const hooks = requireService(service);
      const name = context.req.param('name');
      const { ticket, tenant = unlimited } = context.var;
      ticket?.authorizeCustom(plural, name);
      const body = await readBody(context, maxBodyBytes);
      const amounts = kind === 'command' ? { calls: 1, callBytes: body.length } : { httpQueries: 1 };
      return await withShare(context, shares, amounts, async () => {
        const sent = { name, input: tenant.timed(() => parseInput(body)) };
        const origin = {
          caller: ticket?.principal ?? null,
          isLimited: tenant.isLimited,
          via: 'http',
        } as const;
        const call = hooks.fromOutside(kind, decodeCall(service, plural, encodeCall(sent)), origin);
        const answer = await withTracing(context, service, kind, () =>
          run(service, { context, hooks, tenant, call }),
        );
        return sendAnswer(context, tenant, answer);
      }).catch((error: unknown) => {
        if (!(error instanceof SmaltiError)) throw error;
        throw withReason(ticket === undefined ? error : hideException(error));
      });
    });
    app.all(`/${plural}/:name`, (context) => {
      requireService(service);
      context.header('allow', 'POST');
      throw new HttpError(405, 'METHOD_NOT_ALLOWED', `use POST to call a ${kind}, as with curl -X POST`);
    });
  }
  return app;
}

async function runCommand(service: NodeService, { context, tenant, call }: AcceptedCall): Promise<Answer> {
  const group = await awaitGroup(service);
  const gateway = gatewayOf<unknown>(service);
  if (tenant.isLimited) tenant.charge(gateway.estimateMs(call));
  const verdict = gateway.admit(call, tenant.isLimited);
  if (verdict.refused !== null) throw gateway.errorOf(verdict);
  try {
    return await handleOf(context, group).execute(verdict.command, parseSequence(context, service));
  } finally {
    gateway.release(verdict);
  }
}

/** Asks the service itself, because the group's handle does not report the running time. */
async function runQuery(
  service: NodeService,
  { context, hooks, tenant, call }: AcceptedCall,
): Promise<Answer> {
  const handle = handleOf(context, await awaitGroup(service));
  const { signal } = context.req.raw;
  const { ageMs } = await handle.query(READ_BARRIER, parseConsistency(context), { signal });
  if (ageMs !== null) context.header('smalti-age-ms', String(ageMs));
  return await new Promise((resolve, reject) =>
    hooks.ask(
      call,
      (outcome, ms) => {
        tenant.spend(ms);
        if ('error' in outcome) reject(outcome.error);
        else resolve(outcome);
      },
      { source: handle, signal },
    ),
  );
}

/** Ignores the content type, because `curl --data` declares a form. */
function parseInput(body: Uint8Array): Uint8Array {
  try {
    const text = UTF8.decode(body);
    return inputCodec.encode(text.trim() === '' ? undefined : JSON.parse(text));
  } catch (error) {
    throw badRequest(
      `invalid body (${(error as Error).message}): send JSON in UTF-8, with strings in double quotes`,
    );
  }
}

function decodeCall({ machine }: NodeService, codec: 'commands' | 'queries', bytes: Uint8Array): DefinedCall {
  try {
    return machine[codec]?.decode(bytes) as DefinedCall;
  } catch (error) {
    throw badRequest((error as Error).message);
  }
}

function sendAnswer(context: Context<HttpEnv>, tenant: Tenant, { result = null, at }: Answer): Response {
  const text = tenant.timed(() => JSON.stringify({ result, index: at.index }, toJsonValue));
  const { length } = text;
  const { incoming, outgoing } = context.env;
  tenant.charge(transferMs(length));
  if (!incoming.socket.destroyed) {
    tenant.add('bodyBytes', length);
    outgoing.once('close', () => tenant.add('bodyBytes', -length));
  }
  setPositionHeaders(context, at);
  return context.body(text, 200, { 'content-type': 'application/json' });
}

function toJsonValue(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return value instanceof Uint8Array ? Buffer.from(value).toString('base64') : value;
}

/** Gives the failure of a handler its status and its reason. Any other error is returned as it is. */
function withReason(error: SmaltiError): Error {
  const { code, message, outcome, cause, details } = error;
  // After 504, a proxy would take an endless query to the next node.
  if (details.reason === 'query-limit')
    return new HttpError(500, code, message, outcome, null, details.reason);
  if (code !== 'REJECTED' || !(cause instanceof RejectCommand)) return error;
  return new HttpError(STATUS_BY_REASON.get(cause.reason) ?? 422, code, message, outcome, null, cause.reason);
}
