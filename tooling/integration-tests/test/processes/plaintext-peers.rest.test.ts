import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { Cluster, type ClusterNode, fill, freePort } from '../../processes/index.ts';

const TLS_HANDSHAKE_BYTE = 0x16;

/** Starts a proxy in front of a node, which refuses TLS as an HTTP proxy does, and records the traffic. */
async function startProxy(node: ClusterNode, seen: Buffer[]): Promise<string> {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    sockets.push(near.on('error', () => near.destroy()));
    near.once('data', (first: Buffer) => {
      if (first[0] === TLS_HANDSHAKE_BYTE) return void near.end('HTTP/1.1 400 Bad Request\r\n\r\n');
      const far = connect(node.location.ports.listen, node.location.host);
      sockets.push(far.on('error', () => near.destroy()));
      far.write(first);
      near.pipe(far).pipe(near);
      near.once('close', () => far.destroy());
      for (const socket of [near, far]) socket.on('data', (bytes: Buffer) => seen.push(bytes));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('nodes replicate through a proxy that reads WebSockets, with SMALTI_PLAINTEXT_PEERS', async () => {
  const env = () => ({ SMALTI_PLAINTEXT_PEERS: 'true' });
  await using cluster = await Cluster.plan({ nodes: 2, joining: true, env });
  const [founder, joiner] = cluster.nodes as [ClusterNode, ClusterNode];
  const seen: Buffer[] = [];
  const proxy = await startProxy(founder, seen);
  founder.launch(['--bootstrap', '--advertise', proxy]);
  // The joiner advertises a closed port, so that every link passes the proxy.
  joiner.launch(['--join', proxy, '--advertise', `127.0.0.1:${await freePort()}`]);
  await cluster.ready(60_000);
  await fill(founder, 1, 'a stored value');
  await cluster.converge();
  expect(Buffer.concat(seen).includes('a stored value')).toBe(true);
});
