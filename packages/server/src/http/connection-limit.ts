import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import { HttpError } from '../http-requests/http-error.ts';
import type { DescriptorReserve } from '../sockets/descriptor-reserve.ts';
import { refuseConnection } from '../sockets/refuse-connection.ts';
import { rawErrorResponse } from './raw-response.ts';

/**
 * Limits the number of HTTP connections. A connection over the limit gets a 503, whatever it requests. Client
 * WebSockets have the same limit, but are counted separately, so that they cannot use up the connections that
 * health probes need.
 */
export class ConnectionLimit {
  readonly #refusedSockets = new WeakSet<Socket>();
  readonly #maxConnections: number;
  #clientCount = 0;
  /** The numbers of open connections, of all connections so far, and of those that were refused. */
  open = 0;
  accepted = 0;
  refused = 0;

  constructor(server: Server, maxConnections: number, reserve: DescriptorReserve) {
    this.#maxConnections = maxConnections;
    server.on('connection', (socket: Socket) => {
      this.open += 1;
      this.accepted += 1;
      socket.once('close', () => {
        this.open -= 1;
      });
      if (this.open - this.#clientCount <= maxConnections && !reserve.isTouchedBy(socket, 'http')) return;
      this.refused += 1;
      this.#refusedSockets.add(socket);
      refuseConnection(socket, overLimitResponse(), reserve.isTouchedBy(socket, 'refused http'));
    });
  }

  /**
   * Counts a connection as a client WebSocket from now on. Returns false if it is refused.
   *
   * @param evictUnserved is called at the limit. It returns true if it has closed another client's socket.
   */
  admitClient(socket: Socket, evictUnserved: () => boolean): boolean {
    if (this.hasRefused(socket)) return false;
    if (this.#clientCount >= this.#maxConnections && !evictUnserved()) {
      this.refused += 1;
      refuseConnection(socket, overLimitResponse(), false);
      return false;
    }
    this.#clientCount += 1;
    socket.once('close', () => {
      this.#clientCount -= 1;
    });
    return true;
  }

  /** Returns true if the connection was refused, so its requests must be ignored. */
  hasRefused(socket: Socket): boolean {
    return this.#refusedSockets.has(socket);
  }
}

function overLimitResponse(): string {
  const message = 'too many connections: close some, or try another node';
  return rawErrorResponse(new HttpError(503, 'OVERLOADED', message, 'not-applied'));
}
