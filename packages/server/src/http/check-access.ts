import type { Access } from '@smalti/node/internal';
import type { MiddlewareHandler } from 'hono';
import { isToken } from './admin-token.ts';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/** What orchestrators and load balancers ask, who have no password. It tells nothing else. */
const HEALTH: ReadonlySet<string> = new Set(['/healthz', '/readyz']);
/** The one user there is; some clients leave the name out. */
const USERS: ReadonlySet<string> = new Set(['default', '']);

/**
 * Refuses who may not use this node, whatever is asked for but its health. The operator's token lets in as a password does:
 * whoever has it can get all data in a backup.
 */
export function checkAccess(access: Access, adminToken: string | null): MiddlewareHandler<HttpEnv> {
  return async (context, next) => {
    const { remoteAddress } = context.env.incoming.socket;
    const isOpen = !access.needsPassword && !access.keepsOut(remoteAddress);
    const { method, path } = context.req;
    if (isOpen || HEALTH.has(path) || (method === 'OPTIONS' && path === '/')) return await next();
    const authorization = context.req.header('authorization') ?? '';
    const given = passwordIn(authorization);
    if (given !== null && (access.isPassword(given) || isToken(given, adminToken))) return await next();
    if (!access.needsPassword) throw keptOut();
    context.header('www-authenticate', challengeTo(authorization));
    const why = given === null ? 'was not given' : 'is another';
    throw new HttpError(
      401,
      'UNAUTHORIZED',
      `the password of this node ${why}: send it as "authorization: Bearer PASSWORD", or as that of the user default, as ` +
        'curl does with --user default:PASSWORD, and smalti with --password-file; the token of the operator lets in, too',
      'not-applied',
    );
  };
}

/**
 * Only one: Chromium does not understand a line with two, and then asks nobody for a password. A page that has sent a wrong token
 * says so itself, so that the browser is not to ask.
 */
function challengeTo(authorization: string): string {
  return /^Bearer /i.test(authorization) ? 'Bearer' : 'Basic realm="smalti", charset="UTF-8"';
}

/** What was sent as `Bearer PASSWORD`, or as `Basic` with a user's name; bytes as a latin1 string. */
function passwordIn(header: string): string | null {
  const [, scheme = '', text = ''] = /^(Bearer|Basic) +(.+)$/i.exec(header) ?? [];
  if (scheme === '') return null;
  if (scheme.toLowerCase() === 'bearer') return text;
  const pair = Buffer.from(text, 'base64').toString('latin1');
  const colon = pair.indexOf(':');
  return colon >= 0 && USERS.has(pair.slice(0, colon)) ? pair.slice(colon + 1) : '';
}

function keptOut(): HttpError {
  return new HttpError(
    403,
    'PROTECTED_MODE',
    'this node runs in protected mode, and has no password: it serves clients of its own machine alone. Start it with ' +
      '--password-file, or without --protected-mode to serve everybody who can reach it',
    'not-applied',
  );
}
