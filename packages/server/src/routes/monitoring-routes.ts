import type { AnyGroup, NodeService } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { stream } from 'hono/streaming';
import { HttpError } from '../requests/http-error.ts';
import { noHead } from '../requests/no-head.ts';
import { type HttpEnv, rawPath } from '../requests/raw-path.ts';
import { eventView } from './event-view.ts';

const SSE = 'text/event-stream';

/** `GET /events` streams this node's group events from now on, as JSON lines or as server-sent events. */
export function eventRoutes(service: NodeService): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.get('/events', noHead, (context) => {
    const { group } = service;
    if (group === null) throw new HttpError(503, 'NOT_READY', 'this node is starting or shutting down');
    const asStream = (context.req.header('accept') ?? '').includes(SSE);
    context.header('content-type', asStream ? SSE : 'application/x-ndjson');
    context.header('cache-control', 'no-store');
    return streamEvents(context, group, asStream);
  });

  app.all('/events', (context) => {
    context.header('allow', 'GET');
    throw new HttpError(405, 'METHOD_NOT_ALLOWED', '/events supports only GET');
  });
  return app;
}

function streamEvents(context: Context<HttpEnv>, group: AnyGroup, asStream: boolean): Response {
  return stream(context, async (out) => {
    const gone = new AbortController();
    out.onAbort(() => gone.abort());
    // The first write shows the client at once that the stream is open.
    await out.write(asStream ? ': events\n\n' : '\n');
    for await (const event of group.events({ signal: gone.signal })) {
      const text = JSON.stringify(eventView(event));
      await out.write(asStream ? `event: ${event.type}\ndata: ${text}\n\n` : `${text}\n`);
    }
  });
}
