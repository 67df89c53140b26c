import type { SmaltiError } from '@smalti/core';
import { type Access, type NodeService, Ticket } from '@smalti/node/internal';
import type { Context } from 'hono';
import { isAdminToken } from '../http-requests/admin-token.ts';
import { HttpError } from '../http-requests/http-error.ts';
import type { HttpEnv } from '../http-requests/raw-path.ts';
import { KEY_PATH_PREFIX, parseKey } from '../http-routes/kv-routes.ts';
import { isCallerPath } from '../http-routes/service-routes.ts';

/** The health checks of orchestrators and load balancers need no password, and expose no data. */
const HEALTH_PATHS: ReadonlySet<string> = new Set(['/healthz', '/readyz']);
/** The only user is `default`. Some clients send an empty name. */
const ACCEPTED_USER_NAMES: ReadonlySet<string> = new Set(['default', '']);
const BEARER = /^Bearer /i;

/**
 * Authenticates every request except health checks. The admin token is accepted as a password, because its
 * holder can read all data through a backup anyway. A ticket is accepted only for the keys to which it grants
 * access, and for the calls of a service.
 */
export function checkAccess(
  service: NodeService,
  access: Access,
  adminToken: string | null,
): (context: Context<HttpEnv>) => Promise<void> {
  return async (context) => {
    const { socket, headers } = context.env.incoming;
    // Only these headers have the host that the server supplies for HTTP/1.0.
    const { host = '' } = headers;
    const isKeptOut = access.keepsOut(socket.remoteAddress);
    const isOpen = !access.needsPassword && !isKeptOut && access.servesHost(host);
    const { method, path } = context.req;
    if (isOpen || HEALTH_PATHS.has(path) || (method === 'OPTIONS' && path === '/')) return;
    const authorization = context.req.header('authorization') ?? '';
    const given = passwordIn(authorization);
    if (given !== null && (access.isPassword(given) || isAdminToken(given, adminToken))) return;
    if (!access.needsPassword) throw isKeptOut ? protectedModeError() : foreignHostError(host);
    let why = given === null ? 'is missing' : 'is wrong';
    if (given !== null && access.tickets !== null && BEARER.test(authorization)) {
      const ticket = await Ticket.validate(access.tickets, given, Date.now()).catch(
        (error: SmaltiError) => error,
      );
      if (ticket instanceof Ticket) {
        if (!isCallerPath(service, path)) authorize(context, ticket);
        context.set('ticket', ticket);
        return;
      }
      if (ticket.code !== 'DENIED') throw ticket;
      why += `, or ${ticket.message.replace(/:.*/s, '')}`;
    }
    context.header('www-authenticate', authChallengeFor(authorization));
    throw new HttpError(
      401,
      'UNAUTHORIZED',
      `the password ${why}: send it as "authorization: Bearer PASSWORD", or use curl --user default:PASSWORD, ` +
        'or pass --password-file to smalti; the admin token is accepted too',
      'not-applied',
    );
  };
}

/**
 * @throws SmaltiError `DENIED` unless the request is for a single key, and the ticket allows the request's
 * method on that key.
 */
function authorize(context: Context<HttpEnv>, ticket: Ticket): void {
  const { method, path } = context.req;
  // A ticket holder may not use client sessions: with the id of another client's session, the ticket holder
  // could read that client's replies.
  if (!path.startsWith(KEY_PATH_PREFIX) || context.req.header('smalti-session') !== undefined) {
    const text = `a ticket allows only requests for ${KEY_PATH_PREFIX}{key} without a client session, and the calls of a service: send a password instead`;
    throw new HttpError(403, 'DENIED', text, 'not-applied');
  }
  ticket.require(method === 'GET' || method === 'HEAD' ? 'read' : 'write', parseKey(context));
}

/**
 * Returns a single `WWW-Authenticate` challenge, because Chromium shows no password prompt if the header has
 * two. After a wrong bearer token the dashboard shows its own error, so the browser must not prompt.
 */
function authChallengeFor(authorization: string): string {
  return BEARER.test(authorization) ? 'Bearer' : 'Basic realm="smalti", charset="UTF-8"';
}

/** Returns the password of a `Bearer` or `Basic` authorization header, as a latin1 string. */
function passwordIn(header: string): string | null {
  const [, scheme = '', text = ''] = /^(Bearer|Basic) +(.+)$/i.exec(header) ?? [];
  if (scheme === '') return null;
  if (scheme.toLowerCase() === 'bearer') return text;
  const pair = Buffer.from(text, 'base64').toString('latin1');
  const colon = pair.indexOf(':');
  return colon >= 0 && ACCEPTED_USER_NAMES.has(pair.slice(0, colon)) ? pair.slice(colon + 1) : '';
}

function protectedModeError(): HttpError {
  return new HttpError(
    403,
    'PROTECTED_MODE',
    'this node runs in protected mode without a password, so it serves only local clients. Start it with ' +
      '--password-file to serve other machines',
    'not-applied',
  );
}

/** Returns the error for a request whose `Host` header {@link Access.servesHost} has refused. */
export function foreignHostError(host: string): HttpError {
  // `--allowed-hosts` takes the name without its port.
  const name = host.replace(/:\d*$/, '');
  return new HttpError(
    403,
    'FOREIGN_PAGE',
    `this node has no password, so it does not serve the host ${JSON.stringify(name.slice(0, 260))}: use its IP ` +
      'address or localhost, or start it with a password, or add the host name to --allowed-hosts',
    'not-applied',
  );
}
