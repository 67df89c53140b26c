import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** The maximum number of queued requests per connection. One more closes the connection. */
const MAX_WAITING = 64;

type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/**
 * Runs the pipelined requests of a connection one at a time. Responses are sent in order anyway, and running
 * the requests concurrently would buffer all responses for a client that does not read.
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
