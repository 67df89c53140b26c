/*
 * This file reads a client session from the headers of an HTTP request, so that a resent write is applied
 * only once. With a ticket, the session's id is derived from the ticket's holder too, so that one user cannot
 * use the session of another.
 */
import type { ClientSessionId } from '@smalti/core-internal';
import type { NodeService } from '@smalti/node/internal';
import type { CommandOptions } from '@smalti/raft';
import type { Context } from 'hono';
import { deriveSessionId } from '../shares/holder-privacy.ts';
import { badRequest, notReady } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/**
 * Returns the request's client session and sequence number, if it has them. A resent request is then applied
 * only once.
 */
export function parseSequence(context: Context<HttpEnv>, service: NodeService): CommandOptions {
  const session = context.req.header('smalti-session');
  if (session === undefined) return {};
  const sequence = headerNumber(context, 'smalti-number') ?? 0;
  const through = headerNumber(context, 'smalti-read') ?? 0;
  return { as: { session: sessionIdOf(context, service, session), sequence }, through };
}

export function sessionIdOf(
  context: Context<HttpEnv>,
  { group }: NodeService,
  session: string,
): ClientSessionId {
  const ticket = context.get('ticket');
  if (ticket === undefined) return session as ClientSessionId;
  const cluster = group?.status().cluster ?? null;
  if (cluster === null) throw notReady('not-applied');
  return deriveSessionId(cluster, ticket.principal, Buffer.from(session));
}

function headerNumber(context: Context<HttpEnv>, name: string): number | null {
  const text = context.req.header(name);
  if (text === undefined) return null;
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw badRequest(`${name} must be an integer of at least 0`);
}
