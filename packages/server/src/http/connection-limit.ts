import type { Server } from 'node:http';
import type { Socket } from 'node:net';
import type { DescriptorReserve } from '../sockets/descriptor-reserve.ts';
import { turnAway } from '../sockets/turn-away.ts';
import { HttpError } from './http-error.ts';
import { rawAnswer } from './raw-answer.ts';

/** Lets in as many connections as there may be. To others it says that they are too many, whatever they ask. */
export class ConnectionLimit {
  readonly #refused = new WeakSet<Socket>();
  /** Connections that are open; all that ever came; and those of them that were refused. */
  open = 0;
  accepted = 0;
  refused = 0;

  constructor(server: Server, maxConnections: number, reserve: DescriptorReserve) {
    server.on('connection', (socket: Socket) => {
      this.open += 1;
      this.accepted += 1;
      socket.once('close', () => {
        this.open -= 1;
      });
      if (this.open <= maxConnections && !reserve.isTouchedBy(socket, 'http')) return;
      this.refused += 1;
      this.#refused.add(socket);
      turnAway(socket, tooMany(), reserve.isTouchedBy(socket, 'nobody'));
    });
  }

  /** True for a connection whose requests are not to be looked at. */
  hasRefused(socket: Socket): boolean {
    return this.#refused.has(socket);
  }
}

function tooMany(): string {
  const message = 'this node has as many connections as it can: close some, or ask another';
  return rawAnswer(new HttpError(503, 'OVERLOADED', message, 'not-applied'));
}
