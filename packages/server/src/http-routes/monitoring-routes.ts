import { type Clock, SmaltiError, type Timer } from '@smalti/core';
import type { AnyGroup, NodeService } from '@smalti/node/internal';
import type { GroupEvent } from '@smalti/raft';
import { type Context, Hono } from 'hono';
import { stream } from 'hono/streaming';
import { checkToken } from '../http-requests/admin-token.ts';
import { HttpError, notReady, onlyGetError, refuseHead } from '../http-requests/http-error.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';

/** The content type of Prometheus's text format. */
const PROMETHEUS_MIME_TYPE = 'text/plain; version=0.0.4; charset=utf-8';
const SSE_MIME_TYPE = 'text/event-stream';
/** Proxies and load balancers close a connection that is idle, commonly after 30 or 60 seconds. */
const HEARTBEAT_MS = 15_000;

/** `/metrics`, `/audit` and `/events`. */
export function monitoringRoutes(
  service: NodeService,
  token: string | null,
  clock: Pick<Clock, 'setTimer'>,
): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  // The metrics are served even while the node is opening its log.
  app.get('/metrics', async (context) => {
    const text = await service.metrics.text();
    context.header('cache-control', 'no-store');
    context.header('content-type', PROMETHEUS_MIME_TYPE);
    return context.body(text);
  });

  app.get('/audit', (context) => {
    checkToken(context, token);
    const { audit, node } = service;
    if (audit === null) throw new HttpError(503, 'NOT_READY', 'this node is starting, or has no audit log');
    context.header('cache-control', 'no-store');
    return context.json({ id: node.id, entries: audit.entries });
  });

  app.get('/events', (context) => {
    refuseHead(context);
    const { group } = service;
    if (group === null) throw notReady();
    const asStream = (context.req.header('accept') ?? '').includes(SSE_MIME_TYPE);
    context.header('content-type', asStream ? SSE_MIME_TYPE : 'application/x-ndjson');
    context.header('cache-control', 'no-store');
    return streamEvents(context, group, asStream, clock);
  });

  for (const path of ['/metrics', '/audit'])
    app.all(path, (context) => Promise.reject(onlyGetError(context)));
  app.all('/events', (context) => Promise.reject(onlyGetError(context, 'GET')));
  return app;
}

/**
 * Streams this node's group events from now on, as JSON lines or as server-sent events. The heartbeat is an
 * empty line or a comment.
 */
function streamEvents(
  context: Context<HttpEnv>,
  group: AnyGroup,
  asStream: boolean,
  clock: Pick<Clock, 'setTimer'>,
): Response {
  return stream(context, async (out) => {
    const gone = new AbortController();
    out.onAbort(() => gone.abort());
    // The first write shows the client at once that the stream is open.
    await out.write(asStream ? ': events\n\n' : '\n');
    let heartbeat: Timer;
    const scheduleHeartbeat = (): Timer =>
      clock.setTimer(HEARTBEAT_MS, async () => {
        // Awaiting the write keeps heartbeats from piling up for a client that does not read.
        await out.write(asStream ? ': heartbeat\n\n' : '\n');
        if (!gone.signal.aborted) heartbeat = scheduleHeartbeat();
      });
    heartbeat = scheduleHeartbeat();
    try {
      for await (const event of group.events({ signal: gone.signal })) {
        const text = JSON.stringify(eventView(event));
        await out.write(asStream ? `event: ${event.type}\ndata: ${text}\n\n` : `${text}\n`);
      }
    } finally {
      gone.abort();
      heartbeat.cancel();
    }
  });
}

/** Converts an event to plain data for `/events`. Log positions become indices, as in `/status`. */
function eventView(event: GroupEvent): Record<string, unknown> {
  const { time, type, ...rest } = event;
  return {
    time,
    type,
    ...Object.fromEntries(Object.entries(rest).map(([name, value]) => [name, toPlainData(value)])),
  };
}

function toPlainData(value: unknown): unknown {
  if (value instanceof SmaltiError) return { code: value.code, message: value.message };
  if (value instanceof Map) return Object.fromEntries(value);
  if (Array.isArray(value)) return value.map(toPlainData);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value);
  if (fields.length === 2 && 'index' in value && 'term' in value) return value.index;
  return Object.fromEntries(fields.map(([name, field]) => [name, toPlainData(field)]));
}
