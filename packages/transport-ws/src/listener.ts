import cluster from 'node:cluster';
import type { IncomingMessage, Server } from 'node:http';
import { createServer as createNetServer, type Server as NetServer, type Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type SecureContextOptions,
  type Server as TlsServer,
} from 'node:tls';
import { SmaltiError } from '@smalti/core';
import { formatAddress, type HostPort } from '@smalti/core/transport';
import { WebSocketServer } from 'ws';
import { type Admission, formatRemote, type OnRejected } from './admission.ts';
import { BINDING_HEADER_LINES, type Connection, incomingBinding } from './connection.ts';
import { createServer } from './node-http.ts';
import type { WsCertificate, WsTlsOptions } from './options.ts';
import { selfSignedCertificate } from './self-signed-certificate.ts';
import { isConnectionLoss } from './socket-errors.ts';
import { SELF_SIGNED_SETTINGS, TLS_VERSIONS, tryHandshake, unusableTlsError } from './tls-settings.ts';
import { checkKeyPair, commonSettings, LANE_PATHS } from './ws-settings.ts';

/** The maximum size of an HTTP request's headers, in bytes. */
const MAX_HTTP_HEAD_BYTES = 8 * 1024;
/**
 * Error codes which mean that the listen address or host name is not assigned to this machine yet. DHCP, a
 * VPN or a name server may still assign it.
 */
const UNASSIGNED_ADDRESS_CODES: ReadonlySet<string> = new Set(['EADDRNOTAVAIL', 'EAI_AGAIN', 'ENOTFOUND']);
/** The first byte that a TLS client sends. No HTTP request starts with it. */
const TLS_HANDSHAKE_BYTE = 0x16;
const WRONG_PORT_ADVICE =
  'This is the peer port of a Smalti node. It accepts only WebSocket connections from other nodes.\n';

/** The dependencies of a {@link Listener}. */
export interface ListenerDeps {
  readonly tls: WsTlsOptions | undefined;
  /** True if the node prefers plain text, and so can run on a host whose TLS is unusable. */
  readonly plaintext: boolean;
  readonly maxMessageBytes: number;
  readonly admission: Admission;
  readonly onRejected: OnRejected;
  /** Called for each incoming lane connection. */
  onConnection(lane: 'control' | 'bulk', connection: Connection): void;
}

/**
 * A node's listening port: WebSockets over HTTP over TCP or TLS. Any other request is answered and closed.
 */
export class Listener {
  readonly #deps: ListenerDeps;
  readonly #http: Server;
  readonly #net: NetServer;
  #tls: TlsServer | null = null;
  /** The certificate that `#tls` presents, in PEM. */
  #certificate: string | Uint8Array = '';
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
    this.#wsServer.on('headers', (headers) => headers.push(...BINDING_HEADER_LINES));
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
      if ('remoteAddress' in socket && !isConnectionLoss(error))
        this.#reportRejected(socket as Socket, `the request is not HTTP (${error.message})`);
      if (socket.writable) socket.end('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n');
      else socket.destroy();
    });
    this.#net = this.#makeServer();
  }

  /**
   * Starts listening, and returns the port.
   *
   * @throws SmaltiError `ADDRESS_IN_USE`, or `BAD_OPTION` if the address does not belong to this machine, or
   * this host cannot encrypt links.
   */
  async listen(at: HostPort): Promise<number> {
    if (this.#tls === null) await this.#makeSelfSignedServer();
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
    this.#certificate = certificate.cert;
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

  /** A port with a given certificate speaks only TLS. Any other lets the first byte decide. */
  #makeServer(): NetServer {
    const { tls } = this.#deps;
    if (tls) {
      checkKeyPair(tls);
      const { requestCert = false } = tls;
      const options = { ...toTlsOptions(tls), requestCert, rejectUnauthorized: requestCert, noDelay: true };
      const server = createTlsServer(options);
      this.#serveTls(server, tls);
      return server.on('connection', (socket: Socket) => this.#admit(socket));
    }
    return createNetServer({ noDelay: true }, (socket) => {
      if (!this.#admit(socket)) return;
      socket.once('data', (first: Buffer) => {
        socket.pause().unshift(first);
        if (first[0] === TLS_HANDSHAKE_BYTE && this.#tls !== null) this.#tls.emit('connection', socket);
        else {
          this.#http.emit('connection', socket);
          socket.resume();
        }
      });
    });
  }

  async #makeSelfSignedServer(): Promise<void> {
    try {
      const certificate = selfSignedCertificate();
      const [cert, key] = [Buffer.from(certificate.cert), Buffer.from(certificate.key)];
      const server = createTlsServer({ ...SELF_SIGNED_SETTINGS, cert, key, noDelay: true });
      await tryHandshake(server);
      this.#serveTls(server, certificate);
    } catch (error) {
      if (!this.#deps.plaintext) throw unusableTlsError(error);
    }
  }

  #serveTls(server: TlsServer, { cert }: WsCertificate): void {
    server.on('secureConnection', (socket) => {
      // A TLS socket is a different object from the admitted TCP socket, so it needs its own error listener.
      socket.on('error', () => socket.destroy());
      this.#http.emit('connection', socket);
    });
    server.on('tlsClientError', (error, socket) => {
      const advice = 'check that both use TLS and trust each other';
      if (!isConnectionLoss(error)) this.#reportRejected(socket, `TLS failed: ${error.message}: ${advice}`);
      socket.destroy();
    });
    this.#tls = server;
    this.#certificate = cert;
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
      const binding = incomingBinding(socket, request.headers, this.#certificate);
      this.#deps.onConnection(lane, { ws, socket, binding });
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
    ...TLS_VERSIONS,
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
