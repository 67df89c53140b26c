import { describe, expect, it } from 'vitest';
import type { DeadJob, Job, WorkQueueOptions } from '../../src/index.ts';
import { type LockHarness, type Process, pause, threeProcesses, warningsOf } from '../locks/lock-harness.ts';

const LEASE = 1_000;

function queueOf({ collections }: Process, options: WorkQueueOptions<string> = {}, name = 'docs') {
  return collections.queue<string>(name, { leaseMs: LEASE, ...options });
}

async function listDead(process: Process, name = 'docs'): Promise<DeadJob<string>[]> {
  const found: DeadJob<string>[] = [];
  for await (const each of queueOf(process, {}, name).dead) found.push(each);
  return found;
}

/**
 * Runs workers in a process that is restarted whenever a job named `poison…` has killed it. Returns the jobs
 * that were done.
 */
async function workWithCrashes(
  harness: LockHarness,
  names: readonly string[],
  healthyMs = 300,
): Promise<{ done: string[]; log: string }> {
  const done: string[] = [];
  const processes: Process[] = [];
  for (let step = 0; step < 300; step++) {
    if (processes.at(-1)?.node.running !== true) {
      const process = harness.process(`worker${step}`);
      processes.push(process);
      const handler = async ({ value }: Job<string>): Promise<void> => {
        await pause(process, value.startsWith('poison') ? 20 : healthyMs);
        if (value.startsWith('poison')) return await new Promise(() => process.node.kill());
        done.push(value);
      };
      for (const name of names) void queueOf(process, {}, name).work(handler, { concurrency: 10 });
    }
    await harness.sim.runFor(200);
  }
  return { done: done.sort(), log: processes.map(warningsOf).join('\n') };
}

describe('a worker whose requests wait behind a burst', () => {
  it.each([0.7, 2.5])('loses no lease when they take %f leases', async (leases) => {
    const { sim, a, b } = threeProcesses();
    await sim.complete(queueOf(b).put('slow'));
    a.backlogMs = leases * LEASE;
    const runs: unknown[] = [];
    void queueOf(a).work(async (job) => {
      await pause(a, 2 * LEASE);
      runs.push([job.attempt, job.signal.aborted]);
    });
    await sim.runFor(10 * LEASE);
    expect([runs, await queueOf(b).size(), warningsOf(a)]).toEqual([[[1, false]], 0, '']);
  });
});

describe('a job that crashes its worker', () => {
  it.each([1, 5])('dies alone, with a reason, when jobs have %i attempts', async (attempts) => {
    const { harness, sim, a } = threeProcesses();
    await sim.complete(queueOf(a, { attempts }).putAll(['a', 'b', 'poison 1', 'c', 'd', 'poison 2', 'e']));
    const { done, log } = await workWithCrashes(harness, ['docs']);
    const dead = await listDead(a);
    expect(done).toEqual(['a', 'b', 'c', 'd', 'e']);
    const died = {
      lostLeases: Math.max(attempts, 4),
      reason: expect.stringContaining('may be crashing its worker'),
    };
    expect(dead).toMatchObject([
      { value: 'poison 1', ...died },
      { value: 'poison 2', ...died },
    ]);
    expect(log.match(new RegExp(`queue docs: job ${dead[0]?.id} lost its lease`, 'g'))).toHaveLength(
      died.lostLeases,
    );
    expect(await queueOf(a).size()).toBe(0);
  });

  it('does not take the jobs of another queue in the same process with it', async () => {
    const { harness, sim, a } = threeProcesses();
    await sim.complete(
      Promise.all([queueOf(a).put('poison'), queueOf(a, {}, 'other').putAll(['a', 'b', 'c'])]),
    );
    // The healthy jobs run longer than a lease, so each crash would interrupt them.
    const { done } = await workWithCrashes(harness, ['docs', 'other'], 3 * LEASE);
    expect([done, await listDead(a, 'other'), (await listDead(a)).length]).toEqual([['a', 'b', 'c'], [], 1]);
  });

  it('is not run again with maxLostLeases: 1, and starts afresh with its options when it is requeued', async () => {
    const { sim, a, b } = threeProcesses();
    await sim.complete(queueOf(a).put('x', { maxLostLeases: 1 }));
    for (let round = 0; round < 2; round++) {
      expect(await sim.complete(queueOf(b).take())).toMatchObject({ attempt: 1, lostLeases: 0 });
      expect(await sim.complete(queueOf(b).take({ timeoutMs: 2 * LEASE }))).toBeUndefined();
      const [dead] = await listDead(a);
      await sim.complete(queueOf(a).dead.putBack(dead?.id ?? ''));
    }
  });

  it('counts in size() while it waits for isolation, and a long job delays it by one lease at most', async () => {
    const { sim, a, b } = threeProcesses();
    await sim.complete(queueOf(a).put('suspect'));
    for (let lost = 0; lost < 2; lost++) await sim.complete(queueOf(b).take());
    await sim.complete(queueOf(a).put('long'));
    const begun: [string, number][] = [];
    const start = sim.now;
    const handler = ({ value }: Job<string>) => {
      begun.push([value, Math.round((sim.now - start) / LEASE)]);
      return pause(a, value === 'long' ? 100 * LEASE : 10);
    };
    void queueOf(a).work(handler, { concurrency: 5 });
    await sim.runFor(1.5 * LEASE);
    await sim.complete(queueOf(b).put('late'));
    expect(await queueOf(b).size()).toBe(3);
    await sim.runFor(LEASE);
    expect(begun).toEqual([
      ['long', 0],
      ['suspect', 2],
      ['late', 2],
    ]);
  });
});

