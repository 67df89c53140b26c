import { expect, it } from 'vitest';
import { defineMachine, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

it('a client reads and writes while the clock stands still', async () => {
  await using cluster = await testCluster();
  const client = await cluster.connect();
  const { now } = cluster;
  await client.map('users').set('ada', 36);
  expect(await cluster.node('n2').map('users').get('ada')).toBe(36);
  expect(await client.map('users').get('ada')).toBe(36);
  expect(cluster.now).toBe(now);
  expect(cluster.node('n1').servers).toEqual({ redis: null, http: null });
});

it('a client moves on when its node crashes, and each of its writes is applied once', async () => {
  await using cluster = await testCluster();
  const hits = (await cluster.connect()).cell('hits');
  for (const id of cluster.ids) {
    const pending = hits.increment();
    cluster.crash(id);
    await pending;
    await cluster.restart(id);
    await hits.increment();
  }
  expect(await hits.get()).toBe(6);
});

it('the lock of a crashed client is free after its TTL, and that of a closed client at once', async () => {
  await using cluster = await testCluster();
  const [first, second] = [await cluster.connect({ id: 'worker' }), await cluster.connect()];
  await first.lock('report', { ttlMs: 5_000 }).acquire();
  await cluster.advance(20_000);
  cluster.crash('worker');
  await expect(first.map('users').get('ada')).rejects.toMatchObject({ code: 'STOPPED' });
  expect(await second.lock('report').tryAcquire()).toBeUndefined();
  await cluster.advance(6_000);
  const held = await second.lock('report').acquire();
  held.signal.addEventListener('abort', () => void held.release());
  await second.close();
  expect(await cluster.node('n1').lock('report').holders()).toEqual([]);
});

it('the default name of a client is never that of an earlier client', async () => {
  await using cluster = await testCluster({ nodes: 1 });
  const named = await cluster.connect({ id: 'c2' });
  const unnamed = await cluster.connect();
  cluster.crash('c3');
  await expect(unnamed.cell('a').get()).rejects.toMatchObject({ code: 'STOPPED' });
  expect(await named.cell('a').get()).toBeUndefined();
});

it('cut separates a client from one node, until heal', async () => {
  await using cluster = await testCluster();
  const [pinned, free] = [await cluster.connect({ nodes: ['n1'] }), await cluster.connect()];
  cluster.cut('c1', 'n1');
  cluster.cut('c2', 'n1');
  await expect(pinned.cell('a').get({ timeoutMs: 5_000 })).rejects.toMatchObject({ retryable: true });
  await free.cell('a').set(1);
  cluster.heal();
  expect(await pinned.cell('a').get()).toBe(1);
});

it('a member whose link to the leader is cut is offline, while the others go on', async () => {
  await using cluster = await testCluster();
  const leader = await cluster.leader();
  const [cut = '', other = ''] = cluster.ids.filter((id) => id !== leader);
  cluster.cut(leader, cut);
  await cluster.advance(10_000);
  await cluster.node(other).cell('a').set(1);
  await expect(cluster.node(cut).cell('a').get()).rejects.toThrow('waiting for a leader');
  expect(await cluster.leader()).toBe(leader);
});

it('connects to a cluster that runs a custom state machine', async () => {
  const machine = defineMachine({
    name: 'counter',
    state: { sums: mapOf<number>() },
    commands: { add: ({ sums }, by: number) => sums.update('all', (sum = 0) => sum + by) },
    queries: { sum: ({ sums }) => sums.get('all') },
  });
  await using cluster = await testCluster({ machine });
  const client = await cluster.connect();
  await client.commands.add(2);
  expect(await client.queries.sum()).toBe(2);
});

it('names what is wrong with the arguments of connect and cut', async () => {
  await using cluster = await testCluster({ nodes: 1 });
  await expect(cluster.connect({ id: 'n1' })).rejects.toThrow('id must be a name');
  await expect(cluster.connect({ nodes: ['n2'] })).rejects.toThrow('one of n1, not n2');
  expect(() => cluster.cut('n1', 'n1')).toThrow('different from n1');
  expect(() => cluster.cut('n1', 'c1')).toThrow('not c1');
  cluster.crash('n1');
  await expect(cluster.connect()).rejects.toMatchObject({ code: 'OFFLINE' });
});

it('a node refuses clients beyond maxHttpConnections, until one has closed', async () => {
  await using cluster = await testCluster({ nodes: 1, limits: { maxHttpConnections: 1 } });
  const first = await cluster.connect();
  await expect(cluster.connect()).rejects.toMatchObject({ code: 'OFFLINE' });
  await first.close();
  expect((await cluster.connect()).connection.state).toBe('connected');
});
