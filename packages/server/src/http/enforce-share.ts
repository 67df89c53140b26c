import type { Socket } from 'node:net';
import { type NodeService, type Ticket, usesKeyspace } from '@smalti/node/internal';
import type { Context } from 'hono';
import { awaitShare, overloadedError } from '../http-requests/await-share.ts';
import type { HttpEnv } from '../http-requests/raw-path.ts';
import { parseKey } from '../http-routes/kv-routes.ts';
import { HANDSHAKE_MS, HTTP_REQUEST_MS, transferMs } from '../shares/costs.ts';
import type { Shares } from '../shares/shares.ts';
import { Tenant } from '../shares/tenant.ts';

/**
 * Keeps the requests of a ticket holder within the share of the ticket's subject. Each is for one key, or for
 * a service.
 */
export function enforceShare(
  service: NodeService,
  shares: Shares,
  maxValueBytes: number,
): (context: Context<HttpEnv>, ticket: Ticket) => Promise<void> {
  const tenants = new WeakMap<Socket, Tenant>();
  const { gateway } = service;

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
    const { req } = context;
    const isChunked = req.header('transfer-encoding') !== undefined;
    if (req.method === 'PUT' || req.method === 'POST')
      return Math.min(Number(req.header('content-length') ?? (isChunked ? maxValueBytes : 0)), maxValueBytes);
    // A HEAD request reads the whole value too, to compute its entity tag.
    if ((req.method !== 'GET' && req.method !== 'HEAD') || !usesKeyspace(service)) return 0;
    const result = service.machine.query({ op: 'strlen', key: parseKey(context) });
    return result.kind === 'integer' ? Number(result.value) : 0;
  };

  return async (context, ticket) => {
    const tenant = tenantOf(context, ticket);
    context.set('tenant', tenant);
    const isFree = () => tenant.hasTime && tenant.hasCapacity('bodyBytes');
    await awaitShare(context, shares, tenant, isFree, () => {
      if (context.req.method === 'PUT' && gateway.isShortOfMemory && !gateway.hasRetainedMemory)
        throw gateway.errorOf({ refused: 'memory', isLimited: true });
      const bytes = valueBytes(context);
      tenant.charge(HTTP_REQUEST_MS + transferMs(bytes));
      tenant.add('bodyBytes', bytes);
      context.env.outgoing.once('close', () => tenant.add('bodyBytes', -bytes));
    });
  };
}