describe('failures and lost leases', () => {
  it('are counted separately, and a lost lease is logged by both workers', async () => {
    const { sim, a, b } = threeProcesses();
    await sim.complete(queueOf(a, { attempts: 2 }).put('x'));
    const first = await sim.complete(queueOf(a).take());
    const second = await sim.complete(queueOf(b).take());
    await sim.complete(second?.retry() ?? Promise.reject(new Error('no job')));
    const third = await sim.complete(queueOf(b).take());
    expect(third).toMatchObject({ attempt: 3, failures: 1, lostLeases: 1 });
    await sim.complete(
      third?.retry(0, { error: new RangeError('too big') }) ?? Promise.reject(new Error('no job')),
    );
    expect(await listDead(a)).toMatchObject([
      { attempts: 3, lostLeases: 1, reason: 'RangeError: too big', error: { name: 'RangeError' } },
    ]);
    for (const { warnings } of [a, b])
      expect(warnings).toMatchObject([{ fields: { queue: 'docs', job: first?.id } }]);
  });

  it('do not include a job whose answer came after its lease', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    const taken = queueOf(a).take();
    await sim.runFor(3);
    a.node.pause();
    await sim.runFor(2 * LEASE);
    a.node.resume();
    expect(await sim.complete(taken)).toMatchObject({ attempt: 1, lostLeases: 0 });
  });
});

describe("the producer's options", () => {
  it('travel with the job, from the queue or from put', async () => {
    const { sim, a, b } = threeProcesses();
    const producer = a.collections.queue<string>('docs', { attempts: 1 });
    await sim.complete(
      Promise.all([
        producer.put('once'),
        producer.put('twice', { attempts: 2 }),
        a.collections.queue('docs').put('default'),
      ]),
    );
    void b.collections
      .queue('docs', { attempts: 3 })
      .work(() => Promise.reject(new Error('no')), { retryMs: 10 });
    await sim.runFor(200);
    expect((await listDead(a)).map(({ value, attempts }) => `${value} ${attempts}`)).toEqual([
      'once 1',
      'twice 2',
      'default 3',
    ]);
  });

  it('set the lease, unless the worker asks for a longer one', async () => {
    for (const [worker, expected] of [
      [{}, 2],
      [{ leaseMs: 500 }, 2],
      [{ leaseMs: 4_000 }, 4],
    ] as const) {
      const { sim, a, b } = threeProcesses();
      await sim.complete(a.collections.queue('docs', { leaseMs: 2_000 }).put('x'));
      for (let i = 0; i < 2; i++) await sim.complete(b.collections.queue('docs', worker).take());
      expect(Math.round(sim.now / 1_000)).toBe(expected);
    }
  });

  it('are missing from the jobs of machine version 3, which carry over', async () => {
    const { harness, sim, a } = threeProcesses();
    harness.version = 3;
    harness.apply({ op: 'put', name: 'docs', delay: 0, payloads: ['"dead"', '"waiting"'] });
    const taken = harness.apply({ op: 'take', name: 'docs', lease: LEASE, attempts: 1, count: 1 });
    const { id = '', token = 0 } = (taken.kind === 'jobs' && taken.jobs[0]) || {};
    harness.apply({ op: 'settle', name: 'docs', id, token, how: 'dead', delay: 0, reason: 'Error: no' });
    harness.version = harness.machine.version;
    const queue = queueOf(a, { attempts: 1 });
    expect(await sim.complete(queue.take())).toMatchObject({ value: 'waiting' });
    expect(await listDead(a)).toMatchObject([{ value: 'dead', reason: 'Error: no' }]);
  });
});

