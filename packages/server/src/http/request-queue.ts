import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** The maximum number of queued requests per connection. One more closes the connection. */
const MAX_WAITING = 64;

type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/**
 * Runs the pipelined requests of a connection one at a time. Responses are sent in order anyway, and running the requests
 * concurrently would buffer all responses for a client that does not read.
 */
export function serializeRequests(listener: Listener): Listener {
  /** The queued requests of each connection that has a request in flight. */
  const queues = new WeakMap<Socket, (() => void)[]>();
  const next = (socket: Socket): void => {
    const begin = socket.destroyed ? undefined : queues.get(socket)?.shift();
    if (begin === undefined) queues.delete(socket);
    else begin();
  };
  return (request, response) => {
    const { socket } = request;
    // This request arrived together with the one that exceeded the limit.
    if (socket.destroyed) return;
    const begin = (): void => {
      response.once('close', () => next(socket));
      listener(request, response);
    };
    const queue = queues.get(socket);
    if (queue === undefined) {
      queues.set(socket, []);
      begin();
    } else if (queue.length < MAX_WAITING) queue.push(begin);
    else socket.destroy();
  };
}

/**
 * Closes the connections of a stopping server after their responses in flight, which get `connection: close`. Clients then use a new
 * connection for their next request, and no request is cut off midway.
 */
export class ResponseDrain {
  readonly #inFlight = new Set<ServerResponse>();
  readonly #ending = new WeakSet<Socket>();
  #leaving = false;

  /**
   * Registers a request before it starts. Returns false if an earlier response closes the connection, in which case the request must not
   * run.
   */
  begins(response: ServerResponse): boolean {
    if (this.#ending.has(response.req.socket)) return false;
    this.#inFlight.add(response);
    response.once('close', () => this.#inFlight.delete(response));
    if (this.#leaving) this.#isLast(response);
    return true;
  }

  /** Makes each response from now on the last of its connection. */
  leave(): void {
    this.#leaving = true;
    for (const response of this.#inFlight) this.#isLast(response);
  }

  #isLast(response: ServerResponse): void {
    if (response.headersSent) return;
    response.shouldKeepAlive = false;
    this.#ending.add(response.req.socket);
  }
}
