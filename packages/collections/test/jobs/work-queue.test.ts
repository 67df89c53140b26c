import { describe, expect, it } from 'vitest';
import type { Job, WorkQueue, WorkQueueOptions } from '../../src/index.ts';
import { RENEW_SHARE } from '../../src/locks/claim.ts';
import { backend } from '../backend.ts';
import { LockHarness, type Process, pause } from '../locks/lock-harness.ts';

const LEASE = 900;

function twoProcesses(): { readonly harness: LockHarness; readonly a: Process; readonly b: Process } {
  const harness = new LockHarness();
  return { harness, a: harness.process('a'), b: harness.process('b') };
}

function queueOf({ collections }: Process, options: WorkQueueOptions<string> = {}): WorkQueue<string> {
  return collections.queue('mails', { leaseMs: LEASE, ...options });
}

async function listDead(queue: WorkQueue<string>): Promise<unknown[]> {
  const found: unknown[] = [];
  for await (const { value, attempts, reason } of queue.dead) found.push([value, attempts, reason]);
  return found;
}

describe('a job', () => {
  it('runs on any free worker, in order of arrival, up to the concurrency limit', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    const stop = new AbortController();
    const begun: string[] = [];
    let [now, peak] = [0, 0];
    const working = [a, b].map((process, i) => {
      const work = async ({ value }: Job<string>): Promise<void> => {
        begun.push(value);
        peak = Math.max(peak, ++now);
        await pause(process, 50);
        now--;
      };
      return queueOf(process).work(work, { signal: stop.signal, concurrency: 1 + i });
    });
    await sim.runFor(100);
    const values = Array.from({ length: 9 }, (_, i) => `mail ${i}`);
    await sim.complete(queueOf(a).putAll(values));
    await sim.runFor(400);
    expect([begun.toSorted(), peak]).toEqual([values, 3]);
    expect(begun.indexOf('mail 0')).toBeLessThan(3);
    expect(await queueOf(a).size()).toBe(0);
    // Workers do not poll an empty queue: one of the two workers sends a request each time a job arrives.
    const asked = harness.log.length;
    await sim.runFor(3_600_000);
    expect(harness.log.length).toBe(asked);
    stop.abort();
    await sim.complete(Promise.all(working));
  });

  it('that fails is retried with backoff, and is dead-lettered after its last attempt', async () => {
    const { harness, a } = twoProcesses();
    const { sim } = harness;
    const queue = queueOf(a, { attempts: 3 });
    const at: number[] = [];
    const stop = new AbortController();
    const working = queue.work(
      ({ attempt }) => {
        at.push(Math.round(sim.now / 1_000));
        throw new Error(`no ${attempt}`);
      },
      { signal: stop.signal },
    );
    await sim.complete(queue.put('x'));
    await sim.runFor(10_000);
    expect(at).toEqual([0, 1, 3]);
    expect([await queue.size(), await queue.dead.size()]).toEqual([0, 1]);
    expect(await listDead(queue)).toEqual([['x', 3, 'Error: no 3']]);
    for await (const { id } of queue.dead) await sim.complete(queue.dead.putBack(id));
    await sim.runFor(10_000);
    expect(at).toHaveLength(6);
    for await (const { id } of queue.dead) await sim.complete(queue.dead.remove([id]));
    expect(await queue.dead.size()).toBe(0);
    await expect(queue.dead.remove('x')).rejects.toThrow('queue mails: invalid job id "x"');
    stop.abort();
    await sim.complete(working);
  });

  it('moves to another worker if a process is lost, and stays with a slow one', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    const story: string[] = [];
    const stop = new AbortController();
    const workOf = (process: Process, ms: number) => {
      const work = async ({ value, attempt }: Job<string>): Promise<void> => {
        story.push(`${process.node.name} begins ${value} ${attempt}`);
        await pause(process, ms);
        story.push(`${process.node.name} ends ${value}`);
      };
      return queueOf(process).work(work, { signal: stop.signal });
    };
    void workOf(a, 5 * LEASE);
    await sim.complete(queueOf(b).put('long'));
    await sim.runFor(2 * LEASE);
    const working = workOf(b, 5 * LEASE);
    await sim.runFor(2 * LEASE);
    expect(story).toEqual(['a begins long 1']);
    a.node.kill();
    await sim.runFor(LEASE + 50);
    expect(story.slice(1)).toEqual(['b begins long 2']);
    stop.abort();
    // The jobs in progress are finished.
    await sim.complete(working);
    expect(story.slice(2)).toEqual(['b ends long']);
    expect(await queueOf(b).size()).toBe(0);
  });

  it.each<[string, (job: Job<string>) => Promise<void> | void]>([
    ['its handler returns', () => {}],
    ['it is done', (job) => job.done()],
    ['it is retried', (job) => job.retry(60_000)],
  ])('is not reported as lost if %s at any moment around an extension of its lease', async (_, end) => {
    const orders = new Set<string>();
    for (let workMs = LEASE / 3 - 12; workMs <= LEASE / 3 + 4; workMs++) {
      const { harness, a } = twoProcesses();
      const { sim, log } = harness;
      const stop = new AbortController();
      const signals: AbortSignal[] = [];
      const work = async (job: Job<string>): Promise<void> => {
        signals.push(job.signal);
        await pause(a, workMs);
        await end(job);
      };
      await sim.complete(queueOf(a).put('x'));
      const working = queueOf(a).work(work, { signal: stop.signal });
      await sim.runFor(2 * LEASE);
      expect([signals.map(({ aborted }) => aborted), a.warnings], `after ${workMs} ms`).toEqual([
        [false],
        [],
      ]);
      orders.add(log.join());
      stop.abort();
      await sim.complete(working);
    }
    expect(orders.size, 'only some of the runs extend the lease').toBeGreaterThan(1);
  });

  it('is no longer taken once the process leaves the group, and invalid worker options are reported', async () => {
    const { harness, a } = twoProcesses();
    const working = queueOf(a).work(() => {});
    await harness.sim.runFor(10);
    a.end.abort();
    await harness.sim.complete(working);
    await expect(queueOf(a).work(() => {}, { concurrency: 0 })).rejects.toThrow('concurrency is 0');
    expect(() => queueOf(a, { leaseMs: 5 })).toThrow(
      'queue mails: leaseMs is 5, but must be a whole number of at least 100',
    );
    expect(() => queueOf(a, { attempts: 0 })).toThrow('attempts is 0');
    await expect(queueOf(a).put('x', { delayMs: -1 })).rejects.toThrow('delayMs is -1');
  });
});

