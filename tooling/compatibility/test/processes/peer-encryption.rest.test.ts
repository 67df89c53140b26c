import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Cluster, type ClusterNode, fill, PROGRAM, until } from '@smalti/integration-tests/processes';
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

/** Starts a founder and a joiner, which dials first. The node with the index `old` runs 0.8.0. */
async function startPair(cluster: Cluster, old: number, blocksTls: boolean) {
  const [founder, joiner] = cluster.nodes as [ClusterNode, ClusterNode];
  const released = cluster.nodes[old] as ClusterNode;
  const seen: Buffer[] = [];
  const [toFounder, toJoiner] = [await tap(founder, seen, blocksTls), await tap(joiner, seen, blocksTls)];
  const launch = (node: ClusterNode) =>
    node.launch(
      node === founder
        ? ['--bootstrap', '--advertise', toFounder]
        : ['--join', toFounder, '--advertise', toJoiner],
    );
  released.program = releasedProgram(PLAINTEXT_RELEASE, cluster.directory);
  launch(founder);
  await founder.ready();
  launch(joiner);
  await cluster.ready();
  return {
    released,
    async upgrade() {
      await released.stop();
      released.program = PROGRAM;
      launch(released);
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

describe.each([
  ['is dialled', 0],
  ['dials', 1],
])('a link with a node of 0.8.0 that %s', { timeout: 120_000 }, (_, old) => {
  it('needs no flag, and is encrypted once that node is upgraded', async () => {
    await using cluster = await Cluster.plan({ nodes: 2, joining: true });
    const pair = await startPair(cluster, old, false);
    expect(await pair.isReadable('before the upgrade')).toBe(true);
    await pair.upgrade();
    expect(await pair.isReadable('after the upgrade')).toBe(false);
    for (const node of cluster.nodes)
      expect(node.output).not.toMatch(/BAD_HANDSHAKE|BAD_PROOF|is not encrypted/);
  });
});

describe('nodes behind a proxy that reads WebSockets', { timeout: 120_000 }, () => {
  it('refuse each other after the upgrade, and name the flag', async () => {
    await using cluster = await Cluster.plan({ nodes: 2, joining: true });
    const pair = await startPair(cluster, 1, true);
    await pair.upgrade();
    await until('both refuse', async () =>
      cluster.nodes.every(({ output }) => /is not encrypted.*--plaintext-peers/.test(output)),
    );
    for (const node of cluster.nodes) expect((await node.status('?digest=none')).bonds).toEqual([]);
  });

  it('keep working with SMALTI_PLAINTEXT_PEERS, about which 0.8.0 only warns', async () => {
    const env = () => ({ SMALTI_PLAINTEXT_PEERS: 'true' });
    await using cluster = await Cluster.plan({ nodes: 2, joining: true, env });
    const pair = await startPair(cluster, 0, true);
    expect(pair.released.output).toMatch(/SMALTI_PLAINTEXT_PEERS is not a known variable/);
    await pair.upgrade();
    expect(await pair.isReadable('after the upgrade')).toBe(true);
  });
});
