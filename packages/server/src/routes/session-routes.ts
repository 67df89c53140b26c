import type { KvService } from '@smalti/node/internal';
import { Hono } from 'hono';
import { HttpError } from '../requests/http-error.ts';
import { type HttpEnv, rawPath } from '../requests/raw-path.ts';
import { openGroup } from './kv-routes.ts';

/** `POST /sessions` opens a client session and returns its name. */
export function sessionRoutes(service: KvService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  app.post('/sessions', async (context) => {
    const session = await (await openGroup(service)).openSession();
    return context.json({ session }, 201);
  });
  app.all('/sessions', (context) => {
    context.header('allow', 'POST');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', 'use POST to open a client session');
  });
  return app;
}
