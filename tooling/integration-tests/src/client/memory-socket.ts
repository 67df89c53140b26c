import type { ClientSocket, SocketEvents } from '@smalti/client/internal';
import type { Random } from '@smalti/core';
import { Access, type NodeService } from '@smalti/node/internal';
import { ClientConnection, type ClientContext, Shares } from '@smalti/server/internal';

const MAX_COMMAND_BYTES = 4 * 1024 * 1024;

/** The node components that the client endpoint depends on. */
export interface EndpointDeps extends Pick<ClientContext, 'group' | 'renewals' | 'clock'> {
  readonly service: Pick<NodeService, 'group' | 'machine' | 'online' | 'ports'>;
  readonly random: Random;
}

/** Returns the context that all client connections of a node share. The node has no password. */
export function endpointOf({ service, ...deps }: EndpointDeps): ClientContext {
  return {
    ...deps,
    service: service as NodeService,
    access: new Access(),
    maxCommandBytes: MAX_COMMAND_BYTES,
    limitedRenewals: deps.renewals,
    shares: new Shares(deps.clock),
  };
}

/** Carries the events of one connection, in order and never synchronously. */
export interface Route {
  toNode(bytes: number, deliver: () => void): void;
  toClient(bytes: number, deliver: () => void): void;
  /** Runs `work` at the end of the node's event loop turn. */
  defer(work: () => void): void;
}

/** Stands in for the WebSocket between the real client and the real endpoint. */
export class MemorySocket implements ClientSocket {
  /** The node's end of the connection. */
  readonly connection: ClientConnection;
  readonly #route: Route;

  constructor(endpoint: ClientContext, route: Route, events: SocketEvents) {
    this.#route = route;
    this.connection = new ClientConnection(endpoint, {
      remoteAddress: '127.0.0.1',
      unsentBytes: 0,
      send(frame, written) {
        const copy = new Uint8Array(frame);
        route.toClient(copy.length, () => events.received(copy));
        route.defer(written);
      },
      close: () => route.toClient(0, () => events.closed()),
      defer: route.defer,
    });
    route.toNode(0, () => route.toClient(0, () => events.opened()));
  }

  send(frame: Uint8Array): void {
    const copy = Buffer.from(frame);
    this.#route.toNode(copy.length, () => this.connection.receive(copy));
  }

  close(): void {
    this.#route.toNode(0, () => this.connection.closed());
  }
}
