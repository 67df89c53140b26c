import { Redis } from 'ioredis';
import { createClient } from 'redis';
import type { ClusterNode } from '../cluster-node.ts';

/** Uses a library once, and asserts the results. `round` differs in each call. */
export type Round = (round: number) => Promise<void>;

/** Sets up a library's clients, and returns its rounds by name. */
export type Workload = (setup: LibraryClients) => Promise<Readonly<Record<string, Round>>>;

/** Connects the libraries' clients, collects their error events, and closes them at the end. */
export class LibraryClients {
  /**
   * `first` and `second` are the addresses of two nodes that stay up. `all` has the addresses of all nodes.
   */
  readonly first: Address;
  readonly second: Address;
  readonly all: Address[];
  readonly errors: string[] = [];
  readonly #closers: (() => unknown)[] = [];

  constructor(leader: ClusterNode, followers: readonly ClusterNode[]) {
    this.all = [leader, ...followers].map(({ location }) => ({
      host: location.host,
      port: location.ports.resp,
    }));
    [this.first, this.second] = this.all.slice(1) as [Address, Address];
  }

  /** Registers a client that must not emit errors. */
  track<Client extends Emitter>(client: Client, close: (client: Client) => unknown): Client {
    client.on('error', (error) => this.errors.push(`${client.constructor.name}: ${error}`));
    this.defer(() => close(client));
    return client;
  }

  defer(close: () => unknown): void {
    this.#closers.push(close);
  }

  ioredis(address: Address): Redis {
    return this.track(new Redis(address), (client) => client.disconnect());
  }

  nodeRedis(socket: Address) {
    // A library may not await its last commands. `destroy` would reject them, and nothing would handle that.
    return this.track(createClient({ socket }), (client) => client.close()).connect();
  }

  async close(): Promise<void> {
    for (const close of this.#closers.reverse()) await close();
  }
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

interface Emitter {
  on(event: 'error', listener: (error: Error) => void): unknown;
}
