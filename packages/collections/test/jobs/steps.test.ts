import { expect, it } from 'vitest';
import type { Job } from '../../src/index.ts';
import { later, type Process, pause, three } from '../locks/lock-bench.ts';

type Handler = (job: Job<string>, effect: <T>(value: T) => T, worker: Process) => unknown;

/** Works on one job for a minute. Returns the values of the effects, and the job's status. */
async function work(handler: Handler, options = {}, version = 6) {
  const { sim, bench, a, b } = three();
  bench.version = version;
  const queue = a.collections.queue<string>('q', { keepResultMs: 1e9, attempts: 3, leaseMs: 9_000 });
  const { id } = await sim.complete(queue.put('job', options));
  const effects: unknown[] = [];
  const effect = <T>(value: T): T => {
    effects.push(value);
    return value;
  };
  void later(b.collections.queue<string>('q').work((job) => handler(job, effect, b)));
  await sim.runFor(60_000);
  return { sim, queue, id, effects, status: await sim.complete(queue.status(id)) };
}

it('a step runs once through failures, giveBack and a requeue, and returns the same JSON each time', async () => {
  const results: unknown[] = [];
  const { sim, queue, id, effects } = await work(async (job, effect) => {
    await job.step('nothing', () => effect(undefined));
    if (results.push(await job.step('größe', () => effect(new Date(0)))) === 1) return job.giveBack();
    if (results.length < 5) throw new Error('down');
  });
  await sim.complete(queue.retry(id));
  await sim.runFor(1_000);
  expect([effects.length, results]).toEqual([2, Array(5).fill('1970-01-01T00:00:00.000Z')]);
});

it('a step that has thrown runs again, and a finished name cannot be used twice', async () => {
  const { effects, status } = await work(async (job, effect) => {
    await job.step('s', () => Promise.reject(effect(1))).catch(() => job.step('s', () => effect(2)));
    await job.step('s', () => effect(3));
  });
  expect([effects, status?.reason]).toEqual([[1, 2], expect.stringContaining('used once in an attempt')]);
});

it('a failure waits for the record of a parallel step', async () => {
  const { effects, status } = await work((job, effect, worker) =>
    Promise.all([job.step('slow', () => pause(worker, effect(500))), Promise.reject(new Error('down'))]),
  );
  expect([effects, status?.attempts]).toEqual([[500], 3]);
});

it.each(['OUT_OF_MEMORY', 'OFFLINE'] as const)(
  'a record that meets %s is repeated without its effect',
  async (code) => {
    const { effects, status } = await work((job, effect, worker) =>
      job.step('s', () => {
        worker.fails = code;
        void pause(worker, 2_500).then(() => Object.assign(worker, { fails: null }));
        return effect('paid');
      }),
    );
    expect([effects, status]).toMatchObject([['paid'], { result: 'paid', attempts: 1 }]);
  },
);

it.each([
  ['is not JSON', [1n]],
  ['is too large', ['x'.repeat(256 * 1024)]],
  ['takes the steps beyond their total size', Array(5).fill('x'.repeat(250_000))],
])('a result that %s kills the job without repeating the effect', async (_, values) => {
  const { effects, status } = await work(async (job, effect) => {
    for (const [at, value] of values.entries()) await job.step(`s${at}`, () => effect(value));
  });
  expect([effects.length, status?.attempts]).toEqual([values.length, 1]);
  expect(status?.reason).toContain('has run, but must return a smaller JSON value');
});

it('a step can complete its job, and no step starts afterwards', async () => {
  const { effects, status } = await work(async (job, effect, { collections }) => {
    effect((await job.step('s', () => collections.transaction((tx) => tx.done(job)))).applied);
    await job.step('late', () => effect('late'));
  });
  expect([effects, status?.state]).toEqual([[true], 'completed']);
});

it('no step starts after the time limit, but the running one is recorded', async () => {
  const { effects, status } = await work(
    async (job, effect, worker) => {
      await job.step('slow', () => pause(worker, effect(200)));
      await job.step('next', () => effect(job.attempt));
    },
    { timeLimitMs: 100 },
  );
  expect([effects, status?.state]).toEqual([[200, 2], 'completed']);
});

it('a step does not run before machine version 6 is active', async () => {
  const { effects, status } = await work((job, effect) => job.step('s', () => effect(1)), {}, 5);
  expect([effects, status?.reason]).toEqual([[], expect.stringContaining('needs version 6')]);
});

it('a debounced put that replaces the job drops its steps', async () => {
  const { sim, queue, id, effects } = await work(
    async (job, effect) => {
      await job.step('s', () => effect(job.value));
      throw new Error('down');
    },
    { dedupKey: 'd', debounceMs: 1 },
  );
  await sim.complete(Promise.all([queue.pause(), queue.retry(id)]));
  expect((await sim.complete(queue.put('new', { dedupKey: 'd', debounceMs: 1 }))).id).toBe(id);
  await sim.complete(queue.resume());
  await sim.runFor(5_000);
  expect(effects).toEqual(['job', 'new']);
});

it.each(['giveBack', 'retry', 'the time limit'] as const)(
  '%s waits for a step whose sibling has failed',
  async (how) => {
    const { effects, status } = await work(
      async (job, effect, worker) => {
        const failing = job.step('failing', () =>
          pause(worker, 200).then(() => Promise.reject(new Error('down'))),
        );
        const both = Promise.all([failing, job.step('slow', () => pause(worker, effect(500)))]);
        await (how === 'the time limit' ? both : both.catch(() => void job[how](10_000)));
      },
      how === 'the time limit' ? { timeLimitMs: 100 } : {},
    );
    expect(effects).toEqual([500]);
    expect(status?.state).not.toBe('completed');
  },
);

it.each(['report', 'failing'])('retry also waits if the step %s has run since the failure', async (name) => {
  const { effects, status } = await work(async (job, effect, worker) => {
    const failing = job.step('failing', () => JSON.parse('broken'));
    try {
      await Promise.all([failing, job.step('slow', () => pause(worker, effect(500)))]);
    } catch {
      await job.step(name, () => effect('reported'));
      await job.retry(1_000);
    }
  });
  expect([effects, status?.state]).toEqual([[500, 'reported'], name === 'failing' ? 'completed' : 'dead']);
});

it('a step that follows a failed one gives its job back at once', async () => {
  const starts: number[] = [];
  await work(async (job, _, worker) => {
    if (starts.push(worker.node.clock.now()) > 1) return;
    await job.step('primary', () => JSON.parse('broken')).catch(() => {});
    await job.step('fallback', () => job.giveBack());
  });
  expect(Number(starts[1]) - Number(starts[0])).toBeLessThan(100);
});

it('retry waits for a step whose sibling cannot be recorded', async () => {
  const { effects, status } = await work(async (job, effect, worker) => {
    const steps = [job.step('no JSON', () => 1n), job.step('slow', () => pause(worker, effect(500)))];
    await Promise.all(steps).catch(() => job.retry(1_000));
  });
  expect([effects, status?.state]).toEqual([[500], 'dead']);
});

it('retry waits for the fallback of two steps that fail together', async () => {
  const { effects } = await work(async (job, effect, worker) => {
    const connection = Promise.reject(new Error('no connection'));
    const fallback = () => job.step('fallback', () => pause(worker, effect(500)));
    const steps = [job.step('a', () => connection), job.step('b', () => connection).catch(fallback)];
    await Promise.all(steps).catch(() => job.retry(1_000));
  });
  expect(effects).toEqual([500]);
});
