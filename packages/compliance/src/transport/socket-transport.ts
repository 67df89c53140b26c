import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type BondLimits, silentLogger, type Transport } from '@smalti/core';
import { type NodePlatform, nodePlatform } from '@smalti/platform-node';
import { skip } from '../suite/skip.ts';
import type { TransportFactory, TransportHarness } from './harness.ts';
import { Listeners } from './listeners.ts';

/** The object that a node passes to `plugins.transport`, and the limits that a case needs. */
export interface SocketTransportContext extends NodePlatform {
  /** The address to listen on. */
  readonly listen: string;
  /** The address that the transport must report as its own, if given. */
  readonly advertise?: string;
  /** The limits that the transport must use instead of its defaults. */
  readonly limits: Partial<BondLimits>;
}

/** The options for testing a transport on real sockets. */
export interface SocketTransport {
  /** The function that users pass as `plugins.transport`. */
  readonly open: (context: SocketTransportContext) => Transport | Promise<Transport>;
  /**
   * Returns the address on which a node listens. `directory` is a temporary one, for Unix sockets. The
   * default is `127.0.0.1:0`.
   */
  readonly listen?: (name: string, directory: string) => string;
}

/**
 * Creates a factory that runs every case on a transport that listens with a server of Node.js: TCP, TLS, HTTP
 * or a Unix socket.
 */
export function socketTransport(options: SocketTransport): TransportFactory {
  return {
    abilities: ['kill', 'break'],
    create: async () => createHarness(options, await mkdtemp(join(tmpdir(), 'smalti-'))),
  };
}

function createHarness(
  { open, listen = () => '127.0.0.1:0' }: SocketTransport,
  directory: string,
): TransportHarness {
  // The cases provoke many refusals on purpose.
  const ports = { ...nodePlatform(), logger: silentLogger };
  const running = new Map<string, { transport: Transport; listeners: Listeners }>();
  /** The addresses of the killed nodes, at which they start again. */
  const addresses = new Map<string, string>();
  const start = async (name: string, given: Pick<SocketTransportContext, 'limits' | 'advertise'>) => {
    const listeners = new Listeners();
    const context = { ...ports, ...given, listen: addresses.get(name) ?? listen(name, directory) };
    const transport = await listeners.watch(() => open(context));
    running.set(name, { transport, listeners });
    return transport;
  };
  return {
    ...ports,
    start: (name, limits = {}) => start(name, { limits }),
    startAdvertising: (name, advertise) => start(name, { limits: {}, advertise }),
    addressOf: (name) => addresses.get(name) ?? null,
    async kill(name) {
      const node = running.get(name);
      if (node === undefined) return;
      // Break the connections first, so that the peers receive no goodbye.
      breakConnections(node.listeners);
      running.delete(name);
      addresses.set(name, node.transport.address);
      await node.transport.close();
    },
    breakLinks() {
      for (const { listeners } of running.values()) breakConnections(listeners);
    },
    drive: (work) => work,
    async dispose() {
      await Promise.all([...running.values()].map(({ transport }) => transport.close()));
      await rm(directory, { recursive: true, force: true });
    },
  };
}

function breakConnections(listeners: Listeners): void {
  if (listeners.servers.length === 0) skip('the transport opens no server of node:net in this thread');
  listeners.breakConnections();
}
