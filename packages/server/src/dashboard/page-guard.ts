import type { Access } from '@smalti/node/internal';
import type { MiddlewareHandler } from 'hono';
import { hasToken } from '../http/admin-token.ts';
import { HttpError } from '../http/http-error.ts';
import type { HttpEnv } from '../http/raw-path.ts';
import { mayMeanAnything } from '../http/refuse-pages.ts';

/** Refuses what pages of others ask of the page's own paths. Programs do not say where they come from. */
export const ownPageOnly: MiddlewareHandler<HttpEnv> = async ({ req }, next) => {
  const site = req.header('sec-fetch-site') ?? 'none';
  if (site !== 'same-origin' && site !== 'none') {
    throw new HttpError(403, 'FOREIGN_PAGE', 'only the page of this node is answered here', 'not-applied');
  }
  await next();
};

/**
 * Whoever may use the node may read all keys. Only a page that has got at a node without a password through a name that was made to
 * mean it could not name them so far, and shall not learn to.
 */
export function knownReaderOnly(access: Access, token: string | null): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const { socket } = context.env.incoming;
    const isOpen = access.needsPassword || !mayMeanAnything(context.req.header('host') ?? '', socket);
    if (isOpen || hasToken(context, token)) return await next();
    throw new HttpError(
      403,
      'FOREIGN_PAGE',
      'this node has no password, and is asked by a name that anybody may have given it: open the page by the address of the ' +
        'node, such as 127.0.0.1, or give it the token of the operator',
    );
  };
}
