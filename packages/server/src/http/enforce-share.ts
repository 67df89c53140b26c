import type { Socket } from 'node:net';
import type { Timer } from '@smalti/core';
import { gatewayOf, type KvService, type Ticket } from '@smalti/node/internal';
import type { Context, MiddlewareHandler } from 'hono';
import { clientAborted, HttpError } from '../http-requests/http-error.ts';
import type { HttpEnv } from '../http-requests/raw-path.ts';
import { parseKey } from '../http-routes/kv-routes.ts';
import { HANDSHAKE_MS, HTTP_REQUEST_MS, transferMs } from '../shares/costs.ts';
import type { Shares } from '../shares/shares.ts';
import { Tenant } from '../shares/tenant.ts';

/** A request that has waited this long for its subject's share is refused. */
const MAX_WAIT_MS = 10_000;

/** Keeps the requests of a ticket holder within the share of the ticket's subject. They are all requests for one key. */
export function enforceShare(
  service: KvService,
  shares: Shares,
  maxValueBytes: number,
): MiddlewareHandler<HttpEnv> {
  const tenants = new WeakMap<Socket, Tenant>();
  const gateway = gatewayOf(service);

  /** A proxy sends the requests of many subjects over one connection, which then counts for the latest. */
  const tenantOf = (context: Context<HttpEnv>, ticket: Ticket): Tenant => {
    const { socket } = context.env.incoming;
    const known = tenants.get(socket);
    const close = (): void => {
      if (tenants.delete(socket)) tenant.add('httpConnections', -1);
      tenant.leave();
      socket.destroy();
    };
    const tenant = known ?? new Tenant(shares, close);
    tenant.assign(ticket);
    if (known !== undefined) return tenant;
    if (socket.destroyed || !tenant.claim('httpConnections')) {
      tenant.leave();
      throw overloadedError(context, 'has too many connections to this node: close those that are unused');
    }
    tenants.set(socket, tenant);
    socket.once('close', close);
    // A connection that writes opens a client session.
    tenant.charge(HANDSHAKE_MS);
    return tenant;
  };

  /** Returns the size of the value that the request sends or receives, as far as it is known. */
  const valueBytes = (context: Context<HttpEnv>): number => {
    if (context.req.method === 'PUT')
      return Math.min(Number(context.req.header('content-length') ?? maxValueBytes), maxValueBytes);
    const result =
      context.req.method === 'GET' ? service.machine.query({ op: 'strlen', key: parseKey(context) }) : null;
    return result?.kind === 'integer' ? Number(result.value) : 0;
  };

  return async (context, next) => {
    const ticket = context.get('ticket');
    if (ticket?.isLimited !== true) return await next();
    const tenant = tenantOf(context, ticket);
    const { incoming, outgoing } = context.env;
    const waitEnd = shares.clock.now() + MAX_WAIT_MS;
    while (!(tenant.hasTime && tenant.hasCapacity('bodyBytes'))) {
      if (shares.clock.now() >= waitEnd)
        throw overloadedError(context, 'sends too many requests: try again later');
      const timers: Timer[] = [];
      await new Promise<void>((resolve) => {
        timers.push(tenant.whenReady(resolve), shares.clock.setTimer(waitEnd - shares.clock.now(), resolve));
      });
      for (const timer of timers) timer.cancel();
      if (incoming.socket.destroyed) throw clientAborted();
    }
    if (context.req.method === 'PUT' && gateway.isShortOfMemory)
      throw gateway.errorOf({ refused: 'memory', isLimited: true });
    const bytes = valueBytes(context);
    tenant.charge(HTTP_REQUEST_MS + transferMs(bytes));
    tenant.add('bodyBytes', bytes);
    outgoing.once('close', () => tenant.add('bodyBytes', -bytes));
    return await next();
  };
}

function overloadedError(context: Context<HttpEnv>, text: string): HttpError {
  context.header('connection', 'close');
  return new HttpError(503, 'OVERLOADED', `the ticket's subject ${text}`, 'not-applied');
}
