import { areSameSecret, digestOfSecret } from '@smalti/node/internal';
import type { Context } from 'hono';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/** @throws HttpError unless the request carries the token, as `authorization: Bearer TOKEN`. */
export function checkToken(context: Context<HttpEnv>, token: string | null): void {
  if (token === null) {
    throw new HttpError(
      403,
      'ADMIN_DISABLED',
      'the admin API is disabled because this node has no admin token: start it with --admin-token-file or SMALTI_TOKEN, or use another node',
      'not-applied',
    );
  }
  if (hasToken(context, token)) return;
  context.header('www-authenticate', 'Bearer');
  const why = bearerTokenOf(context) === null ? 'is missing' : 'is wrong';
  throw new HttpError(
    401,
    'UNAUTHORIZED',
    `the admin token ${why}: send it as "authorization: Bearer TOKEN", or pass --token-file to smalti`,
    'not-applied',
  );
}

/** Returns true if the request carries the admin token. */
export function hasToken(context: Context<HttpEnv>, token: string | null): boolean {
  const given = bearerTokenOf(context);
  return given !== null && isAdminToken(given, token);
}

function bearerTokenOf(context: Context<HttpEnv>): string | null {
  return /^Bearer +(\S+)$/i.exec(context.req.header('authorization') ?? '')?.[1] ?? null;
}

/** Returns true if `given` is the admin token, and always false if the node has none. */
export function isAdminToken(given: string, token: string | null): boolean {
  return token !== null && areSameSecret(digestOfSecret(given), digestOfSecret(token));
}

/** Describes the client for the audit log. */
export function describeCaller(context: Context<HttpEnv>): string {
  const { remoteAddress = 'an unknown address' } = context.env.incoming.socket;
  return `${remoteAddress.replace(/^::ffff:/, '')}, with the admin token`;
}
