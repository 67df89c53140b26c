import type { Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import type { NodeTls } from '@smalti/node/internal';
import { clearTimeout, setTimeout } from '@smalti/platform-node/internal';
import { refuseConnection } from './refuse-connection.ts';

/** The first byte of a TLS handshake. */
const HANDSHAKE_FIRST_BYTE = 0x16;
/** The timeout for a client's first byte, and then for its handshake, in milliseconds. */
const HANDSHAKE_TIMEOUT_MS = 10_000;

/** What a {@link TlsAcceptor} does with connections. */
export interface TlsAcceptorDeps {
  /** Serves a client, over TLS or, if that is allowed, in plaintext. */
  serve(socket: Socket): void;
  /** The reply, in the port's protocol, to a plaintext client when TLS is required. */
  readonly refusal: string;
  /**
   * How long to wait for the first byte, in milliseconds. A silent client counts as plaintext, because a TLS
   * client sends first.
   */
  readonly firstByteTimeoutMs?: number;
}

/** Accepts the connections of one port, and detects which of them use TLS. */
export class TlsAcceptor {
  readonly #tls: NodeTls;
  readonly #deps: TlsAcceptorDeps;
  readonly #tlsServer: Server;
  readonly #sockets = new Set<Socket>();
  readonly #awaitingFirstByte = new Map<Socket, () => void>();

  constructor(tls: NodeTls, deps: TlsAcceptorDeps) {
    this.#tls = tls;
    this.#deps = deps;
    const { cert, key } = tls.certificate;
    // This server never listens; `accept` passes connections to it.
    this.#tlsServer = createServer(
      { cert, key, handshakeTimeout: HANDSHAKE_TIMEOUT_MS, noDelay: true },
      deps.serve,
    );
    // A failed handshake is not logged, because the client gets the more useful error.
    this.#tlsServer.on('tlsClientError', (_, socket) => socket.destroy());
    tls.follow((renewed) => this.#tlsServer.setSecureContext({ cert: renewed.cert, key: renewed.key }));
  }

  /** The number of open connections, including those that are being served. */
  get size(): number {
    return this.#sockets.size;
  }

  accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    const peek = (): void => {
      const first: Buffer | null = socket.read(1);
      if (first !== null) {
        socket.unshift(first);
        settle();
        if (first[0] === HANDSHAKE_FIRST_BYTE) this.#tlsServer.emit('connection', socket);
        else this.#acceptPlaintext(socket);
      } else if (socket.readableEnded) socket.destroy();
    };
    const timer = setTimeout(() => {
      settle();
      this.#acceptPlaintext(socket);
    }, this.#deps.firstByteTimeoutMs ?? HANDSHAKE_TIMEOUT_MS);
    const settle = (): void => {
      clearTimeout(timer);
      socket.off('readable', peek);
      this.#awaitingFirstByte.delete(socket);
    };
    this.#awaitingFirstByte.set(socket, settle);
    socket.on('readable', peek);
    socket.once('close', () => {
      settle();
      this.#sockets.delete(socket);
    });
  }

  /** Closes the connections that have not sent anything yet. */
  close(): void {
    for (const socket of [...this.#awaitingFirstByte.keys()]) socket.destroy();
  }

  /** Ends all connections. */
  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #acceptPlaintext(socket: Socket): void {
    if (this.#tls.optional) this.#deps.serve(socket);
    else refuseConnection(socket, this.#deps.refusal, false);
  }
}
