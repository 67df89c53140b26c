import { once } from 'node:events';
import { existsSync, renameSync } from 'node:fs';
import {
  type AddressInfo,
  connect,
  createServer,
  type NetConnectOpts,
  type Server,
  type Socket,
} from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Server as TlsServer } from 'node:tls';
import { skip } from '../suite/skip.ts';
import { dialableHost } from './listeners.ts';

/** A proxy that forwards bytes in small pieces, each of which the receiver gets in a read of its own. */
export class SplittingProxy {
  /** The pieces have 1, 2, and so on up to this many bytes, in turn. */
  maxPieceBytes = 1;
  readonly #server = createServer({ noDelay: true });
  readonly #sockets: Socket[] = [];
  /** Moves a Unix socket back to its path, which the transport may remove when it closes. */
  #restorePath = (): void => {};

  /** Puts the proxy in front of the server that `address` leads to, and returns the address to dial. */
  async start(address: string, servers: readonly Server[]): Promise<string> {
    if (servers.some((server) => server instanceof TlsServer))
      skip('TLS delivers whole records, so no header can be split: test the framing without TLS');
    for (const place of servers.map((server) => server.address())) {
      if (typeof place === 'string') {
        if (!existsSync(place)) continue;
        // The proxy takes over the path of a Unix socket, so the form of the transport's addresses does not
        // matter.
        const moved = `${place.slice(0, -1)}~`;
        renameSync(place, moved);
        this.#restorePath = () => renameSync(moved, place);
        await this.#listen({ path: place }, { path: moved });
        return address;
      }
      const port = new RegExp(`\\b${place?.port}\\b`);
      if (place === null || !port.test(address)) continue;
      const host = dialableHost(place.address);
      await this.#listen({ host, port: 0 }, { host, port: place.port, noDelay: true });
      return address.replace(port, String((this.#server.address() as AddressInfo).port));
    }
    return skip(`${address} leads to no TCP or Unix socket of node:net in this thread`);
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#restorePath();
  }

  async #listen(place: NetConnectOpts, target: NetConnectOpts): Promise<void> {
    this.#server.on('connection', (near) => {
      const far = connect(target);
      this.#sockets.push(near, far);
      this.#forward(near, far).catch(() => far.destroy());
      this.#forward(far, near).catch(() => near.destroy());
    });
    await once(this.#server.listen(place), 'listening');
  }

  async #forward(from: Socket, to: Socket): Promise<void> {
    to.on('error', () => from.destroy());
    let size = 0;
    for await (const chunk of from as AsyncIterable<Uint8Array>) {
      for (let offset = 0; offset < chunk.length && !to.destroyed; offset += size) {
        size = (size % this.maxPieceBytes) + 1;
        // The receiver shares this event loop, so it reads the previous piece in between.
        await nextTurn();
        to.write(chunk.subarray(offset, offset + size));
      }
    }
    to.end();
  }
}
