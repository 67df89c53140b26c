import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import type { Transport } from '@smalti/core';
import { type HostPort, parseAddress, StreamLinks, type StreamLinksOptions } from '@smalti/core/transport';

/** The options that this transport uses, out of those that a node passes to `plugins.transport`. */
export interface TcpOptions extends Omit<StreamLinksOptions, 'dial'> {
  /** The `host:port` to listen on. Port 0 picks a free port. */
  readonly listen: string;
  /** The `host:port` at which peers reach this node, if that differs from `listen`. */
  readonly advertise?: string;
  /**
   * This node's address in the list of peers. It stands in for `advertise` if the node listens on all
   * interfaces.
   */
  readonly namedAt?: string;
}

/**
 * Creates a transport over plain TCP. `StreamLinks` adds framing, lanes, backpressure, authentication and
 * redialling to the sockets.
 */
export async function tcpTransport({ listen, advertise, namedAt, ...ports }: TcpOptions): Promise<Transport> {
  const links = new StreamLinks({
    ...ports,
    dial: (address) => connect({ ...toHostPort(address), noDelay: true }),
  });
  const server = createServer({ noDelay: true }, (socket) => {
    links.accept(socket, `${socket.remoteAddress}:${socket.remotePort}`);
  });
  // Without `exclusive`, workers of node:cluster would share the port, although each is a different node.
  server.listen({ ...toHostPort(listen), exclusive: true });
  await once(server, 'listening');
  server.on('error', ({ message }) => ports.logger.warn(`cannot accept a connection: ${message}`));
  const bound = listen.replace(/\d+$/, String((server.address() as AddressInfo).port));
  return {
    descriptor: { name: 'tcp', version: '0.1.0', contract: 'transport', contractVersion: 1 },
    address: advertise ?? (isPlace(bound) ? bound : (namedAt ?? bound)),
    isPlace,
    maxMessageBytes: links.maxMessageBytes,
    attach: (credentials, events) => links.attach(credentials, events),
    async close() {
      // Do not wait for the server, which waits for every connection. `links.close` ends them.
      server.close();
      await links.close();
    },
  };
}

/** Returns false for a wildcard address, which peers cannot dial. */
function isPlace(address: string): boolean {
  return !/^(0\.0\.0\.0|\[::\]):/.test(address);
}

function toHostPort(address: string): HostPort {
  const parsed = parseAddress(address);
  if (parsed === null) throw new Error(`invalid address ${address}: expected host:port`);
  return parsed;
}