describe('an error that a handler throws', () => {
  async function deadAfter(thrown: unknown): Promise<DeadJob<string> | undefined> {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a, { attempts: 1 }).put('x'));
    void queueOf(a).work(() => {
      throw thrown;
    });
    await sim.runFor(100);
    return (await listDead(a))[0];
  }

  it('is kept with its name, message, code, stack and causes', async () => {
    const refused = Object.assign(new Error('connection refused'), { code: 'ECONNREFUSED' });
    const dead = await deadAfter(new TypeError('fetch failed', { cause: new AggregateError([refused]) }));
    expect(dead).toMatchObject({
      reason: 'TypeError: fetch failed',
      error: {
        name: 'TypeError',
        message: 'fetch failed',
        stack: expect.stringContaining('accounting.test.ts'),
        cause: { name: 'AggregateError', errors: [{ message: 'connection refused', code: 'ECONNREFUSED' }] },
      },
    });
  });

  const circular = new Error('round');
  circular.cause = circular;
  const revoked = Proxy.revocable({}, {});
  revoked.revoke();
  const fail = (): never => {
    throw new Error('getter');
  };

  it.each([
    ['a plain object', () => ({ status: 402 }), '{"status":402}'],
    ['an object without a prototype', () => Object.assign(Object.create(null), { a: 1 }), '{"a":1}'],
    ['an object that JSON refuses', () => ({ message: 'declined', cents: 1n }), 'declined'],
    ['undefined', () => undefined, 'undefined'],
    ['a symbol', () => Symbol('odd'), 'Symbol(odd)'],
    ['a circular cause', () => circular, 'Error: round'],
    ['a revoked proxy', () => revoked.proxy, 'an object that cannot be converted to text'],
    ['a throwing getter', () => Object.defineProperty(new Error('x'), 'name', { get: fail }), 'x'],
  ])('can be %s', async (_, make, reason) => {
    expect((await deadAfter(make()))?.reason).toBe(reason);
  });

  it('is cut to a bounded size that keeps the frames', async () => {
    const dead = await deadAfter(
      new AggregateError(Array(1_000).fill(new Error('y'.repeat(1e5))), 'x'.repeat(1e7)),
    );
    expect(JSON.stringify(dead).length).toBeLessThan(12_000);
    expect(dead?.error?.stack).toContain('accounting.test.ts');
  });

  it('keeps 1,000 characters of its message and 2,000 of its stack, and a quarter of each for a cause', async () => {
    const texts = (message: number, stack: number) => ({
      message: 'm'.repeat(message),
      stack: 's'.repeat(stack),
    });
    const dead = await deadAfter({ ...texts(5_000, 5_000), cause: texts(5_000, 5_000) });
    expect(dead?.error).toMatchObject({ ...texts(1_000, 2_000), cause: texts(250, 500) });
  });
});

it.each([
  ['a number', 200, 200, ''],
  ['0', 0, 0, ''],
  ['a function', (attempt: number) => 300 * attempt, 300, ''],
  ['a function that returns nothing', () => undefined as never, 1_000, 'retryMs returned undefined'],
  ['a function that throws', () => JSON.parse('{'), 1_000, 'retryMs threw SyntaxError'],
])('retryMs can be %s', async (_, retryMs, expected, warning) => {
  const { sim, a } = threeProcesses();
  const times: number[] = [];
  await sim.complete(queueOf(a).put('x'));
  void queueOf(a).work(() => (times.push(sim.now) === 1 ? Promise.reject(new Error('not now')) : null), {
    retryMs,
  });
  await sim.runFor(2_000);
  expect(Math.round(((times[1] ?? 0) - (times[0] ?? 0)) / 100) * 100).toBe(expected);
  expect(warningsOf(a)).toContain(warning);
});
