import { createHook } from 'node:async_hooks';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { defineMachine, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

afterEach(() => void vi.useRealTimers());

describe.each(['real', 'fake'])('with %s timers', (timers) => {
  const start = () => {
    if (timers === 'fake') vi.useFakeTimers();
    return testCluster();
  };

  it('calls complete while the clock stands still, and an entry expires at its TTL', async () => {
    await using cluster = await start();
    const began = cluster.now;
    await cluster.node('n1').map('sessions').set('ada', 1, { ttlMs: 60_000 });
    const counted = cluster.nodes.map((node) => node.cell<number>('count').update((count = 0) => count + 1));
    await Promise.all(counted);
    expect(await cluster.node('n2').cell('count').get()).toBe(3);
    expect(cluster.now).toBe(began);
    await cluster.advance(59_990);
    expect(await cluster.node('n3').map('sessions').get('ada')).toBe(1);
    await cluster.advance(20);
    expect(await cluster.node('n3').map('sessions').get('ada')).toBeUndefined();
  });

  it('a write waits for the failover, and a restarted node has the data', async () => {
    await using cluster = await start();
    const leader = await cluster.leader();
    const dead = cluster.node(leader);
    await dead.map('users').set('ada', 1);
    cluster.crash(leader);
    await expect(dead.map('users').get('ada')).rejects.toMatchObject({ code: 'STOPPED' });
    await cluster.nodes[0]?.map('users').set('bob', 2);
    expect(await cluster.leader()).not.toBe(leader);
    for (const id of cluster.ids) cluster.crash(id);
    for (const id of cluster.ids) await cluster.restart(id);
    const users = cluster.node(leader).map('users');
    expect([await users.get('ada'), await users.get('bob')]).toEqual([1, 2]);
  });
});

it('an isolated holder loses its lock, cannot write, and does not keep the clock moving', async () => {
  await using cluster = await testCluster();
  const held = await cluster.node('n1').lock('report').acquire();
  const stop = new AbortController();
  const worker = cluster
    .node('n1')
    .queue('mails')
    .work(() => {}, { signal: stop.signal });
  await cluster.advance(30_000);
  expect(held.lostSignal.aborted).toBe(false);
  cluster.partition(['n1']);
  const next = await cluster.run(cluster.node('n2').lock('report').acquire());
  expect(next.token).toBeGreaterThan(held.token);
  expect(held.lostSignal.aborted).toBe(true);
  await expect(cluster.node('n1').cell('name').set('Ada')).rejects.toMatchObject({ outcome: 'not-applied' });
  const before = cluster.now;
  await cluster.advance(60_000);
  expect(cluster.now - before).toBeCloseTo(60_000, 0);
  cluster.heal();
  await cluster.node('n1').cell('name').set('Ada');
  stop.abort();
  await cluster.run(worker);
});

it.each(['advance', 'an earlier call'])(
  'a write after %s moves the clock beyond the end of a call that is not awaited',
  async (before) => {
    await using cluster = await testCluster();
    const leader = await cluster.leader();
    cluster.crash(leader);
    const users = cluster.nodes[0]?.map('users');
    const failsAfter = (timeoutMs: number) => users?.get('ada', { timeoutMs }).catch(() => 'failed');
    const pending = failsAfter(200);
    await (before === 'advance' ? cluster.advance(50) : failsAfter(50));
    await users?.set('ada', 1);
    expect([await pending, await users?.get('ada')]).toEqual(['failed', 1]);
  },
);

it('a write moves the clock beyond the end of an advance that is not awaited', async () => {
  await using cluster = await testCluster();
  cluster.crash(await cluster.leader());
  const users = cluster.nodes[0]?.map('users');
  const advanced = cluster.advance(200);
  await users?.get('ada', { timeoutMs: 50 }).catch(() => {});
  await users?.set('ada', 1);
  await advanced;
  expect(await users?.get('ada')).toBe(1);
});

it('a loop that retries in the background does not keep the clock moving after an advance', async () => {
  await using cluster = await testCluster();
  await cluster.leader();
  const [isolated = '', ...others] = cluster.ids;
  cluster.partition([isolated], others);
  const users = cluster.node(isolated).map('users');
  let attempts = 0;
  void (async () => {
    while (++attempts < 20) await users.set('ada', 1, { timeoutMs: 300 }).catch(() => {});
  })();
  await Promise.all([cluster.advance(1_000), cluster.advance(10)]);
  const { now } = cluster;
  await new Promise(setImmediate);
  expect([cluster.now, attempts]).toEqual([now, 4]);
});

it('a lock passes between nodes without the clock', async () => {
  await using cluster = await testCluster();
  const tokens = await Promise.all(
    cluster.nodes.map((node) => node.lock('report').run(async ({ token }) => token)),
  );
  expect(new Set(tokens).size).toBe(3);
});

it('the job of a crashed worker runs again on another node', async () => {
  await using cluster = await testCluster();
  const runs: string[] = [];
  const work = (id: string) =>
    cluster
      .node(id)
      .queue('mails')
      .work(async () => {
        runs.push(id);
        await cluster.sleep(1_000);
      });
  void work('n1');
  await cluster.node('n2').queue('mails').put('ada');
  await cluster.advance(500);
  cluster.crash('n1');
  const second = work('n2');
  await cluster.advance(60_000);
  expect(runs).toEqual(['n1', 'n2']);
  await cluster.node('n2').close();
  await second;
  expect(cluster.nodes).toHaveLength(1);
});

it('needs no real I/O, which the virtual clock would outrun', async () => {
  const resources = new Set<string>();
  const hook = createHook({ init: (_id, type) => void resources.add(type) }).enable();
  let runs = 0;
  try {
    await using cluster = await testCluster({ now: Date.parse('2031-01-11T02:59:00Z') });
    const client = await cluster.connect();
    for (const process of [client, ...cluster.nodes])
      void process.schedule('report', '0 3 * * *', () => void runs++, { timeZone: 'Europe/London' });
    await client.cell<number>('count').update((count = 0) => count + 1);
    await cluster.node('n1').group.checkpoints.take();
    await cluster.restart(await cluster.leader());
    await cluster.advance(120_000);
  } finally {
    hook.disable();
  }
  expect(runs).toBe(1);
  // Smalti's own resources are only async scopes.
  expect([...resources].sort()).toEqual(['PROMISE', 'Smalti']);
});

it.each(['node', 'crashed node', 'client'])('close ends the loops and streams of a %s', async (kind) => {
  const cluster = await testCluster();
  const process = kind === 'client' ? await cluster.connect() : cluster.node('n1');
  const drain = async (stream: AsyncIterable<unknown>) => {
    for await (const _ of stream);
  };
  await process.queue('mails').put('ada');
  const loops = [
    process.queue('mails').work(() => cluster.sleep(60_000)),
    process.schedule('report', '0 3 * * *', () => {}),
    process.elect('cleaner', () => cluster.sleep(60_000)),
    drain(process.queue('mails').events()),
    drain(await process.topic('news').subscribe()),
    drain(cluster.node('n1').group.events()),
    drain(cluster.node('n1').group.when.leaders()),
    ...(['map', 'cell', 'set', 'vec', 'priorityQueue'] as const).map((type) =>
      drain(process[type](type).watch()),
    ),
  ];
  // A program may leave a single call behind. A rejection would be unhandled, and fail this test file.
  void (async () => await process.lock('cleaner').acquire())();
  await cluster.advance(1_000);
  if (kind === 'crashed node') cluster.crash('n1');
  await cluster.close();
  expect(await Promise.all(loops)).toEqual(loops.map(() => undefined));
});

it('the same seed gives the same failover', async () => {
  const failover = async (seed: number) => {
    await using cluster = await testCluster({ seed, now: new Date('2031-01-01') });
    cluster.crash(await cluster.leader());
    await cluster.nodes[0]?.cell('name').set('Ada');
    return cluster.now;
  };
  expect(await failover(7)).toBe(await failover(7));
  expect(await failover(7)).not.toBe(await failover(8));
});

it('runs a custom machine, also on a single node', async () => {
  const machine = defineMachine({
    name: 'example.com/votes',
    state: { counts: mapOf<number>() },
    commands: { vote: ({ counts }, choice: string) => counts.update(choice, (count = 0) => count + 1) },
    queries: { of: ({ counts }, choice: string) => counts.get(choice) },
  });
  await using cluster = await testCluster({ nodes: 1, machine });
  await cluster.node('n1').commands.vote('tea');
  expect(await (await cluster.restart('n1')).queries.of('tea')).toBe(1);
});

it('reports mistakes, and a wait that never ends', async () => {
  await expect(testCluster({ nodes: 0 })).rejects.toThrow('nodes must be an integer from 1 to 9, not 0');
  await expect(testCluster({ data: 'x' } as never)).rejects.toMatchObject({ code: 'BAD_OPTION' });
  await using cluster = await testCluster();
  expect(() => cluster.crash('n4')).toThrow('must be one of n1, n2, n3, not n4');
  expect(() => cluster.partition('n1' as never)).toThrow('a list of names');
  await expect(cluster.run(new Promise(() => {}), 1_000)).rejects.toMatchObject({ code: 'TIMEOUT' });
});

it("logs a leader's id in place of the machine's host name, so that a seed writes the same log everywhere", async () => {
  await using cluster = await testCluster({ nodes: 1 });
  const [election] = (await cluster.node('n1').group.log?.read(2, 1)) ?? [];
  expect(new TextDecoder().decode(election?.frame)).toMatch(/n1$/);
});

it('a process may declare a schedule twice with one handler, as a real one may', async () => {
  await using cluster = await testCluster({ nodes: 1 });
  const declare = (handler: () => void) => cluster.node('n1').schedule('report', '0 * * * *', handler);
  const report = () => {};
  await Promise.all([declare(report).stored, declare(report).stored]);
  await expect(declare(() => {})).rejects.toThrow('with another handler');
});
