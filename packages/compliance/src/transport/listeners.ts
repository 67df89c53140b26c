import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { existsSync } from 'node:fs';
import type { Server, Socket } from 'node:net';

const LISTEN_CHANNEL = 'tracing:net.server.listen:asyncStart';

/** Returns the host at which this machine reaches a server that is bound to `host`. */
export function dialableHost(host: string): string {
  return ['0.0.0.0', '::'].includes(host) ? '127.0.0.1' : host;
}

/**
 * Finds the servers that a transport opens, and their connections, without help from the transport or its
 * harness.
 */
export class Listeners {
  readonly servers: Server[] = [];
  readonly #sockets = new Set<Socket>();

  /** Runs `start`, and records the servers that it makes listen. Those of concurrent tests are ignored. */
  async watch<T>(start: () => T | Promise<T>): Promise<T> {
    const scope = new AsyncLocalStorage<true>();
    const onListen = (message: unknown): void => {
      if (scope.getStore()) this.#add((message as { server: Server }).server);
    };
    subscribe(LISTEN_CHANNEL, onListen);
    try {
      return await scope.run(true, start);
    } finally {
      unsubscribe(LISTEN_CHANNEL, onListen);
      scope.disable();
    }
  }

  /** The servers that still listen. */
  get open(): readonly Server[] {
    return this.servers.filter(({ listening }) => listening);
  }

  /** The paths of the Unix sockets on which the servers listen. */
  get socketFiles(): readonly string[] {
    return this.open
      .map((server) => server.address())
      .filter((place): place is string => typeof place === 'string' && existsSync(place));
  }

  /** Destroys all accepted connections. */
  breakConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Keeps leaked servers and connections from holding the test process open. */
  unref(): void {
    for (const handle of [...this.servers, ...this.#sockets]) handle.unref();
  }

  #add(server: Server): void {
    this.servers.push(server);
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }
}
