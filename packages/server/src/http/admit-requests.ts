import type { Socket } from 'node:net';
import type { Logger } from '@smalti/core';
import type { Access, NodeService } from '@smalti/node/internal';
import type { MiddlewareHandler } from 'hono';
import { guardCall } from '../http-requests/cross-origin.ts';
import { HttpConnection } from '../http-requests/http-connection.ts';
import type { HttpEnv } from '../http-requests/raw-path.ts';
import { isCallerPath } from '../http-routes/service-routes.ts';
import { replyBudgetOf } from '../shares/reply-budget.ts';
import { type RequestLimits, requestBudgetOf } from '../shares/request-budget.ts';
import type { Shares } from '../shares/shares.ts';
import { checkAccess } from './check-access.ts';
import { enforceShare } from './enforce-share.ts';

export const KEYSPACE_LISTING_PATHS = [
  '/page/keys',
  '/page/key',
  '/queues',
  '/queues/attention',
  '/jobs',
  '/batches',
  '/schedules',
  '/stored-schedules',
  '/locks',
];
const LISTING_PATHS: ReadonlySet<string> = new Set([...KEYSPACE_LISTING_PATHS, '/tasks']);
/** The room that a page of a listing takes in the node's budget while it is made. */
const PAGE_BYTES = 256 * 1024;

export interface AdmissionLimits extends RequestLimits {
  readonly adminToken: string | null;
  readonly allowedOrigins?: readonly string[];
}

/**
 * Checks a request's origin, its credential and its ticket's share, and charges it to the node's
 * budgets. This is one middleware, because each costs about a twentieth of a small call.
 *
 * Listings wait here for capacity in the budget for replies, and the routes of keys and of a service wait
 * where they make their responses. Probes, monitoring and admin calls never wait.
 */
export function admitRequests(
  service: NodeService,
  logger: Logger,
  { maxValueBytes, maxClientBytes, adminToken, allowedOrigins = [] }: AdmissionLimits,
  access: Access,
  shares: Shares,
): MiddlewareHandler<HttpEnv> {
  const authenticate = checkAccess(service, access, adminToken);
  const awaitShare = enforceShare(service, shares, maxValueBytes);
  const requests = requestBudgetOf(service, { maxValueBytes, maxClientBytes }, logger);
  const replies = replyBudgetOf(service, logger);
  const connections = new WeakMap<Socket, HttpConnection>();
  const open = (socket: Socket): HttpConnection => new HttpConnection(socket, requests, replies);
  return async (context, next) => {
    const { path } = context.req;
    const preflight =
      path === '/sessions' || isCallerPath(service, path) ? guardCall(context, allowedOrigins) : null;
    if (preflight !== null) return preflight;
    await authenticate(context);
    const ticket = context.get('ticket');
    if (ticket?.isLimited) await awaitShare(context, ticket);
    const { incoming, outgoing } = context.env;
    const connection = connections.getOrInsertComputed(incoming.socket, open);
    connection.begin(outgoing, ticket?.isLimited ? ticket.principal : null);
    context.set('connection', connection);
    if (LISTING_PATHS.has(path)) await connection.reserveResponse(PAGE_BYTES);
    return await next();
  };
}
