import { SmaltiError } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import { type DefinedCall, serviceOf } from '@smalti/core-internal';
import { encodeCall, findLeaf } from '@smalti/machine/internal';
import type { NodeService } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { withShare } from '../http-requests/await-share.ts';
import { setPositionHeaders } from '../http-requests/group-handles.ts';
import { badRequest, HttpError } from '../http-requests/http-error.ts';
import { acceptsOnly } from '../http-requests/known-parts.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { readBody } from '../http-requests/read-body.ts';
import { sendJson } from '../http-requests/responses.ts';
import { type Answer, CALL_PARTS, parseInput, runCall, withReason } from '../http-requests/service-calls.ts';
import { requireService } from '../http-requests/service-requests.ts';
import { transferMs } from '../shares/costs.ts';
import { errorFor } from '../shares/hidden-exceptions.ts';
import type { Shares } from '../shares/shares.ts';
import { Tenant } from '../shares/tenant.ts';

const CALL_KINDS = [
  { kind: 'command', plural: 'commands' },
  { kind: 'query', plural: 'queries' },
] as const;

/**
 * Returns true for the paths that the callers of a service use. Their routes check the grants of a ticket
 * themselves.
 */
export function isCallerPath({ machine }: NodeService, path: string): boolean {
  return serviceOf(machine) !== undefined && /^\/(?:commands\/|queries\/|sessions$)/.test(path);
}

/** `/commands/{name}` and `/queries/{name}` call a service with JSON. */
export function serviceRoutes(service: NodeService, shares: Shares, maxBodyBytes: number): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const unlimited = new Tenant(shares, () => {});

  for (const { kind, plural } of CALL_KINDS) {
    app.post(
      `/${plural}/:name`,
      acceptsOnly(CALL_PARTS[kind], async (context) => {
        const hooks = requireService(service);
        const name = context.req.param('name') ?? '';
        const [ticket, tenant = unlimited] = [context.get('ticket'), context.get('tenant')];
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
          const answer = await runCall(service, kind, { context, hooks, tenant, call });
          return sendAnswer(context, tenant, answer);
        }).catch((error: unknown) => {
          if (!(error instanceof SmaltiError)) throw error;
          throw withReason(errorFor(ticket, error));
        });
      }),
    );
    app.all(`/${plural}/:name`, (context) => {
      requireService(service);
      context.header('allow', 'POST');
      throw new HttpError(405, 'METHOD_NOT_ALLOWED', `use POST to call a ${kind}, as with curl -X POST`);
    });
  }
  return app;
}

function decodeCall({ machine }: NodeService, codec: 'commands' | 'queries', bytes: Uint8Array): DefinedCall {
  try {
    return machine[codec]?.decode(bytes) as DefinedCall;
  } catch (error) {
    throw badRequest((error as Error).message);
  }
}

function sendAnswer(context: Context<HttpEnv>, tenant: Tenant, { result = null, at }: Answer): Response {
  const text = tenant.timed(() => toJson({ result, index: at.index }));
  const { length } = text;
  const { incoming, outgoing } = context.env;
  tenant.charge(transferMs(length));
  if (tenant.isLimited && !incoming.socket.destroyed) {
    tenant.add('bodyBytes', length);
    outgoing.once('close', () => tenant.add('bodyBytes', -length));
  }
  setPositionHeaders(context, at);
  return sendJson(context, text);
}

/** A replacer makes `JSON.stringify` several times slower, so it is passed only if the answer needs it. */
function toJson(answer: object): string {
  const needsReplacer = findLeaf(answer, (leaf) => typeof leaf === 'bigint' || isBytes(leaf)) !== undefined;
  return JSON.stringify(answer, needsReplacer ? toJsonValue : undefined);
}

function toJsonValue(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return isBytes(value) ? Buffer.from(value).toString('base64') : value;
}
