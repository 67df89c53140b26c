import type { NodeService } from '@smalti/node/internal';
import { Hono } from 'hono';
import { HttpError } from '../requests/http-error.ts';
import { type HttpEnv, rawPath } from '../requests/raw-path.ts';

/** The content type of Prometheus's text format. */
const TEXT = 'text/plain; version=0.0.4; charset=utf-8';

/** `GET /metrics` serves Prometheus, even while the node is opening its log. */
export function metricsRoute(service: NodeService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.get('/metrics', async (context) => {
    const { metrics = null } = service;
    if (metrics === null) throw new HttpError(404, 'NOT_FOUND', 'this node does not collect metrics');
    const text = await metrics.text();
    context.header('cache-control', 'no-store');
    context.header('content-type', TEXT);
    return context.body(text);
  });

  app.all('/metrics', (context) => {
    context.header('allow', 'GET, HEAD');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', '/metrics supports only GET');
  });
  return app;
}
