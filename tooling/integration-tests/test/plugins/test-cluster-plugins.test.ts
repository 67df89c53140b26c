import { SmaltiError } from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import type { AnyStateSync } from '@smalti/raft';
import { MemoryArchive } from '@smalti/storage-memory';
import { explore, type TestClusterOptions, testCluster } from 'smalti/testing';
import { expect, it, onTestFinished } from 'vitest';

async function start(options: TestClusterOptions) {
  const cluster = await testCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

const testDescriptor = <Contract extends string>(contract: Contract) =>
  ({ name: 'example', version: '1.0.0', contract, contractVersion: 1 }) as const;

/** Returns log replay under another name, which counts its sessions. */
function countingStrategy(sessions: { count: number }): AnyStateSync {
  const inner: AnyStateSync = logReplay();
  return {
    ...inner,
    name: 'counted',
    signature: 'example.com/counted/1',
    createSession(...args) {
      sessions.count += 1;
      return inner.createSession(...args);
    },
  };
}

it('catches a node up with a strategy of the test', async () => {
  const sessions = { count: 0 };
  const cluster = await start({
    limits: { windowBytes: 1024 * 1024 },
    plugins: { strategies: [() => countingStrategy(sessions)] },
  });
  const leader = await cluster.leader();
  const lagging = cluster.ids.find((id) => id !== leader) as string;
  cluster.crash(lagging);
  const texts = cluster.node(leader).map('texts');
  await Promise.all(Array.from({ length: 100 }, (_, at) => texts.set(`${at}`, 'x'.repeat(50_000))));
  expect(sessions.count).toBe(0);
  expect(await (await cluster.restart(lagging)).map('texts').size()).toBe(100);
  expect(sessions.count).toBeGreaterThan(0);
});

it('gives each process of explore an instance of its own', async () => {
  let instances = 0;
  const create = () => {
    instances += 1;
    return countingStrategy({ count: 0 });
  };
  await explore({ seeds: 1, plugins: { strategies: [create] } }, async ({ cluster, injectFaults }) => {
    expect(instances).toBe(3);
    await cluster.restart('n1');
    expect(instances).toBe(4);
    await injectFaults(100);
  });
});

it('writes backups to an archive', async () => {
  const archive = new MemoryArchive();
  const cluster = await start({ nodes: 1, plugins: { archive } });
  await cluster.node('n1').cell('a').set(1);
  await cluster.advance(30_000);
  expect(archive.objects.size).toBeGreaterThan(0);
});

it.each([1, 2, 5])('bootstraps and rejoins %d nodes through discovery', async (nodes) => {
  let lookups = 0;
  const lookup = async () => {
    lookups += 1;
    return Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
  };
  const cluster = await start({
    nodes,
    plugins: { discovery: { descriptor: testDescriptor('discovery'), lookup } },
  });
  await cluster.node('n1').cell('a').set(1);
  expect(await (await cluster.restart('n1')).cell('a').get()).toBe(1);
  expect(cluster.node('n1').group.status().members).toHaveLength(nodes);
  expect(lookups).toBeGreaterThan(0);
});

it('asks a ticket validator about the ticket of a client', async () => {
  const validate = async (ticket: string, now: number) => {
    if (ticket !== 'ada') throw new SmaltiError('DENIED', 'unknown holder');
    return { subject: ticket, expiresAt: now + 60_000, grants: { read: ['news'] } };
  };
  const ticketValidator = { descriptor: testDescriptor('ticket-validator'), validate };
  const cluster = await start({ nodes: 1, plugins: { ticketValidator } });
  await (await cluster.connect()).cell('news').set('yes');
  const news = (await cluster.connect({ ticket: 'ada' })).cell('news');
  expect(await news.get()).toBe('yes');
  await expect(news.set('no')).rejects.toMatchObject({ code: 'DENIED' });
  await expect(cluster.connect({ ticket: () => 'bob' })).rejects.toThrow('unknown holder');
  await expect(cluster.connect({ ticket: 1 as never })).rejects.toThrow('ticket must be a string');
});

it.each([
  [{ logStore() {} }, /plugins\.logStore: a store works on real files/],
  [{ checkpointStore() {} }, /plugins\.checkpointStore: a store works on real files/],
  [{ transport() {} }, /plugins\.transport: its nodes use the simulated network/],
  [{ strategies: [{}] }, /plugins\.strategies .*item 0 must be a sync strategy/],
  [{ strategy: [] }, /strategy/],
])('refuses %o', async (plugins, message) => {
  const error = { code: 'BAD_OPTION', message: expect.stringMatching(message) };
  await expect(testCluster({ plugins } as never)).rejects.toMatchObject(error);
  await expect(explore({ seeds: 1, plugins } as never, () => {})).rejects.toMatchObject(error);
});
