import cluster from 'node:cluster';
import type { IncomingMessage, Server } from 'node:http';
import { createServer as createNetServer, type Server as NetServer, type Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
} from 'node:tls';
import { SmaltiError } from '@smalti/core';
import { type WebSocket, WebSocketServer } from 'ws';
import { formatAddress, type HostPort } from './address.ts';
import { type Admission, formatRemote, type OnRejected } from './admission.ts';
import { createServer } from './node-http.ts';
import type { WsCertificate, WsTlsOptions } from './options.ts';
import { isConnectionLoss, isTlsHello } from './socket-errors.ts';
import { checkKeyPair, commonSettings, LANE_PATHS } from './ws-settings.ts';

/** The maximum size of an HTTP request's headers, in bytes. */
const MAX_HTTP_HEAD_BYTES = 8 * 1024;
/**
 * Error codes which mean that the listen address or host name is not assigned to this machine yet. DHCP, a
 * VPN or a name server may still assign it.
 */
const UNASSIGNED_ADDRESS_CODES: ReadonlySet<string> = new Set(['EADDRNOTAVAIL', 'EAI_AGAIN', 'ENOTFOUND']);
const WRONG_PORT_ADVICE =
  'This is the peer port of a Smalti node. It accepts only WebSocket connections from other nodes.\n';

/** The dependencies of a {@link Listener}. */
export interface ListenerDeps {
  readonly tls: WsTlsOptions | undefined;
  readonly maxMessageBytes: number;
  readonly admission: Admission;
  readonly onRejected: OnRejected;
  /** Called for each incoming lane connection. */
  onConnection(lane: 'control' | 'bulk', ws: WebSocket, socket: Socket): void;
}

/**
 * A node's listening port: WebSockets over HTTP over TCP or TLS. Any other request is answered and closed.
 */
export class Listener {
  readonly #deps: ListenerDeps;
  readonly #http: Server;
  readonly #net: NetServer;
  #tls: TlsServer | null = null;
  readonly #wsServer: WebSocketServer;
  readonly #sockets = new Set<Socket>();
  #closed: Promise<void> | null = null;

