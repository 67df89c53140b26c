import { SmaltiError } from '@smalti/core';
import { expect, it } from 'vitest';
import {
  type Collections,
  type Job,
  type JobOptions,
  UnrecoverableError,
  type WorkOptions,
} from '../../src/index.ts';
import { markHandled, pause, threeProcesses, warningsOf } from '../locks/lock-harness.ts';

const LEASE_MS = 9_000;

/** Puts jobs with the values from 0, in a group whose memory holds the records of `memory.jobs` live jobs. */
async function backlog(count: number, options: JobOptions = {}) {
  const { sim, a, b } = threeProcesses();
  const queue = b.collections.queue<number>('q', { leaseMs: LEASE_MS, ...options });
  const { ids } = await sim.complete(queue.putAll(Array.from({ length: count }, (_, at) => at)));
  const memory = { jobs: 0 };
  const recorded = new Set<string>();
  for (const process of [a, b])
    process.intercept = (command, send) => {
      if (command.op === 'finishjobs') for (const [id] of command.leases) recorded.delete(id);
      if (command.op !== 'savestep') return send();
      if (!recorded.has(command.id) && recorded.size >= memory.jobs)
        return Promise.reject(new SmaltiError('OUT_OF_MEMORY', 'full', { outcome: 'not-applied' }));
      recorded.add(command.id);
      return send();
    };
  const effects: number[] = [];
  const step = (job: Job<number>, result = '') =>
    job.step('s', () => {
      effects.push(job.value);
      return result;
    });
  const work = (handler: (job: Job<number>) => unknown, options: WorkOptions = {}, { collections } = b) =>
    markHandled(collections.queue<number>('q').work(handler, options));
  const statusOf = (value: number) => sim.complete(queue.status(String(ids?.[value])));
  const freeMemory = async (ms: number) => {
    memory.jobs = count;
    await sim.runFor(ms);
    expect(await sim.complete(queue.stats())).toMatchObject({ waiting: 0, delayed: 0, running: 0, dead: 0 });
  };
  return { sim, a, b, queue, ids, memory, effects, step, work, statusOf, freeMemory };
}

it.each([
  { name: 'more jobs than can be suspended', count: 130, options: {} },
  { name: 'nested steps', count: 30, options: {} },
  { name: 'queueConcurrency', count: 30, options: { queueConcurrency: 4 } },
  { name: 'two workers', count: 30, options: { concurrency: 3 } },
])('a backlog drains although its retries hold the memory, with $name', async ({ name, count, options }) => {
  const { sim, a, memory, effects, step, work } = await backlog(count, { attempts: 2 });
  let completed = 0;
  const handler = async (job: Job<number>) => {
    await (name === 'nested steps' ? job.step('outer', () => step(job)) : step(job));
    await job.step('send', () => job.attempt === 1 && Promise.reject(new Error('busy')));
    completed++;
  };
  memory.jobs = 20;
  void work(handler, options);
  if (name === 'two workers') void work(handler, options, a);
  await sim.runFor(120_000);
  expect({ completed, effects: effects.length }).toEqual({ completed: count, effects: count });
});

it.each([
  { bound: '100 jobs', suspended: 100, result: '' },
  { bound: '16 MiB', suspended: 65, result: 'x'.repeat(260_000) },
])('a worker suspends $bound, and further jobs wait in their slots', async ({ suspended, result }) => {
  const { sim, b, queue, effects, step, work, freeMemory } = await backlog(102);
  let plain = 0;
  void work((job) => (job.value < 0 ? pause(b, 1_000).then(() => plain++) : step(job, result)), {
    concurrency: 102,
  });
  await sim.runFor(100);
  await sim.complete(queue.putAll(Array(102).fill(-1)));
  await sim.runFor(1_500);
  expect(plain).toBe(suspended);
  await sim.complete(queue.put(102));
  await sim.runFor(2_000);
  expect(effects).not.toContain(102);
  if (result === '') await freeMemory(15_000);
});

it('suspended jobs resume within the concurrency, also if that takes several leases', async () => {
  const { sim, b, effects, step, work, freeMemory } = await backlog(8);
  let [active, peak] = [0, 0];
  void work(async (job) => {
    await step(job);
    peak = Math.max(peak, ++active);
    await pause(b, LEASE_MS / 2);
    active--;
  });
  await sim.runFor(60_000);
  expect(effects.length).toBeGreaterThan(3);
  await freeMemory(60_000);
  expect({ peak, effects: effects.length }).toEqual({ peak: 1, effects: 8 });
});

it('a suspended job resumes although the job in its slot waits for it', async () => {
  const { sim, step, work, freeMemory } = await backlog(2);
  let mutex: Promise<unknown> = Promise.resolve();
  void work((job) => {
    mutex = mutex.then(() => step(job));
    return mutex;
  });
  await sim.runFor(15_000);
  await freeMemory(2 * LEASE_MS);
});

