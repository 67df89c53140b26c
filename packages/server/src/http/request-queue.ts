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
  /** The requests of each connection. The first is in flight. */
  const queues = new WeakMap<Socket, (() => void)[]>();
  return (request, response) => {
    const { socket } = request;
    // This request arrived together with the one that exceeded the limit.
    if (socket.destroyed) return;
    const queue = queues.getOrInsert(socket, []);
    const begin = (): void => {
      response.on('close', () => {
        queue.shift();
        if (!socket.destroyed) queue[0]?.();
      });
      listener(request, response);
    };
    if (queue.length > MAX_WAITING) socket.destroy();
    else if (queue.push(begin) === 1) begin();
  };
}