describe('a job from take()', () => {
  it('can be awaited until a timeout or an abort', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    expect(await sim.complete(queueOf(a).take({ timeoutMs: 0 }))).toBeUndefined();
    const began = sim.now;
    expect(await sim.complete(queueOf(a).take({ timeoutMs: 500 }))).toBeUndefined();
    expect(Math.abs(sim.now - began - 500)).toBeLessThan(10);
    // If a job is handed out just as its caller gives up, the next caller gets the job, and no attempt has
    // been used up.
    for (const after of [0, 1, 2, 3, 4]) {
      const stop = new AbortController();
      await sim.complete(queueOf(b).put('x'));
      const first = queueOf(a).take({ signal: stop.signal });
      first.catch(() => {});
      await sim.runFor(after);
      stop.abort();
      if (after < 4) await expect(sim.complete(first)).rejects.toMatchObject({ code: 'ABORTED' });
      else await sim.complete(first.then((job) => job?.giveBack()));
      const second = await sim.complete(queueOf(b).take());
      expect(second).toMatchObject({ value: 'x', attempt: 1 });
      await sim.complete(second?.done() ?? Promise.reject(new Error('nothing')));
    }
    expect(sim.now - began).toBeLessThan(700);
  });

  it('is delivered when it is due, to the longest waiter in a process', async () => {
    const { harness, a } = twoProcesses();
    const { sim } = harness;
    const queue = queueOf(a);
    await sim.complete(queue.put('later', { delayMs: 5_000 }));
    const reported: string[] = [];
    const waits = ['first', 'second', 'third'].map(async (name) => {
      const job = await queue.take();
      reported.push(`${name} ${job?.value} ${Math.round(sim.now / 1_000)}`);
      await job?.done();
    });
    await sim.runFor(2_000);
    await sim.complete(queue.put('now'));
    await sim.runFor(4_000);
    expect(reported).toEqual(['first now 2', 'second later 5']);
    await sim.complete(queue.put('last'));
    await sim.complete(Promise.all(waits));
  });

  // The harness records the timeout that reaches the member, and a client keeps its timeouts to itself.
  it.runIf(!backend.isClient)(
    'is renewed with the rest of its lease as the timeout, by which a client decides to try another node',
    async () => {
      const { harness, a } = twoProcesses();
      await harness.sim.complete(queueOf(a).put('x'));
      const stop = new AbortController();
      const working = queueOf(a).work(() => pause(a, LEASE / 2), { signal: stop.signal });
      await harness.sim.runFor(LEASE);
      stop.abort();
      await harness.sim.complete(working);
      expect(a.renewalTimeoutsMs).toEqual([expect.closeTo(RENEW_SHARE * LEASE, -1)]);
    },
  );

  it('belongs to its worker while that extends the lease, and later calls have no effect', async () => {
    const { harness, a, b } = twoProcesses();
    const { sim } = harness;
    await sim.complete(queueOf(a).put('x'));
    const taken = async (job: Promise<Job<string> | undefined>): Promise<Job<string>> => {
      return (await sim.complete(job)) ?? Promise.reject(new Error('nothing'));
    };
    const first = await taken(queueOf(a).take());
    const { signal } = first;
    for (let i = 0; i < 3; i++) {
      await sim.runFor(LEASE / 2);
      await sim.complete(first.extend());
    }
    const next = queueOf(b).take();
    await sim.runFor(0.95 * LEASE);
    expect([signal.aborted, signal.reason]).toMatchObject([true, { code: 'TIMEOUT' }]);
    const second = await taken(next);
    expect([second.id, second.attempt]).toEqual([first.id, 2]);
    for (const end of [() => first.done(), () => first.retry(), () => first.extend()])
      await expect(sim.complete(end())).rejects.toMatchObject({
        code: 'REJECTED',
        details: { reason: 'lost' },
      });
    const results = a.collections.vec('results');
    const write = (job: Job<string>) => {
      return sim.complete(
        a.collections.transaction((tx) => {
          tx.on(results).push(`result of ${job.attempt}`);
          tx.on(queueOf(a)).put('what follows');
          tx.done(job);
        }),
      );
    };
    expect(await write(first)).toMatchObject({ applied: false });
    expect(await write(second)).toMatchObject({ applied: true });
    expect([await results.size(), await results.get(0), await queueOf(a).size()]).toEqual([
      1,
      'result of 2',
      1,
    ]);
    // The job has ended, and ending it again is allowed.
    await second.done();
  });
});