  constructor(deps: ListenerDeps) {
    this.#deps = deps;
    this.#wsServer = new WebSocketServer({
      noServer: true,
      clientTracking: false,
      ...commonSettings(deps.maxMessageBytes),
    });
    this.#http = createServer({ maxHeaderSize: MAX_HTTP_HEAD_BYTES, keepAlive: false });
    this.#http.on('upgrade', (request, socket, head) => this.#upgrade(request, socket as Socket, head));
    this.#http.on('request', (request, response) => {
      this.#reportRejected(
        request.socket,
        `${request.method} ${shortUrl(request.url)} is an ordinary HTTP request`,
      );
      response
        .writeHead(426, { Upgrade: 'websocket', Connection: 'close', 'Content-Type': 'text/plain' })
        .end(WRONG_PORT_ADVICE);
    });
    this.#http.on('clientError', (error, socket) => {
      // A peer that follows TLS tries it after any lost connection. A peer that insists on TLS reports the
      // mismatch itself.
      if ('remoteAddress' in socket && !isConnectionLoss(error) && !isTlsHello(error))
        this.#reportRejected(socket as Socket, `the request is not HTTP (${error.message})`);
      if (socket.writable) socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');
      else socket.destroy();
    });
    this.#net = this.#makeServer();
  }

  /**
   * Starts listening, and returns the port.
   *
   * @throws SmaltiError `ADDRESS_IN_USE`, or `BAD_OPTION` if the address does not belong to this machine.
   */
  async listen(at: HostPort): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      // Once the server is listening, errors are failed accepts. They can be ignored, because the peer dials
      // again.
      this.#net.on('error', (error: NodeJS.ErrnoException) => reject(listenError(error, at)));
      // Without `exclusive`, workers of node:cluster would share the port, and each would bootstrap its own
      // group at the same address.
      this.#net.listen({ host: at.host, port: at.port, exclusive: true }, resolve);
    });
    const bound = this.#net.address();
    return bound !== null && typeof bound === 'object' ? bound.port : at.port;
  }

  /**
   * Uses a new certificate for incoming connections.
   * @throws SmaltiError `BAD_OPTION` if the new certificate is unusable; the old one
   * then stays in use.
   */
  renewCertificate(certificate: WsCertificate): void {
    const { tls } = this.#deps;
    if (tls === undefined || this.#tls === null) {
      throw new SmaltiError(
        'BAD_OPTION',
        'this transport was created without tls, so it has no certificate to replace: create it with tls',
      );
    }
    checkKeyPair(certificate);
    this.#tls.setSecureContext(toTlsOptions({ ...tls, ...certificate }));
  }

  /** Stops accepting connections. */
  stop(): void {
    if (this.#net.listening) this.#closed ??= new Promise((resolve) => this.#net.close(() => resolve()));
  }

  /** Stops accepting connections, and destroys the existing ones. */
  async close(): Promise<void> {
    this.stop();
    for (const socket of this.#sockets) socket.destroy();
    await this.#closed;
  }

  #makeServer(): NetServer {
    const { tls } = this.#deps;
    const serve = (socket: Socket): void => {
      // A TLS socket is a different object from the admitted TCP socket, so it needs its own error listener.
      if (tls) socket.on('error', () => socket.destroy());
      this.#http.emit('connection', socket);
    };
    if (!tls) {
      return createNetServer({ noDelay: true }, (socket) => {
        if (this.#admit(socket)) serve(socket);
      });
    }
    const { requestCert = false } = tls;
    const server = createTlsServer(
      { ...toTlsOptions(tls), requestCert, rejectUnauthorized: requestCert, noDelay: true },
      serve,
    );
    this.#tls = server;
    server.on('connection', (socket: Socket) => this.#admit(socket));
    server.on('tlsClientError', (error, socket) => {
      const advice = 'check that both use TLS and trust each other';
      if (!isConnectionLoss(error)) this.#reportRejected(socket, `TLS failed: ${error.message}: ${advice}`);
      socket.destroy();
    });
    return server;
  }

  #admit(socket: Socket): boolean {
    // An error without a listener would crash the process.
    socket.on('error', () => socket.destroy());
    if (!this.#deps.admission.admit(socket)) return false;
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
    return true;
  }

  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    const lane =
      request.url === LANE_PATHS.control ? 'control' : request.url === LANE_PATHS.bulk ? 'bulk' : null;
    if (lane === null) {
      this.#reportRejected(
        socket,
        `unknown path ${shortUrl(request.url)}: the client is another release of Smalti, or another program`,
      );
      socket.end('HTTP/1.1 404 Not Found\r\nConnection: close\r\n\r\n');
      return;
    }
    this.#wsServer.handleUpgrade(request, socket, head, (ws) => {
      this.#deps.admission.watch(socket, head.length);
      this.#deps.onConnection(lane, ws, socket);
    });
  }

  #reportRejected(socket: Socket, what: string): void {
    this.#deps.onRejected(
      'BAD_HANDSHAKE',
      `${what}: only Smalti nodes can use this port`,
      formatRemote(socket),
    );
  }
}

function toTlsOptions({ cert, key, ca }: WsTlsOptions): SecureContextOptions {
  return {
    cert: Buffer.from(cert),
    key: Buffer.from(key),
    ...(ca === undefined ? {} : { ca: Buffer.from(ca) }),
    minVersion: 'TLSv1.3',
  };
}

function shortUrl(url: string | undefined): string {
  return JSON.stringify((url ?? '').slice(0, 80));
}

function listenError(error: NodeJS.ErrnoException, at: HostPort): SmaltiError {
  const address = formatAddress(at);
  const details = { address };
  if (error.code === 'EADDRINUSE') {
    const advice = cluster.isWorker
      ? 'workers of node:cluster or pm2 cannot share it: give each worker its own port and data directory, and ' +
        'list all workers as peers, so that they form one group'
      : 'stop it, or choose another port';
    return new SmaltiError(
      'ADDRESS_IN_USE',
      `cannot listen at ${address}: address already in use: ${advice}`,
      { cause: error, details },
    );
  }
  return new SmaltiError(
    'BAD_OPTION',
    `cannot listen at ${address}: ${error.message}: use an address of this machine, or retry once the address is assigned`,
    {
      cause: error,
      details,
      retryable: UNASSIGNED_ADDRESS_CODES.has(error.code ?? ''),
    },
  );
}
