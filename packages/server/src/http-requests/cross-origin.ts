import { isIP, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import type { Access } from '@smalti/node/internal';
import type { MiddlewareHandler } from 'hono';
import { hasToken } from './admin-token.ts';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

const READ_METHODS: ReadonlySet<string> = new Set(['GET', 'HEAD', 'OPTIONS']);

/**
 * Protects writes against DNS rebinding, in which a foreign page points its own host name at this server, so
 * that the browser treats its requests as same-origin. A write that could come from such a page needs the
 * admin token, which the dashboard can send.
 *
 * Ordinary cross-origin writes fail their CORS preflight. A page served through a proxy is not affected,
 * because its host has the proxy's port or is not a valid name.
 */
export function guardWrites(token: string | null): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const { req, env } = context;
    const [origin, host = ''] = [req.header('origin'), req.header('host')];
    const { socket } = env.incoming;
    const isOwn = origin?.toLowerCase() === `${schemeOf(socket)}://${host.toLowerCase()}`;
    if (!READ_METHODS.has(req.method) && isOwn && isRebindable(host, socket) && !hasToken(context, token)) {
      throw new HttpError(
        403,
        'FOREIGN_PAGE',
        `a cross-origin request from ${origin} needs the admin token to change anything`,
        'not-applied',
      );
    }
    await next();
  };
}

/**
 * Lets only pages from these origins call a service, and answers their CORS preflights. Any page can send a
 * POST without a preflight, and the browser then adds the password that was entered for the dashboard. A
 * browser names the origin of each POST; other clients send none.
 */
export function guardCalls(allowedOrigins: readonly string[]): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const origin = context.req.header('origin');
    if (origin === undefined) return await next();
    if (!allowedOrigins.includes(origin.toLowerCase())) {
      const text = `pages from ${origin} may not call this service: add the origin to --allowed-origins`;
      throw new HttpError(403, 'FOREIGN_PAGE', text, 'not-applied');
    }
    context.header('access-control-allow-origin', origin);
    context.header('access-control-expose-headers', '*');
    if (context.req.method !== 'OPTIONS') return await next();
    // The wildcard does not cover `authorization`.
    return context.body(null, 204, {
      'access-control-allow-headers': 'authorization, *',
      'access-control-max-age': '600',
    });
  };
}

/**
 * Rejects cross-site browser requests to the dashboard's routes. Other clients send no `sec-fetch-site`
 * header and pass.
 */
export const sameOriginOnly: MiddlewareHandler<HttpEnv> = async ({ req }, next) => {
  const site = req.header('sec-fetch-site') ?? 'none';
  if (site !== 'same-origin' && site !== 'none') {
    throw new HttpError(
      403,
      'FOREIGN_PAGE',
      "this route serves only this node's own dashboard",
      'not-applied',
    );
  }
  await next();
};

/**
 * Protects the listings of keys, jobs and locks against DNS rebinding. Any client of the node may read all
 * keys. A web page can use DNS rebinding to reach a node that has no password, but it does not know the key
 * names. It must not be able to list them.
 */
export function guardListings(access: Access, token: string | null): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const { socket } = context.env.incoming;
    const isOpen = access.needsPassword || !isRebindable(context.req.header('host') ?? '', socket);
    if (isOpen || hasToken(context, token)) return await next();
    throw new HttpError(
      403,
      'FOREIGN_PAGE',
      'this node has no password, and the request uses an untrusted host name: use the ' +
        "node's IP address, such as 127.0.0.1, or give the admin token",
    );
  };
}

/**
 * Returns true if `host` could be rebound: it is a DNS name other than localhost, with this server's port
 * rather than a proxy's.
 */
function isRebindable(host: string, socket: Socket): boolean {
  const scheme = schemeOf(socket);
  const url = `${scheme}://${host}`;
  if (!URL.canParse(url)) return false;
  const { hostname, port } = new URL(url);
  const isOwnPort = Number(port || (scheme === 'https' ? 443 : 80)) === socket.localPort;
  return isOwnPort && isIP(hostname.replace(/^\[|\]$/g, '')) === 0 && !/(?:^|\.)localhost$/.test(hostname);
}

function schemeOf(socket: Socket): 'http' | 'https' {
  return socket instanceof TLSSocket ? 'https' : 'http';
}
