import { describe, expect, it, onTestFinished } from 'vitest';
import type { Collections } from '../src/index.ts';
import { type TestClusterOptions, testCluster } from '../src/testing.ts';

async function start(options: TestClusterOptions = {}) {
  const cluster = await testCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

describe.each(['n1', 'c1'])('a pause of %s', (id) => {
  async function setUp() {
    const cluster = await start();
    const paused: Collections = id === 'n1' ? cluster.node(id) : await cluster.connect();
    return { cluster, paused, other: cluster.node('n2') };
  }

  it('lets a holder go on with its work after it has lost the lock, without knowing', async () => {
    const { cluster, paused, other } = await setUp();
    const seen: unknown[] = [];
    const first = paused.lock('report', { ttlMs: 2_000 }).run(async ({ signal }) => {
      await cluster.sleep(200);
      seen.push({ first: signal.aborted });
      return signal;
    });
    await cluster.advance(100);
    cluster.pause(id);
    await cluster.advance(8_000);
    await other.lock('report').run(() => seen.push('second'));
    cluster.resume(id);
    await expect(cluster.run(first)).rejects.toMatchObject({
      code: 'LOCK_LOST',
      details: { result: { aborted: true } },
    });
    expect(seen).toEqual(['second', { first: false }]);
  });

  it('holds back calls, results and watches, keeps their order, and does not move the clock', async () => {
    const { cluster, paused, other } = await setUp();
    const seen: unknown[] = [];
    void (async () => {
      for await (const _ of paused.cell('news').watch()) seen.push('news');
    })();
    await cluster.advance(0);
    seen.length = 0;
    const list = paused.vec<number>('list');
    const push = (value: number) => list.push(value).then(() => seen.push(value));
    const before = cluster.now;
    const pushes = [push(1)];
    cluster.pause(id);
    pushes.push(push(2));
    void list.get(0, { consistency: 'weak' }).then(() => seen.push('read'));
    await cluster.advance(5_000);
    expect(cluster.now).toBe(before + 5_000);
    await other.cell('news').set('yes');
    expect(seen).toEqual([]);
    cluster.resume(id);
    await Promise.all([...pushes, push(3)]);
    await cluster.advance(5_000);
    expect(seen.filter(Number.isInteger)).toEqual([1, 2, 3]);
    expect(seen).toEqual(expect.arrayContaining(['news', 'read']));
  });

  it('ends by itself after its duration, for which a call waits', async () => {
    const { cluster, paused } = await setUp();
    const before = cluster.now;
    cluster.pause(id, 60_000);
    cluster.pause(id, 300);
    await paused.cell('a').set(1);
    expect(cluster.now).toBe(before + 300);
  });

  it('delays a close until the process resumes', async () => {
    const { cluster, paused } = await setUp();
    let isClosed = false;
    cluster.pause(id);
    const closed = paused.close().then(() => (isClosed = true));
    await cluster.advance(500);
    expect(isClosed).toBe(false);
    cluster.resume(id);
    await closed;
  });
});

it('elects another leader, and the paused one learns nothing, not even of its lost connections', async () => {
  const lines: unknown[] = [];
  const log = (text: string, fields?: Record<string, unknown>) => lines.push([fields?.node, text]);
  const cluster = await start({ logger: { debug: log, info: log, warn: log, error: log } });
  const old = await cluster.leader();
  cluster.pause(old);
  lines.length = 0;
  const leader = await cluster.leader();
  expect(leader).not.toBe(old);
  cluster.partition([old]);
  await cluster.advance(3_000);
  cluster.heal();
  expect(cluster.node(old).group.status()).toMatchObject({ role: 'leader', bonds: { length: 2 } });
  expect(lines).not.toContainEqual([old, expect.anything()]);
  await cluster.node(leader).cell('a').set(1);
  cluster.resume(old);
  expect(await cluster.node(old).cell('a').get()).toBe(1);
});

it('ends with its process, and does not reach the next one', async () => {
  const cluster = await start({ nodes: 1 });
  let isSettled = false;
  cluster.pause('n1', 1_000);
  const restarted = await cluster.restart('n1');
  await restarted.cell('a').set(1);
  cluster.pause('n1');
  void restarted
    .cell('a')
    .set(2)
    .finally(() => (isSettled = true));
  await cluster.advance(2_000);
  cluster.crash('n1');
  cluster.resume('n1');
  expect(() => cluster.pause('n1')).toThrow('n1 is down');
  expect(await (await cluster.restart('n1')).cell('a').get()).toBe(1);
  expect(isSettled).toBe(false);
});

it('is not shortened by skipped time, although a paused follower looks healthy', async () => {
  const cluster = await start();
  const leader = await cluster.leader();
  const paused = cluster.ids.find((id) => id !== leader) as string;
  cluster.pause(paused);
  await cluster.advance(100_000);
  const { members } = cluster.node(leader).group.status();
  expect(members.find(({ id }) => id === paused)?.heardMs).toBeGreaterThanOrEqual(100_000);
});

it('ends the worker of a paused process when the cluster closes, and rejects bad arguments', async () => {
  const cluster = await start({ nodes: 1 });
  const worker = cluster
    .node('n1')
    .queue('jobs')
    .work(() => {});
  for (const ms of [-1, Number.NaN, '5'])
    expect(() => cluster.pause('n1', ms as number)).toThrow('ms must be');
  expect(() => cluster.pause('n2')).toThrow('one of n1');
  expect(() => cluster.resume('n2')).toThrow('one of n1');
  cluster.pause('n1');
  await cluster.close();
  await worker;
});