it.each(['a sibling throws', 'the time limit passes'])(
  'a suspended effect is not repeated if %s',
  async (how) => {
    const hasLimit = how === 'the time limit passes';
    const { sim, b, effects, step, work, freeMemory } = await backlog(
      1,
      hasLimit ? { timeLimitMs: 500 } : {},
    );
    const sibling = (job: Job<number>) => !hasLimit && job.attempt === 1 && Promise.reject(new Error('down'));
    void work((job) => Promise.all([step(job), sibling(job)]));
    await sim.runFor(4 * LEASE_MS);
    await freeMemory(5_000);
    expect(effects).toEqual([0]);
    expect(warningsOf(b)).not.toContain('ignores job.signal');
  },
);

it('a failed attempt records the step that encloses a suspended one', async () => {
  const { sim, effects, step, work, freeMemory } = await backlog(1);
  void work((job) =>
    Promise.all([
      job.step('outer', () => {
        effects.push(-1);
        return step(job);
      }),
      job.attempt === 1 && Promise.reject(new Error('down')),
    ]),
  );
  await sim.runFor(2 * LEASE_MS);
  await freeMemory(5_000);
  expect(effects).toEqual([-1, 0]);
});

it('an attempt beyond its time limit records the step that encloses a suspended one', async () => {
  const { sim, b, effects, step, work, freeMemory } = await backlog(1, { timeLimitMs: 500 });
  void work((job) =>
    job.step('outer', async () => {
      effects.push(-1);
      await step(job);
      await pause(b, 100);
    }),
  );
  await sim.runFor(2 * LEASE_MS);
  await freeMemory(5_000);
  expect(effects).toEqual([-1, 0]);
});

it('an attempt that fails while it waits for a slot records the step that encloses the suspended one', async () => {
  const { sim, b, queue, effects, step, work, freeMemory } = await backlog(2);
  const outer = (job: Job<number>) =>
    job.step('outer', () => {
      effects.push(-1);
      return step(job);
    });
  void work(
    async (job) => {
      if (job.value !== 1) return Promise.all([job.value === 0 && step(job), pause(b, 3 * LEASE_MS)]);
      const failing = job.attempt === 1 && pause(b, 4_000).then(() => Promise.reject(new Error('down')));
      return Promise.all([outer(job), failing]);
    },
    { concurrency: 2 },
  );
  await sim.complete(queue.putAll([2, 3]));
  await sim.runFor(1_000);
  await freeMemory(5 * LEASE_MS);
  expect(effects).toEqual([0, -1, 1]);
});

it.each(['is cancelled', 'loses its lease'])(
  'a suspended job that %s leaves exactly one slot',
  async (how) => {
    const { sim, b, queue, ids, step, work, statusOf } = await backlog(1, { maxLostLeases: 1 });
    let started = 0;
    void work((job) => {
      if (job.value === 0) return step(job);
      started++;
      return pause(b, 60_000);
    });
    await sim.runFor(1_000);
    if (how === 'is cancelled') await sim.complete(queue.cancel(String(ids?.[0]), { running: true }));
    else b.isCut = true;
    await sim.runFor(2 * LEASE_MS);
    b.isCut = false;
    await sim.complete(queue.putAll([1, 2]));
    await sim.runFor(LEASE_MS);
    expect((await statusOf(0))?.state).not.toBe('running');
    expect(started).toBe(1);
  },
);

it('close gives a suspended job back at its timeout', async () => {
  const { sim, a, step, work, statusOf } = await backlog(1);
  const worker = work((job) => step(job), {}, a);
  await sim.runFor(1_000);
  await sim.complete(Promise.all([a.collections.close({ timeoutMs: 100 }), worker]));
  expect(await statusOf(0)).toMatchObject({ attempts: 0 });
});

it.each<[string, (job: Job<number>, collections: Collections) => unknown]>([
  ['returns', () => {}],
  ['throws an UnrecoverableError', () => Promise.reject(new UnrecoverableError('down'))],
  ['compensates', (job) => job.step('cancel', () => {})],
  ['calls done', (job) => job.done()],
  ['calls tx.done', (job, collections) => collections.transaction((tx) => tx.done(job))],
])('a job that is turned away runs again, although its handler %s', async (_, react) => {
  const { sim, b, effects, step, work, freeMemory } = await backlog(2, { attempts: 1 });
  let refusals = 0;
  void work((job) =>
    step(job).catch(() => {
      refusals++;
      return react(job, b.collections);
    }),
  );
  await sim.runFor(1_000);
  expect(refusals).toBeGreaterThan(0);
  await freeMemory(15_000);
  expect(effects).toEqual([0, 1]);
});
