import { createServer, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { getRequestListener, type HttpBindings } from '@hono/node-server';
import type { Logger } from '@smalti/core';
import { InFlightMap } from '@smalti/core-internal';
import {
  Access,
  boundAddress,
  listenOn,
  type NodeService,
  type NodeTls,
  type ServerCounts,
} from '@smalti/node/internal';
import { clearTimeout, setTimeout, sleep, type Timeout } from '@smalti/platform-node/internal';
import { HttpError } from '../http-requests/http-error.ts';
import { decodeDotSegments } from '../http-requests/raw-path.ts';
import { processClock } from '../shares/process-clock.ts';
import { Shares } from '../shares/shares.ts';
import { DescriptorReserve } from '../sockets/descriptor-reserve.ts';
import { TlsAcceptor } from '../sockets/tls-acceptor.ts';
import { createApp } from './app.ts';
import { ClientUpgrades, UpgradableRequest } from './client-upgrades.ts';
import { ConnectionLimit } from './connection-limit.ts';
import { rawErrorResponse } from './raw-response.ts';
import { badTargetResponse, refuseMalformed } from './refuse-malformed.ts';
import { serializeRequests } from './request-queue.ts';

/** The limits of the HTTP server. */
export interface HttpLimits {
  /** The maximum size of a value, in bytes. A larger one gets 413. */
  readonly maxValueBytes: number;
  /** The node's budget for requests. Default: an eighth of the heap limit. */
  readonly maxClientBytes?: number | undefined;
  /** The maximum number of connections. Further ones get 503 and are closed. */
  readonly maxConnections: number;
  /** The token for the admin API, or null to disable it. */
  readonly adminToken: string | null;
  /** The origins of the pages that may use `/client`, `/sessions` and a service. Default: none. */
  readonly allowedOrigins?: readonly string[];
  /** The percentage of the ticket holders' resources that one subject may use. Default: 50. */
  readonly ticketSharePercent?: number | undefined;
}

export const DEFAULT_HTTP_LIMITS: HttpLimits = Object.freeze({
  maxValueBytes: 4 * 1024 * 1024,
  maxConnections: 10_000,
  adminToken: null,
});

/** The maximum size of the request line and headers. Keys are part of the request line. */
const MAX_HEADER_BYTES = 64 * 1024;
const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 60_000;
/**
 * Load balancers keep idle connections for 60 s. If the node closed a connection first, a request sent at
 * that moment would get a 502.
 */
const KEEP_ALIVE_MS = 75_000;
/** How often the header and request timeouts are checked. With Node's default, they can fire 30 s late. */
const TIMEOUT_CHECK_MS = 1_000;
/** How long a client has to send one more request when the server stops, in milliseconds. */
const DRAIN_GRACE_MS = 100;

/** The HTTP server of a node: keys and values, health and status, the admin API and the dashboard. */
export class HttpServer {
  readonly #server: Server;
  readonly #responseDrain = new ResponseDrain();
  #closePromise: Promise<void> | null = null;
  readonly #tlsAcceptor: TlsAcceptor | null;
  readonly #connectionLimit: ConnectionLimit;
  readonly #clientUpgrades: ClientUpgrades;
  #requestCount = 0;

  constructor(
    service: NodeService,
    logger: Logger,
    limits: Partial<HttpLimits> = {},
    access = new Access(),
    tls: NodeTls | null = null,
  ) {
    const { maxConnections, ...served } = { ...DEFAULT_HTTP_LIMITS, ...limits };
    const shares = new Shares(processClock, {
      maxConnections,
      ticketSharePercent: served.ticketSharePercent,
    });
    const app = createApp(service, logger, served, access, shares);
    // The listener would answer again if the host has replaced the global `Response`, so it gets none for a
    // request that its route has answered.
    const fetch = async (request: Request, env: object): Promise<Response> => {
      const response = await app.fetch(request, env);
      return (env as HttpBindings).outgoing.headersSent ? new Promise(() => {}) : response;
    };
    const listener = getRequestListener(fetch, {
      overrideGlobalObjects: false,
      errorHandler: badTargetResponse,
    });
    const options = {
      IncomingMessage: UpgradableRequest,
      maxHeaderSize: MAX_HEADER_BYTES,
      headersTimeout: HEADERS_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      keepAliveTimeout: KEEP_ALIVE_MS,
      connectionsCheckingInterval: TIMEOUT_CHECK_MS,
      // The listener rejects a request without a Host header itself, with an error code.
      requireHostHeader: false,
    };
    const serve = serializeRequests((request, response) => {
      if (this.#responseDrain.register(response)) void listener(request, response);
    });
    this.#server = createServer(options, (request, response) => {
      if (connectionLimit.hasRefused(request.socket)) return;
      this.#requestCount++;
      // HTTP/1.0, which health checks use, needs no Host header. The listener needs one to build a URL.
      if (request.httpVersion === '1.0') request.headers.host ??= 'localhost';
      request.url = decodeDotSegments(request.url ?? '');
      serve(request, response);
    });
    const connectionLimit = new ConnectionLimit(this.#server, maxConnections, new DescriptorReserve(logger));
    this.#connectionLimit = connectionLimit;
    this.#clientUpgrades = new ClientUpgrades(service, logger, access, shares, served);
    this.#server.on('upgrade', (request, socket: Socket, head) => {
      if (connectionLimit.admitClient(socket, () => this.#clientUpgrades.evictUnserved()))
        this.#clientUpgrades.accept(request, socket, head);
    });
    refuseMalformed(this.#server);
    this.#tlsAcceptor =
      tls === null ? null : addTls(this.#server, tls, (socket) => connectionLimit.hasRefused(socket));
  }

  get counts(): ServerCounts {
    const { open: connections, accepted, refused } = this.#connectionLimit;
    return { connections, accepted, refused, requests: this.#requestCount };
  }

  /** The local address on which the server listens. */
  get boundTo(): string {
    return boundAddress(this.#server);
  }

  /**
   * Starts listening and returns the port.
   * @throws SmaltiError `ADDRESS_IN_USE` or `BAD_OPTION`, whose message names `setting`.
   */
  listen(address: string, setting = '--http'): Promise<number> {
    return listenOn(this.#server, setting, address);
  }

  /**
   * Stops gracefully. Each connection closes after its current or next response. After a short delay, the
   * server stops accepting and closes idle connections. Resolves when all have closed, or after `maxMs`.
   */
  async drain(maxMs: number): Promise<void> {
    this.#responseDrain.beginDrain();
    this.#clientUpgrades.drain();
    let late: Timeout | undefined;
    const over = new Promise<void>((resolve) => {
      late = setTimeout(resolve, maxMs);
    });
    // Closing an idle connection can race with a request, whose client would then not know the outcome.
    if (this.#closePromise === null && (await this.#hasConnections()))
      await sleep(Math.min(DRAIN_GRACE_MS, maxMs));
    this.#closePromise ??= new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#tlsAcceptor?.close();
    await Promise.race([this.#closePromise, over]);
    clearTimeout(late);
  }

  #hasConnections(): Promise<boolean> {
    return new Promise((resolve) => this.#server.getConnections((_, count) => resolve(count > 0)));
  }

  /** Calls {@link drain}, and then destroys the remaining connections. */
  async close(graceMs = 1_000): Promise<void> {
    await this.drain(graceMs);
    this.#server.closeAllConnections();
    this.#clientUpgrades.close();
    this.#tlsAcceptor?.destroy();
    await this.#closePromise;
  }
}

/**
 * Adds TLS to an HTTP server.
 *
 * @param isRefused returns true for a connection that has already been refused.
 */
function addTls(server: Server, tls: NodeTls, isRefused: (socket: Socket) => boolean): TlsAcceptor {
  // The first listener is Node's own HTTP handler. It must get the decrypted socket instead of the raw one.
  const [speak] = server.listeners('connection') as ((this: Server, socket: Socket) => void)[];
  if (speak === undefined) throw new Error('this server is not listening');
  server.off('connection', speak);
  const acceptor = new TlsAcceptor(tls, {
    serve: (socket) => speak.call(server, socket),
    refusal: tlsRequiredResponse(),
  });
  server.on('connection', (socket: Socket) => {
    if (!isRefused(socket)) acceptor.accept(socket);
  });
  return acceptor;
}

function tlsRequiredResponse(): string {
  const message =
    'this port accepts only TLS connections: use an https:// URL, or pass --tls or --tls-ca-file to smalti';
  return rawErrorResponse(new HttpError(400, 'TLS_REQUIRED', message, 'not-applied'));
}

/**
 * Closes the connections of a stopping server after their responses in flight, which get `connection: close`.
 * Clients then use a new connection for their next request, and no request is cut off midway.
 */
class ResponseDrain {
  readonly #inFlight = new InFlightMap<ServerResponse, true>();
  readonly #closingSockets = new WeakSet<Socket>();
  #isDraining = false;

  /**
   * Registers a request before it starts. Returns false if an earlier response closes the connection, in
   * which case the request must not run.
   */
  register(response: ServerResponse): boolean {
    if (this.#closingSockets.has(response.req.socket)) return false;
    this.#inFlight.set(response, true);
    response.on('close', () => this.#inFlight.delete(response));
    if (this.#isDraining) this.#closeAfter(response);
    return true;
  }

  /** Makes each response from now on the last of its connection. */
  beginDrain(): void {
    this.#isDraining = true;
    for (const response of this.#inFlight.keys()) this.#closeAfter(response);
  }

  #closeAfter(response: ServerResponse): void {
    if (response.headersSent) return;
    response.shouldKeepAlive = false;
    this.#closingSockets.add(response.req.socket);
  }
}
