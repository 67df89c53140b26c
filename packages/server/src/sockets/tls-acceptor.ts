import type { Socket } from 'node:net';
import { createServer, type Server } from 'node:tls';
import type { NodeTls } from '@smalti/node/internal';
import { turnAway } from './turn-away.ts';

/** The first byte of a connection that begins with TLS. */
const HANDSHAKE = 0x16;
/** How long a client may take to say something, and then for its handshake, in milliseconds. */
const PATIENCE_MS = 10_000;

/** What a {@link TlsAcceptor} does with connections. */
export interface TlsAcceptorParts {
  /** Speaks with a client, over TLS, or without where that is allowed. */
  serve(socket: Socket): void;
  /** To a client that comes without TLS and must not, in its protocol. */
  readonly refusal: string;
  /** How long a client may say nothing, in milliseconds. Then it is one without TLS: that begins with words of the client. */
  readonly patienceMs?: number;
}

/** Takes connections of one port, and finds out which of them are TLS. */
export class TlsAcceptor {
  readonly #tls: NodeTls;
  readonly #parts: TlsAcceptorParts;
  readonly #secured: Server;
  readonly #sockets = new Set<Socket>();
  readonly #silent = new Map<Socket, () => void>();

  constructor(tls: NodeTls, parts: TlsAcceptorParts) {
    this.#tls = tls;
    this.#parts = parts;
    const { cert, key } = tls.certificate;
    // It never listens: connections are given to it.
    this.#secured = createServer({ cert, key, handshakeTimeout: PATIENCE_MS, noDelay: true }, parts.serve);
    // What is wrong with a handshake, its client knows better than this node.
    this.#secured.on('tlsClientError', (_, socket) => socket.destroy());
    tls.follow((renewed) => this.#secured.setSecureContext({ cert: renewed.cert, key: renewed.key }));
  }

  /** How many connections there are, those that are served among them. */
  get size(): number {
    return this.#sockets.size;
  }

  accept(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => socket.destroy());
    const look = (): void => {
      const first: Buffer | null = socket.read(1);
      if (first !== null) {
        socket.unshift(first);
        settle();
        if (first[0] === HANDSHAKE) this.#secured.emit('connection', socket);
        else this.#plain(socket);
      } else if (socket.readableEnded) socket.destroy();
    };
    const timer = setTimeout(() => {
      settle();
      this.#plain(socket);
    }, this.#parts.patienceMs ?? PATIENCE_MS);
    const settle = (): void => {
      clearTimeout(timer);
      socket.off('readable', look);
      this.#silent.delete(socket);
    };
    this.#silent.set(socket, settle);
    socket.on('readable', look);
    socket.once('close', () => {
      settle();
      this.#sockets.delete(socket);
    });
  }

  /** Ends the connections on which nothing was said yet. */
  close(): void {
    for (const socket of [...this.#silent.keys()]) socket.destroy();
  }

  /** Ends all connections. */
  destroy(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #plain(socket: Socket): void {
    if (this.#tls.optional) this.#parts.serve(socket);
    else turnAway(socket, this.#parts.refusal, false);
  }
}
