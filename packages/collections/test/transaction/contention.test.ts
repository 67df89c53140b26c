import { OUT_OF_MEMORY } from '@smalti/keyspace/internal/wire';
import { expect, it, vi } from 'vitest';
import type { CallOptions } from '../../src/index.ts';
import { markHandled, type Process, pause, threeProcesses } from '../locks/lock-harness.ts';

type Add = (process: Process, tried: () => unknown, options?: CallOptions) => Promise<unknown>;

const transaction: Add = ({ collections }, tried, options) => {
  const counts = collections.map<number>('counts');
  const work: Parameters<typeof collections.transaction>[0] = async (tx) => {
    const count = (await tx.on(counts).get('n')) ?? 0;
    await tried();
    tx.on(counts).set('n', count + 1);
  };
  return collections.transaction(work, options);
};

const update: Add = ({ collections }, tried, options) =>
  collections
    .map<number>('counts')
    .update('n', (count = 0) => Promise.resolve(tried()).then(() => count + 1), options);

const methods = Object.entries({ transaction, update });
const countOf = ({ collections }: Process) => collections.map('counts').get('n');

it.each(methods)(
  '600 concurrent calls of %s on one key all succeed, with few attempts each',
  async (_, add) => {
    const { sim, a, b, c } = threeProcesses();
    // The latencies are so high that all calls together take longer than the default timeout.
    [a.oneWayMs, b.oneWayMs, c.oneWayMs] = [8, 10, 12];
    let tries = 0;
    await sim.complete(
      Promise.all(
        [a, b, c].flatMap((process) => Array.from({ length: 200 }, () => add(process, () => tries++))),
      ),
    );
    expect(await countOf(a)).toBe(600);
    expect(tries).toBeLessThan(4 * 600);
  },
);

it.each(methods)(
  'a distant process gets its %s through while a near one writes without a pause',
  async (_, add) => {
    const { sim, a, b } = threeProcesses();
    [a.oneWayMs, b.oneWayMs] = [0.2, 10];
    let isOver = false;
    const loops = Array.from({ length: 4 }, async () => {
      while (!isOver) await add(a, () => {});
    });
    for (let i = 0; i < 5; i++) await sim.complete(add(b, () => {}, { timeoutMs: 500 }));
    isOver = true;
    await sim.complete(Promise.all(loops));
  },
);

it.each(methods)(
  'calls of %s succeed although another process keeps the lock of their key',
  async (_, add) => {
    const { sim, a, b } = threeProcesses();
    await sim.complete(b.collections.lock('\0transaction\0counts\0n').acquire());
    await sim.complete(add(a, () => {}, { timeoutMs: 400 }));
    const startedAt = sim.now;
    await sim.complete(Promise.all(Array.from({ length: 20 }, () => add(a, () => {}))));
    expect(await countOf(a)).toBe(21);
    expect(sim.now - startedAt).toBeLessThan(10_000);
  },
);

it('contended transactions that delete succeed while locks are refused for lack of memory', async () => {
  const { harness, sim, a, b, c } = threeProcesses();
  const apply = harness.machine.apply.bind(harness.machine);
  let refusals = 0;
  vi.spyOn(harness.machine, 'apply').mockImplementation((command, context) => {
    if (command.op !== 'lock') return apply(command, context);
    refusals++;
    return OUT_OF_MEMORY;
  });
  const keys = Array.from({ length: 30 }, (_, index) => String(index));
  await sim.complete(Promise.all(keys.map((key) => a.collections.map('backlog').set(key, 1))));
  const deleteFirst = ({ collections }: Process) =>
    collections.transaction(async (tx) => {
      const backlog = tx.on(collections.map('backlog'));
      for (const key of keys) if ((await backlog.get(key)) !== undefined) return void backlog.delete(key);
    });
  await sim.complete(Promise.all(keys.map((_, index) => deleteFirst([a, b, c][index % 3] as Process))));
  expect(await sim.complete(a.collections.map('backlog').size())).toBe(0);
  expect(refusals).toBeGreaterThan(0);
});

it('calls of update in one process run once each, in order', async () => {
  const { sim, a } = threeProcesses();
  const cell = a.collections.cell<number[]>('list');
  const append = (i: number) => cell.update((list = []) => pause(a, 50 - i).then(() => [...list, i]));
  const results = await sim.complete(Promise.all([0, 1, 2, 3].map(append)));
  expect(results.map(({ value }) => value)).toEqual([[0], [0, 1], [0, 1, 2], [0, 1, 2, 3]]);
  expect(sim.now).toBeLessThan(220);
});

it('a transaction that hangs at the head of the line delays the others only briefly', async () => {
  const { sim, a } = threeProcesses();
  let tries = 0;
  const hangs = () => (++tries === 1 ? null : new Promise(() => {}));
  const first = transaction(a, () => {});
  void transaction(a, hangs);
  await sim.complete(Promise.all([first, transaction(a, () => {}), transaction(a, () => {})]));
  expect([await countOf(a), Math.round(sim.now / 1_000)]).toEqual([3, 2]);
});

it.each(methods)(
  'a queued %s obeys its timeout and its signal, and a throw lets the next one go on',
  async (_, add) => {
    const { sim, a } = threeProcesses();
    const busy = Array.from({ length: 100 }, () => add(a, () => pause(a, 10)));
    await sim.runFor(50);
    const stop = new AbortController();
    const ends = [add(a, () => {}, { timeoutMs: 100 }), add(a, () => {}, { signal: stop.signal })].map(
      markHandled,
    );
    const broken = markHandled(add(a, () => Promise.reject(new Error('a bug'))));
    await sim.runFor(200);
    stop.abort();
    await expect(ends[0]).rejects.toMatchObject({ code: 'TIMEOUT', outcome: 'not-applied' });
    await expect(ends[1]).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not-applied' });
    await sim.complete(Promise.all([...busy, add(a, () => {})]));
    await expect(broken).rejects.toThrow('a bug');
    expect(await countOf(a)).toBe(101);
  },
);

it('queued calls time out together when nothing commits', async () => {
  const { sim, a } = threeProcesses();
  a.isCut = true;
  const ends = await sim.complete(Promise.allSettled(Array.from({ length: 50 }, () => update(a, () => {}))));
  expect(ends.every(({ status }) => status === 'rejected')).toBe(true);
  expect(sim.now).toBeLessThan(10_100);
});
