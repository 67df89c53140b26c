import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import {
  Cluster,
  type ClusterNode,
  fill,
  freePort,
  PROGRAM,
  until,
} from '@smalti/integration-tests/processes';
import { describe, expect, it, onTestFinished } from 'vitest';
import { findRelease, releasedProgram } from '../../src/released.ts';

/** The last release whose nodes replicate in plain text. */
const PLAINTEXT_RELEASE = findRelease('0.8.0');
const TLS_HANDSHAKE_BYTE = 0x16;

/** The network in front of a node, which records the traffic. With `blocksTls`, it acts as an HTTP proxy. */
async function tap(node: ClusterNode, seen: Buffer[], blocksTls: boolean): Promise<string> {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    sockets.push(near.on('error', () => near.destroy()));
    near.once('data', (first: Buffer) => {
      if (blocksTls && first[0] === TLS_HANDSHAKE_BYTE)
        return void near.end('HTTP/1.1 400 Bad Request\r\n\r\n');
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

/** Starts two nodes of 0.8.0. The joiner advertises a closed port, so that every link is dialled by it. */
async function startPair(cluster: Cluster, blocksTls: boolean) {
  const [founder, joiner] = cluster.nodes as [ClusterNode, ClusterNode];
  const seen: Buffer[] = [];
  const [toFounder, closed] = [await tap(founder, seen, blocksTls), `127.0.0.1:${await freePort()}`];
  const launch = (node: ClusterNode) =>
    node.launch(
      node === founder
        ? ['--bootstrap', '--advertise', toFounder]
        : ['--join', toFounder, '--advertise', closed],
    );
  founder.program = joiner.program = releasedProgram(PLAINTEXT_RELEASE, cluster.directory);
  for (const node of cluster.nodes) launch(node);
  await cluster.ready();
  return {
    dialler: joiner,
    acceptor: founder,
    async upgrade(node: ClusterNode) {
      await node.stop();
      node.program = PROGRAM;
      launch(node);
    },
    /** Replicates a value, and returns whether the network could read it. */
    async isReadable(value: string) {
      await cluster.ready();
      await fill(founder, 1, value);
      await cluster.converge();
      return Buffer.concat(seen).includes(value);
    },
  };
}

describe('a link with a node of 0.8.0', () => {
  it.each([
    ['dialler', 'acceptor'],
    ['acceptor', 'dialler'],
  ] as const)('works if the %s is upgraded, and is encrypted once the %s is too', async (first, second) => {
    await using cluster = await Cluster.plan({ nodes: 2, joining: true });
    const pair = await startPair(cluster, false);
    await pair.upgrade(pair[first]);
    expect(await pair.isReadable('during the upgrade')).toBe(true);
    await pair.upgrade(pair[second]);
    expect(await pair.isReadable('after the upgrade')).toBe(false);
    for (const { output } of cluster.nodes) expect(output).not.toMatch(/BAD_HANDSHAKE|BAD_PROOF/);
  });
});

describe('nodes behind a proxy that reads WebSockets', () => {
  it('refuse each other after the upgrade, and name the flag', async () => {
    await using cluster = await Cluster.plan({ nodes: 2, joining: true });
    const pair = await startPair(cluster, true);
    for (const node of cluster.nodes) await pair.upgrade(node);
    await until('both refuse', async () =>
      cluster.nodes.every(({ output }) => /is not encrypted.*--plaintext-peers/.test(output)),
    );
  });

  it('keep working with SMALTI_PLAINTEXT_PEERS, about which 0.8.0 only warns', async () => {
    const env = () => ({ SMALTI_PLAINTEXT_PEERS: 'true' });
    await using cluster = await Cluster.plan({ nodes: 2, joining: true, env });
    const pair = await startPair(cluster, true);
    expect(pair.dialler.output).toMatch(/SMALTI_PLAINTEXT_PEERS is not a known variable/);
    for (const node of cluster.nodes) {
      await pair.upgrade(node);
      expect(await pair.isReadable(`after the upgrade of ${node.id}`)).toBe(true);
    }
  });
});
