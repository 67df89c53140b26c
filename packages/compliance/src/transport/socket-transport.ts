import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Platform } from '@smalti/core';
import { type BondLimits, silentLogger, type Transport } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { ComplianceError } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import { type SocketHarness, START_AT, type TransportFactory } from './harness.ts';
import { Listeners } from './listeners.ts';

/** The object that a node passes to `plugins.transport`, and the limits that a case needs. */
export interface SocketTransportContext extends Platform {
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
 * or a Unix socket. To kill a node, the harness breaks its connections, closes its transport, and leaves its
 * socket files behind, as `kill -9` does.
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
): SocketHarness {
  // The cases provoke many refusals on purpose.
  const ports = { ...nodePlatform(), logger: silentLogger };
  const running = new Map<string, { transport: Transport; listeners: Listeners }>();
  /** The addresses of the killed nodes, at which they start again. */
  const addresses = new Map<string, string>();
  /** The socket files that the killed nodes have left. */
  const staleSockets = new Map<string, readonly string[]>();
  const start = async (
    name: string,
    given: Pick<SocketTransportContext, 'limits' | 'advertise'>,
    address = addresses.get(name) ?? listen(name, directory),
  ) => {
    const listeners = new Listeners();
    const transport = await listeners
      .watch(() => open({ ...ports, ...given, listen: address }))
      .catch((error: unknown) => {
        const [stale] = staleSockets.get(name) ?? [];
        if (stale === undefined) throw error;
        throw new ComplianceError(
          `the transport cannot restart after kill -9, which leaves the socket file ${stale} behind: remove a socket file that refuses connections. The start failed with ${error}`,
          { cause: error },
        );
      });
    running.set(name, { transport, listeners });
    return transport;
  };
  return {
    ...ports,
    start: (name, limits = {}) => start(name, { limits }),
    startAdvertising: (name, advertise) => start(name, { limits: {}, advertise }),
    [START_AT]: (name, address) => start(name, { limits: {} }, address),
    addressOf: (name) => addresses.get(name) ?? null,
    async kill(name) {
      const node = running.get(name);
      if (node === undefined) return;
      // Break the connections first, so that the peers receive no goodbye.
      breakConnections(node.listeners);
      running.delete(name);
      addresses.set(name, node.transport.address);
      const { socketFiles } = node.listeners;
      await node.transport.close();
      staleSockets.set(name, socketFiles);
      for (const path of socketFiles) await leaveStaleSocket(path);
    },
    breakLinks() {
      for (const { listeners } of running.values()) breakConnections(listeners);
    },
    drive: (work) => work,
    async dispose() {
      await Promise.all([...running.values()].map(({ transport }) => transport.close()));
      for (const path of [directory, ...[...staleSockets.values()].flat()])
        await rm(path, { recursive: true, force: true });
    },
  };
}

/** Creates a socket file on which nothing listens. A server removes only the path at which it was opened. */
async function leaveStaleSocket(path: string): Promise<void> {
  const temporary = `${path.slice(0, -1)}~`;
  await mkdir(dirname(path), { recursive: true });
  const server = createServer().listen(temporary);
  await once(server, 'listening');
  await rename(temporary, path);
  await once(server.close(), 'close');
}

function breakConnections(listeners: Listeners): void {
  if (listeners.servers.length === 0) skip('the transport opens no server of node:net in this thread');
  listeners.breakConnections();
}
