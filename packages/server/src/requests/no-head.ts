import type { Context, Next } from 'hono';
import { HttpError } from './http-error.ts';
import type { HttpEnv } from './raw-path.ts';

/**
 * Rejects HEAD on a route that streams. Hono would otherwise run the GET handler and discard the body, which starts a stream that
 * is never read.
 *
 * @throws HttpError 405.
 */
export async function noHead(context: Context<HttpEnv>, next: Next): Promise<void> {
  if (context.req.method !== 'HEAD') return next();
  context.header('allow', 'GET');
  throw new HttpError(405, 'METHOD_NOT_ALLOWED', `${context.req.path} supports only GET`);
}
