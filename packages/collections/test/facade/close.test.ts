import { abortAtEachStep } from '@smalti/config/aborts';
import { onAbort } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Held, Job } from '../../src/index.ts';
import {
  markHandled,
  type Process,
  pause,
  threeProcesses,
  untilAborted,
  warningsOf,
} from '../locks/lock-harness.ts';

const TTL = 1_000;
const never = (): Promise<never> => new Promise(() => {});

describe('close, with locks', () => {
  it('asks work under locks and elections to stop, and hands the locks on when it has', async () => {
    const { sim, a, b } = threeProcesses();
    const events: string[] = [];
    const lead = (process: Process) => async (held: Held) => {
      events.push(`${process.node.name} leads`);
      await untilAborted(held);
      await pause(process, 50);
      events.push(`${process.node.name} ends`);
    };
    const elections = [a, b].map((process) => process.collections.elect('x', lead(process)));
    const work = a.collections.lock('y').run(untilAborted);
    await sim.runFor(100);
    const waits = b.collections.lock('y').acquire();
    const began = sim.now;
    await sim.complete(a.collections.close());
    expect(sim.now - began).toBeLessThan(70);
    await sim.complete(Promise.all([work, elections[0], waits]));
    await sim.runFor(20);
    expect([events, a.warnings]).toEqual([['a leads', 'a ends', 'b leads'], []]);
    await expect(sim.complete(a.collections.lock('z').acquire())).rejects.toMatchObject({
      code: 'GROUP_CLOSED',
      outcome: 'not-applied',
    });
  });

  const holders: Record<string, (process: Process, work: (held: Held) => Promise<void>) => Promise<void>> = {
    run: ({ collections }, work) => collections.lock('x', { ttlMs: TTL }).run(work),
    elect: ({ collections }, work) => collections.elect('x', work, { ttlMs: TTL }),
    async acquire({ collections }, work) {
      await using held = await collections.lock('x', { ttlMs: TTL }).acquire();
      await work(held);
    },
  };

  it.each(Object.entries(holders))('renews a lock from %s until its work has ended', async (_, hold) => {
    const { sim, a, b } = threeProcesses();
    const events: string[] = [];
    const work = hold(a, async (held) => {
      await untilAborted(held);
      await pause(a, 4 * TTL);
      held.check();
      events.push(`a ends, lost: ${held.lostSignal.aborted}`);
    });
    await sim.runFor(10);
    const next = b.collections.lock('x').run(() => void events.push('b begins'));
    await sim.complete(Promise.all([a.collections.close(), work, next]));
    expect(events).toEqual(['a ends, lost: false', 'b begins']);
    expect(sim.now).toBeLessThan(4 * TTL + 50);
  });

  it.each(Object.entries(holders))(
    'leaves a lock from %s until its TTL if the work outlasts the timeout',
    async (_, hold) => {
      const { sim, a, b } = threeProcesses();
      const lostAt: number[] = [];
      void hold(a, async ({ lostSignal }) => {
        await untilAborted({ signal: lostSignal });
        lostAt.push(Math.round(sim.now));
        await never();
      });
      await sim.runFor(100);
      await sim.complete(a.collections.close({ timeoutMs: 2 * TTL }));
      expect(sim.now).toBeLessThan(2 * TTL + 200);
      expect(lostAt).toEqual([2 * TTL + 100]);
      expect(warningsOf(a)).toMatch(/^lock x .*close\(\) timed out/);
      await sim.complete(b.collections.lock('x').acquire());
      expect(sim.now).toBeGreaterThan(2.6 * TTL);
      expect(sim.now).toBeLessThan(3.2 * TTL);
    },
  );

  it('ends waits, and leaves no place behind that would delay others', async () => {
    const { sim, a, b, c } = threeProcesses();
    const held = await sim.complete(b.collections.lock('x').acquire());
    const waits = [
      a.collections.lock('x').acquire(),
      a.collections.lock('x').run(never),
      a.collections.queue('q').take(),
    ].map((each) => markHandled<unknown>(each));
    await sim.runFor(100);
    await sim.complete(a.collections.close());
    expect(sim.now).toBeLessThan(120);
    for (const each of waits) await expect(each).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
    await sim.complete(held.release());
    expect(await sim.complete(c.collections.lock('x').tryAcquire())).toBeDefined();
  });

  it.each(['acquire', 'tryAcquire'] as const)(
    'leaves the lock free, at whichever step of %s it begins',
    (call) =>
      abortAtEachStep({ hasTimeout: false, graceMs: Number.POSITIVE_INFINITY }, async (trial) => {
        const { harness, sim, a } = threeProcesses();
        const use = async ({ signal }: { readonly signal: AbortSignal }): Promise<void> => {
          const unsubscribe = onAbort([signal], () => void a.collections.close());
          const held = await a.collections
            .lock('x')
            [call]()
            .catch(({ code }) => void expect(code).toBe('GROUP_CLOSED'));
          await held?.release();
          unsubscribe();
        };
        await sim.complete(trial.victim(sim, use));
        await sim.runFor(20);
        expect(harness.machine.agenda(harness.time)).toMatchObject({
          leaseEnds: { size: 0 },
          hasLockWaiters: false,
        });
      }),
  );

  it('asks work to stop whose lock is granted during the drain', async () => {
    const { sim, a, b } = threeProcesses();
    void a.collections.lock('slow').run(() => pause(a, 3_000));
    void b.collections.lock('x').run(() => pause(b, 200));
    await sim.runFor(50);
    const waiting = a.collections.lock('x').run(untilAborted);
    void a.collections.close();
    await sim.complete(waiting);
    expect(sim.now).toBeLessThan(300);
  });

  it('is not kept open by a loop that takes a lock again', async () => {
    const { sim, a } = threeProcesses();
    void a.collections.lock('slow').run(() => pause(a, 500));
    const loop = markHandled(
      (async () => {
        for (;;) await a.collections.lock('x').run(untilAborted);
      })(),
    );
    await sim.runFor(100);
    await sim.complete(a.collections.close());
    expect(sim.now).toBeLessThan(600);
    await expect(loop).rejects.toMatchObject({ code: 'GROUP_CLOSED' });
  });

  it('waits for the same work when it is called twice, and obeys the earlier timeout', async () => {
    const { sim, a } = threeProcesses();
    void a.collections.lock('x').run(never);
    await sim.runFor(100);
    const first = a.collections.close({ timeoutMs: Number.POSITIVE_INFINITY });
    await sim.runFor(60_000);
    await sim.complete(Promise.all([first, a.collections.close({ timeoutMs: 200 })]));
    expect(Math.round(sim.now / 100)).toBe(604);
  });
});

