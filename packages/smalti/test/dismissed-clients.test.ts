import { once } from 'node:events';
import { get } from 'node:http';
import { silentLogger as logger } from '@smalti/core';
import { expect, it } from 'vitest';
import { connectSmalti, openSmalti } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';
import { names } from './hand-written-machine.ts';

const machine = () =>
  names((_, set) => ({
    apply(name: string) {
      if (name === 'bad') throw new Error('a secret');
      return set.add(name).size;
    },
  }));
const FAILED_MACHINE = expect.stringMatching(/^(?!.*a secret).*the state machine has failed on the node/);

it('a node whose state machine has failed tells that to old and new connections, without the error', async () => {
  await using member = await openSmalti({ inMemory: true, http: '127.0.0.1:0', machine, logger });
  const address = `${member.servers.http}`;
  await using client = await connectSmalti(address, { machine, logger });
  const giveUp = new AbortController();
  client.execute('bad', { signal: giveUp.signal }).catch(() => {});
  // On a busy machine, an attempt can time out before the node has answered.
  const errorOf = (attempt: () => Promise<unknown>) =>
    expect.poll(() => attempt().catch((error) => error), { timeout: 20_000 });
  const options = { timeoutMs: 200 };
  await errorOf(() => client.query(null, options)).toMatchObject({ message: FAILED_MACHINE });
  giveUp.abort();
  await errorOf(() => connectSmalti(address, { machine, logger, ...options })).toMatchObject({
    code: 'OFFLINE',
    message: FAILED_MACHINE,
  });
  // Only an HTTP status makes a proxy try its next node.
  const headers = {
    connection: 'upgrade',
    upgrade: 'websocket',
    'sec-websocket-version': '13',
    'sec-websocket-key': Buffer.alloc(16).toString('base64'),
  };
  const request = get(`http://${address}/client`, { headers });
  const [response] = await Promise.race([once(request, 'response'), once(request, 'upgrade')]);
  response.destroy();
  expect(response.statusCode).toBe(503);
});

it('a client of a test cluster learns that a state machine has failed, or that a node is not running', async () => {
  await using cluster = await testCluster({ nodes: 1, machine, logger });
  const client = await cluster.connect();
  await expect(client.execute('bad')).rejects.toMatchObject({
    code: 'UNKNOWN_OUTCOME',
    message: FAILED_MACHINE,
  });
  cluster.crash('n1');
  await expect(client.query(null)).rejects.toThrow('the node is not running');
});

it('a client learns that its node was removed', async () => {
  await using cluster = await testCluster({ logger });
  const leader = await cluster.leader();
  const [removed = ''] = cluster.ids.filter((id) => id !== leader);
  const client = await cluster.connect({ nodes: [removed] });
  await cluster.run(cluster.node(leader).group.members.remove(cluster.node(removed).group.status().id));
  await cluster.advance(5_000);
  await expect(client.cell('a').get()).rejects.toThrow('the node was removed from its cluster');
});
