import { createServer, type Server } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { getRequestListener } from '@hono/node-server';
import type { Logger } from '@smalti/core';
import {
  Access,
  boundAddress,
  type KvService,
  listenOn,
  type NodeTls,
  type ServerCounts,
} from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { pageRoutes } from '../dashboard/index.ts';
import { DescriptorReserve } from '../sockets/descriptor-reserve.ts';
import type { TlsAcceptor } from '../sockets/tls-acceptor.ts';
import { adminRoutes } from './admin-routes.ts';
import { auditRoute } from './audit-route.ts';
import { checkAccess } from './check-access.ts';
import { ConnectionLimit } from './connection-limit.ts';
import { eventRoutes } from './event-routes.ts';
import { gone, type HttpError, noSuchPath, sendError, toHttpError } from './http-error.ts';
import { kvRoutes } from './kv-routes.ts';
import { LastAnswers } from './last-answers.ts';
import { metricsRoute } from './metrics-route.ts';
import { oneAtATime } from './one-at-a-time.ts';
import { type HttpEnv, rawPath } from './raw-path.ts';
import { malformed, refuseMalformed } from './refuse-malformed.ts';
import { refusePages } from './refuse-pages.ts';
import { secureServer } from './secure-server.ts';
import { sessionRoutes } from './session-routes.ts';
import { statusRoutes } from './status-routes.ts';

/** Bounds of the HTTP server. */
export interface HttpLimits {
  /** The longest value, in bytes; a longer one is answered with 413. */
  readonly maxValueBytes: number;
  /** Connections; one more is told so and closed. */
  readonly maxConnections: number;
  /** What lets one change the members; null for nobody. */
  readonly adminToken: string | null;
}

export const DEFAULT_HTTP_LIMITS: HttpLimits = Object.freeze({
  maxValueBytes: 4 * 1024 * 1024,
  maxConnections: 10_000,
  adminToken: null,
});

/** Request line and headers, at most: keys are in the request line. */
const MAX_HEADER_BYTES = 64 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 60_000;
/** Load balancers keep idle connections for 60 s. If the node closed one first, a request that crossed the close would get a 502. */
const KEEP_ALIVE_MS = 75_000;
/** How often those two are looked at: by default they can be late by half a minute. */
const CHECK_MS = 1_000;
/** How long a client may take to ask once more when the server ends, in milliseconds. */
const LEAVING_MS = 100;

/** What is served, by its paths. */
export function routesOf(
  service: KvService,
  logger: Logger,
  { maxValueBytes, adminToken }: Omit<HttpLimits, 'maxConnections'>,
  access = new Access(),
): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  app.use(refusePages(adminToken));
  app.use(checkAccess(access, adminToken));
  app.route('/', kvRoutes(service, maxValueBytes));
  app.route('/', sessionRoutes(service));
  app.route('/', statusRoutes(service));
  app.route('/', metricsRoute(service));
  app.route('/', adminRoutes(service, adminToken, logger));
  app.route('/', auditRoute(service, adminToken));
  app.route('/', eventRoutes(service));
  app.route('/', pageRoutes(service, access, adminToken));
  const refuse = (context: Context<HttpEnv>, error: HttpError): Response => {
    service.metrics?.meter.count('http.errors', 1, { code: error.code });
    return sendError(context, error);
  };
  app.notFound((context) => refuse(context, noSuchPath()));
  app.onError((error, context) => {
    // Whoever asked went away in the middle of the request: nothing failed here, and nobody hears the answer.
    if (context.req.raw.signal.aborted && 'code' in error && error.code === 'ECONNRESET')
      return sendError(context, gone());
    const answer = toHttpError(error);
    if (answer.code === 'INTERNAL') logger.error('a request failed', { path: context.req.path, error });
    return refuse(context, answer);
  });
  return app;
}

/** Speaks HTTP: keys and values, health and status, the members, and a page for people. */
export class HttpServer {
  readonly #server: Server;
  readonly #answers = new LastAnswers();
  #closed: Promise<void> | null = null;
  readonly #tlsAcceptor: TlsAcceptor | null;
  readonly #connections: ConnectionLimit;
  #requests = 0;

  constructor(
    service: KvService,
    logger: Logger,
    limits: Partial<HttpLimits> = {},
    access = new Access(),
    tls: NodeTls | null = null,
  ) {
    const { maxConnections, ...served } = { ...DEFAULT_HTTP_LIMITS, ...limits };
    const app = routesOf(service, logger, served, access);
    const listener = getRequestListener(app.fetch, { overrideGlobalObjects: false, errorHandler: malformed });
    const options = {
      maxHeaderSize: MAX_HEADER_BYTES,
      headersTimeout: HEADERS_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      keepAliveTimeout: KEEP_ALIVE_MS,
      connectionsCheckingInterval: CHECK_MS,
      // The listener refuses what has none, with a code.
      requireHostHeader: false,
    };
    const serve = oneAtATime((request, response) => {
      if (this.#answers.begins(response)) void listener(request, response);
    });
    this.#server = createServer(options, (request, response) => {
      if (connectionLimit.hasRefused(request.socket)) return;
      this.#requests++;
      // HTTP/1.0, which health checks use, needs no Host header. The listener needs one to build a URL.
      if (request.httpVersion === '1.0') request.headers.host ??= 'localhost';
      serve(request, response);
    });
    const connectionLimit = new ConnectionLimit(this.#server, maxConnections, new DescriptorReserve(logger));
    this.#connections = connectionLimit;
    refuseMalformed(this.#server);
    this.#tlsAcceptor =
      tls === null ? null : secureServer(this.#server, tls, (socket) => connectionLimit.hasRefused(socket));
  }

  get counts(): ServerCounts {
    const { open: connections, accepted, refused } = this.#connections;
    return { connections, accepted, refused, requests: this.#requests };
  }

  /** The address of this machine at which it listens. */
  get boundTo(): string {
    return boundAddress(this.#server);
  }

  /** @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, naming the flag. Gives the port. */
  listen(address: string, setting = '--http'): Promise<number> {
    return listenOn(this.#server, setting, address);
  }

  /**
   * Ends each connection with the answer that is under way, or with the next one, accepts no more, and after a moment ends those
   * that ask for nothing. Resolves when all have ended, or when `mostMs` are over.
   */
  async drain(mostMs: number): Promise<void> {
    this.#answers.leave();
    let late: NodeJS.Timeout | undefined;
    const over = new Promise<void>((resolve) => {
      late = setTimeout(resolve, mostMs);
    });
    // A connection that ends by itself can cross with a request, and its client then knows nothing of what became of that.
    if (this.#closed === null && (await this.#isConnected())) await pause(Math.min(LEAVING_MS, mostMs));
    this.#closed ??= new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#tlsAcceptor?.close();
    await Promise.race([this.#closed, over]);
    clearTimeout(late);
  }

  #isConnected(): Promise<boolean> {
    return new Promise((resolve) => this.#server.getConnections((_, count) => resolve(count > 0)));
  }

  /** The same, and then ends every connection in any case. */
  async close(graceMs = 1_000): Promise<void> {
    await this.drain(graceMs);
    this.#server.closeAllConnections();
    this.#tlsAcceptor?.destroy();
    await this.#closed;
  }
}
