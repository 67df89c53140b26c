import type { NodeService } from '@smalti/node/internal';
import { Hono } from 'hono';
import { checkToken } from '../requests/admin-token.ts';
import { HttpError } from '../requests/http-error.ts';
import { type HttpEnv, rawPath } from '../requests/raw-path.ts';

/** `GET /audit` returns the admin operations that this node has recorded, oldest first. It needs the admin token. */
export function auditRoute(service: NodeService, token: string | null): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.get('/audit', (context) => {
    checkToken(context, token);
    const { audit = null, node } = service;
    if (audit === null) throw new HttpError(503, 'NOT_READY', 'this node is starting, or has no audit log');
    context.header('cache-control', 'no-store');
    return context.json({ id: node.id, entries: audit.entries });
  });

  app.all('/audit', (context) => {
    context.header('allow', 'GET, HEAD');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', '/audit supports only GET');
  });
  return app;
}
