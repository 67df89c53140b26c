import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { Node, until } from './node.ts';

const FRAGMENT_BYTES = 128;

function forwardInFragments(from: WebSocket, to: WebSocket): void {
  from.on('message', (data: Buffer) => {
    for (let at = 0; at < data.length; at += FRAGMENT_BYTES)
      to.send(data.subarray(at, at + FRAGMENT_BYTES), {
        binary: true,
        fin: at + FRAGMENT_BYTES >= data.length,
      });
  });
  from.on('close', () => to.terminate()).on('error', () => {});
}

/** Connects two nodes through a proxy that reads WebSockets. `sockets` has the proxy's ends. */
async function connectThroughProxy() {
  const a = await Node.start('a', { listen: null, plaintext: true });
  const b = await Node.start('b', { plaintext: true });
  const sockets: WebSocket[] = [];
  const proxy = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (near, { url }) => {
    near.pause();
    const far = new WebSocket(`ws://${b.address}${url}`).on('open', () => near.resume());
    forwardInFragments(near, far);
    forwardInFragments(far, near);
    sockets.push(near, far);
  });
  onTestFinished(() => {
    for (const socket of sockets) socket.terminate();
    proxy.close();
  });
  await once(proxy, 'listening');
  a.group.dial(`127.0.0.1:${(proxy.address() as AddressInfo).port}`);
  await until('a bond', () => a.peers.length > 0 && b.peers.length > 0);
  return { a, b, sockets };
}

test.each(['control', 'bulk'] as const)(
  'a %s message passes a proxy in fragments, in both directions',
  async (lane) => {
    const { a, b } = await connectThroughProxy();
    const message = Buffer.alloc(100_000, 'smalti');
    for (const [from, to] of [
      [a, b],
      [b, a],
    ] as const) {
      expect(from.group.bonds[0]?.send(lane, message)).toBe(true);
      await until('the message', () => to.messages.length > 0);
      expect(Buffer.compare(to.messages[0]?.bytes as Uint8Array, message)).toBe(0);
    }
  },
);

test("both ends of an authenticated link answer a proxy's ping", async () => {
  const { sockets } = await connectThroughProxy();
  for (const socket of sockets) {
    socket.ping('alive?');
    expect(String(await once(socket, 'pong'))).toBe('alive?');
  }
});
