import type { Access } from '@smalti/node/internal';
import type { MiddlewareHandler } from 'hono';
import { hasToken } from './admin-token.ts';
import { mayMeanAnything } from './cross-origin.ts';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/** Rejects cross-site browser requests to the dashboard's routes. Other clients send no `sec-fetch-site` header and pass. */
export const ownPageOnly: MiddlewareHandler<HttpEnv> = async ({ req }, next) => {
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
 * Protects the listings of keys, jobs and locks against DNS rebinding. Any client of the node may read all keys. A web page can use DNS
 * rebinding to reach a node that has no password, but it does not know the key names. It must not be able to list them.
 */
export function knownReaderOnly(access: Access, token: string | null): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const { socket } = context.env.incoming;
    const isOpen = access.needsPassword || !mayMeanAnything(context.req.header('host') ?? '', socket);
    if (isOpen || hasToken(context, token)) return await next();
    throw new HttpError(
      403,
      'FOREIGN_PAGE',
      'this node has no password, and the request uses an untrusted host name: use the ' +
        "node's IP address, such as 127.0.0.1, or give the admin token",
    );
  };
}
