import type { Context, MiddlewareHandler } from 'hono';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';
import { setHeader } from './responses.ts';

/**
 * Lets only pages from these origins call a service or open a client session, and answers their CORS
 * preflights. Any page can send a POST without a preflight, and the browser then adds the password that was
 * entered for the dashboard. A browser names the origin of each POST; other clients send none.
 * @returns the response to a preflight, or null.
 */
export function guardCall(context: Context<HttpEnv>, allowedOrigins: readonly string[]): Response | null {
  const { origin } = context.env.incoming.headers;
  if (origin === undefined) return null;
  if (!allowedOrigins.includes(origin.toLowerCase())) {
    // Such a page can already write keys, and needs a session to do so exactly once.
    if (context.req.path === '/sessions' && isSameOrigin(context, origin)) return null;
    const text = `pages from ${origin} may not use this route: add the origin to --allowed-origins`;
    throw new HttpError(403, 'FOREIGN_PAGE', text, 'not-applied');
  }
  setHeader(context, 'access-control-allow-origin', origin);
  setHeader(context, 'access-control-expose-headers', '*');
  if (context.req.method !== 'OPTIONS') return null;
  // The wildcard does not cover `authorization`.
  return context.body(null, 204, {
    'access-control-allow-headers': 'authorization, *',
    'access-control-max-age': '600',
  });
}

/** A browser sends `sec-fetch-site` only over HTTPS and to localhost. A page can set neither header. */
function isSameOrigin({ env }: Context<HttpEnv>, origin: string): boolean {
  const { host = '', 'sec-fetch-site': site } = env.incoming.headers;
  return site === undefined ? origin === `http://${host}` : site === 'same-origin';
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