describe('close, with jobs', () => {
  const queueOf = ({ collections }: Process) =>
    collections.queue<string>('mails', { leaseMs: TTL, attempts: 1 });

  it('finishes running jobs, and takes no more', async () => {
    const { sim, a, b } = threeProcesses();
    const done: string[] = [];
    await sim.complete(queueOf(a).putAll(['1', '2', '3']));
    const working = queueOf(a).work(async ({ value }) => {
      await pause(a, 50);
      done.push(value);
    });
    await sim.runFor(70);
    await sim.complete(Promise.all([a.collections.close(), working]));
    expect(done).toEqual(['1', '2']);
    expect(await queueOf(b).size()).toBe(1);
  });

  it('lets a draining job keep its lease and use the whole API', async () => {
    const { sim, a, b } = threeProcesses();
    const { collections } = a;
    const seen: unknown[] = [];
    await sim.complete(queueOf(a).put('x'));
    void b.collections.lock('busy').run(() => pause(b, 3 * TTL));
    const working = queueOf(a).work(async (job) => {
      await pause(a, 200);
      await collections.queue('next').put(1);
      await collections.lock('busy').run(({ signal }) => void seen.push(signal.aborted));
      await (await collections.queue('next').take())?.done();
      await collections.transaction((tx) => tx.on(collections.cell('n')).set(1));
      seen.push(job.signal.aborted);
    });
    await sim.runFor(50);
    void queueOf(b).work(() => void seen.push('run twice'));
    await sim.complete(Promise.all([collections.close(), working]));
    expect([seen, await queueOf(b).size(), await b.collections.cell('n').get()]).toEqual([
      [false, false],
      0,
      1,
    ]);
  });

  it('waits for a job from take()', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    const job = await sim.complete(queueOf(a).take());
    void pause(a, 300).then(() => job?.done());
    await sim.complete(a.collections.close());
    expect(await queueOf(a).size()).toBe(0);
  });

  const interrupted: Record<string, (job: Job<string>, process: Process) => Promise<unknown>> = {
    'throws at job.signal': (job) => untilAborted(job).then(() => job.signal.throwIfAborted()),
    'returns at job.signal': untilAborted,
    'throws at the signal of its lock': (_, { collections }) =>
      collections.lock('x').run((held) => untilAborted(held).then(() => held.signal.throwIfAborted())),
    'ignores every signal': never,
  };

  it.each(Object.entries(interrupted))(
    'charges nothing to a job that %s, however many deploys it meets',
    async (name, handler) => {
      const { harness, sim, b } = threeProcesses();
      await sim.complete(queueOf(b).put('x'));
      const counts: number[][] = [];
      for (let deploy = 0; deploy < 8; deploy++) {
        const process = harness.process(`p${deploy}`);
        void queueOf(process).work((job) => {
          counts.push([job.attempt, job.failures, job.lostLeases]);
          return handler(job, process);
        });
        await sim.runFor(2 * TTL);
        await sim.complete(process.collections.close({ timeoutMs: 100 }));
      }
      expect(counts).toEqual(Array(8).fill([1, 0, 0]));
      // A job whose handler may still be running stays invisible for the rest of its lease.
      const again = await sim.complete(queueOf(b).take({ timeoutMs: 0 }));
      expect(again !== undefined).toBe(name !== 'ignores every signal');
    },
  );

  it('logs a job whose acknowledgement cannot reach the group', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    void queueOf(a).work(() => {
      a.fails = 'GROUP_CLOSED';
    });
    await sim.runFor(50);
    expect(warningsOf(a)).toMatch(/^queue mails: job \S+ .* could not be recorded, so it may run again/);
  });

  it('charges an ordinary failure during the drain', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    void queueOf(a).work(() => pause(a, 200).then(() => Promise.reject(new Error('bad address'))));
    await sim.runFor(50);
    await sim.complete(a.collections.close());
    expect(await queueOf(a).dead.size()).toBe(1);
  });
});

it('close ends the worker, and leaves no timer, when it gives up a job with a time limit', async () => {
  const { sim, a } = threeProcesses();
  const queue = a.collections.queue('q', { leaseMs: TTL });
  await sim.complete(queue.put(1, { timeLimitMs: 5 * TTL }));
  let hasEnded = false;
  void queue.work(never).then(() => {
    hasEnded = true;
  });
  await sim.runFor(100);
  await sim.complete(a.collections.close({ timeoutMs: 100 }));
  await sim.runFor(100);
  expect(hasEnded).toBe(true);
  await sim.runFor(10 * TTL);
  expect(a.warnings.length).toBe(1);
  expect(warningsOf(a)).toContain('close() timed out');
});
