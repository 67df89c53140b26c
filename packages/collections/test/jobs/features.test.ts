import { describe, expect, it, vi } from 'vitest';
import { type Job, type JobEvent, type JobEventsLagged, UnrecoverableError } from '../../src/index.ts';
import { type Process, pause, threeProcesses, untilAborted, warningsOf } from '../locks/lock-harness.ts';
import { collectAll } from '../support.ts';

function queueOf({ collections }: Process) {
  return collections.queue<string>('mails', { leaseMs: 1_000 });
}

describe('a job', () => {
  it('has an id by which it can be read, listed, cancelled and retried', async () => {
    const { sim, a, b } = threeProcesses();
    const queue = queueOf(a);
    // Without a timer that is near, the simulation would skip ahead to the end of the lease while it waits
    // for a read.
    const beat = (): unknown => a.node.clock.setTimer(1, beat);
    beat();
    const { ids } = await sim.complete(queue.putAll(['running', 'dead', 'waiting'], { attempts: 1 }));
    const [running = '', dead = '', waiting = ''] = ids ?? [];
    const { id: delayed } = await sim.complete(queue.put('delayed', { delayMs: 60_000, priority: 2 }));
    expect((await sim.complete(queueOf(b).take()))?.id).toBe(running);
    await sim.complete(
      queueOf(b)
        .take()
        .then((job) => job?.retry(0, { error: new RangeError('no') })),
    );
    for (const state of ['running', 'dead', 'waiting', 'delayed'] as const)
      expect(await sim.complete(collectAll(queue.list(state)))).toMatchObject([{ state, value: state }]);
    expect(await sim.complete(queue.get(dead))).toMatchObject({ attempts: 1, error: { name: 'RangeError' } });
    const status = await sim.complete(queue.status(delayed));
    expect([Number(status?.dueAt) - Number(status?.createdAt), status?.priority]).toEqual([60_000, 2]);
    expect(status).not.toHaveProperty('value');
    const totals = { completed: 0, failed: 1, dead: 1 };
    expect(await sim.complete(collectAll(a.collections.queues()))).toMatchObject([
      {
        name: 'mails',
        waiting: 1,
        delayed: 1,
        running: 1,
        dead: 1,
        totals,
        oldestWaitingAt: expect.any(Date),
      },
    ]);
    const calls = [
      queue.cancel(running),
      queue.cancel(waiting),
      queue.retry(running),
      queue.retry(dead),
      queue.retry(delayed),
    ];
    expect((await sim.complete(Promise.all(calls))).map(({ changed }) => changed)).toEqual([
      false,
      true,
      false,
      true,
      true,
    ]);
    expect(await sim.complete(queue.get(waiting))).toBeUndefined();
    expect((await sim.complete(collectAll(queue.list('waiting')))).map(({ value }) => value)).toEqual([
      'delayed',
      'dead',
    ]);
  });

  it('is listed once among many, page by page', async () => {
    const { sim, a } = threeProcesses();
    const values = Array.from({ length: 250 }, (_, i) => String(i));
    await sim.complete(queueOf(a).putAll(values, { key: (value) => `k${Number(value) % 120}` }));
    const listed = await sim.complete(collectAll(queueOf(a).list('waiting')));
    expect(listed.map(({ value }) => value)).toEqual(values);
  });

  it('is taken by priority, and keeps its priority through a delay and a retry', async () => {
    const { sim, a } = threeProcesses();
    const queue = queueOf(a);
    void queue.putAll(['low 1', 'low 2', 'low 3']);
    void queue.put('late', { priority: 1_023, delayMs: 250 });
    await sim.complete(queue.put('high', { priority: 1 }));
    const runs: string[] = [];
    const handler = async (job: Job<string>): Promise<void> => {
      runs.push(job.value);
      await pause(a, 100);
      if (runs.length === 1) throw new Error('once');
    };
    void queue.work(handler, { retryMs: 0 });
    await sim.runFor(2_000);
    expect(runs).toEqual(['high', 'high', 'low 1', 'late', 'low 2', 'low 3']);
  });

  it("follows the producer's backoff, and dies at once of an UnrecoverableError", async () => {
    const { sim, a, b } = threeProcesses();
    const backoff = { delayMs: 100, maxDelayMs: 300 };
    const { id } = await sim.complete(queueOf(b).put('x', { attempts: 9, backoff }));
    const times: number[] = [];
    const handler = (): never => {
      throw times.push(sim.now) < 5 ? new Error('again') : new UnrecoverableError('no such user');
    };
    void queueOf(a).work(handler, { retryMs: 5_000 });
    await sim.runFor(10_000);
    expect(times.slice(1).map((time, i) => Math.floor((time - (times[i] ?? 0)) / 100))).toEqual([1, 2, 3, 3]);
    expect(await sim.complete(queueOf(b).get(id))).toMatchObject({
      state: 'dead',
      attempts: 5,
      reason: 'UnrecoverableError: no such user',
    });
  });

  it('fails at its time limit, once its handler has returned or another lease has passed', async () => {
    const { sim, a } = threeProcesses();
    const { id } = await sim.complete(queueOf(a).put('x', { timeLimitMs: 2_000, attempts: 3, backoff: 0 }));
    const starts: number[] = [];
    const handler = async (job: Job<string>): Promise<void> => {
      starts.push(Math.floor(sim.now / 100) * 100);
      await untilAborted(job);
      await (job.attempt === 2 ? new Promise(() => {}) : pause(a, 500));
    };
    void queueOf(a).work(handler, { concurrency: 2 });
    await sim.runFor(10_000);
    expect(starts).toEqual([0, 2_500, 5_500]);
    const reason = expect.stringContaining('time limit of 2000 ms');
    expect(await sim.complete(queueOf(a).get(id))).toMatchObject({ state: 'dead', lostLeases: 0, reason });
  });

  it('counts against concurrency after its time limit until its handler ends, without delaying a stop', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).putAll(['x', 'y', 'z'], { timeLimitMs: 200, attempts: 1 }));
    const [starts, stop] = [[] as number[], new AbortController()];
    const working = queueOf(a).work(() => starts.push(Math.floor(sim.now / 1_000)) && pause(a, 5_000), {
      signal: stop.signal,
    });
    await sim.runFor(7_000);
    stop.abort();
    await sim.complete(working);
    expect([starts, sim.now < 8_000, await sim.complete(queueOf(a).dead.size())]).toEqual([[0, 5], true, 2]);
    expect(warningsOf(a)).toContain("counts against concurrency until it ends; set onTimeLimit: 'abandon'");
  });

  it('frees its slot for the next job when its attempt has failed, if the worker abandons handlers', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).putAll(['x', 'y', 'z'], { timeLimitMs: 200, attempts: 1 }));
    void queueOf(a).work(() => new Promise(() => {}), { onTimeLimit: 'abandon' });
    await sim.runFor(7_000);
    expect(await sim.complete(queueOf(a).dead.size())).toBe(3);
    expect(warningsOf(a)).toContain('is abandoned while it still runs');
    await expect(queueOf(a).work(() => {}, { onTimeLimit: 'kill' as never })).rejects.toThrow(
      "must be 'wait' or 'abandon'",
    );
  });

  it.each([
    ['a function', (block: () => void) => block(), 9],
    ['an async function', async (block: () => void) => block(), 9],
    ['a function that has waited', (block: () => void) => Promise.resolve().then(block), 1],
  ])(
    'fails if %s blocks beyond the time limit, while the other jobs complete',
    async (_, run, concurrency) => {
      const { sim, a } = threeProcesses();
      const { clock } = a.node;
      const now = clock.now.bind(clock);
      let blockedMs = 0;
      vi.spyOn(clock, 'now').mockImplementation(() => now() + blockedMs);
      await sim.complete(queueOf(a).putAll(['30', '31', '100', '32'], { timeLimitMs: 50, attempts: 1 }));
      const handler = ({ value }: Job<string>) =>
        run(() => {
          blockedMs += Number(value);
        });
      void queueOf(a).work(handler, { concurrency });
      await sim.runFor(500);
      expect(await sim.complete(collectAll(queueOf(a).dead))).toMatchObject([
        { value: '100', reason: expect.stringContaining('time limit of 50 ms') },
      ]);
      expect(await sim.complete(queueOf(a).size())).toBe(0);
    },
  );

  it('is refused if it is undefined, and tx.done refuses its id', async () => {
    const { sim, a } = threeProcesses();
    await expect(queueOf(a).put(undefined as never)).rejects.toThrow('pass a value, such as null');
    await expect(
      sim.complete(a.collections.transaction((tx) => tx.done('7' as never))),
    ).rejects.toMatchObject({
      code: 'BAD_OPTION',
      message: expect.stringContaining('must be the job object'),
    });
  });

  it('keeps its lease across a jump of group time', async () => {
    const { harness, sim, a, b } = threeProcesses();
    await sim.complete(queueOf(a).put('x'));
    const job = await sim.complete(queueOf(a).take());
    harness.jump(60_000);
    expect(await sim.complete(queueOf(b).take({ timeoutMs: 100 }))).toBeUndefined();
    await sim.complete(Promise.resolve(job?.done()));
  });

  it.each([
    [{ priority: 1_024 }, 'priority is 1024, but must be at most 1023'],
    [{ key: '' }, 'the length of key is 0'],
    [{ dedupKey: 7 }, 'dedupKey is the number 7'],
    [{ dedupKey: 'k', dedupUntil: 'done' }, 'dedupUntil is the string done'],
    [{ dedupUntil: 'started' }, 'must be given with dedupUntil'],
    [{ backoff: { delayMs: 5, jitter: 2 } }, 'backoff.jitter is 2'],
    [{ timeLimitMs: 0 }, 'timeLimitMs is 0'],
  ])('is refused with the options %j', async (options, message) => {
    await expect(queueOf(threeProcesses().a).put('x', options as never)).rejects.toThrow(message);
  });
});

describe('a deduplication key', () => {
  it.each([
    ['finished', [false, false, true]],
    ['started', [false, true, false]],
    [{ afterMs: 5_000 }, [false, false, false]],
  ] as const)('is held until %j', async (dedupUntil, expected) => {
    const { sim, a, b } = threeProcesses();
    const put = () => sim.complete(queueOf(b).put('x', { dedupKey: 'k', dedupUntil }));
    const { id } = await put();
    const whileWaiting = await put();
    const job = await sim.complete(queueOf(a).take());
    const whileRunning = await put();
    await sim.complete(Promise.resolve(job?.done()));
    expect([whileWaiting, whileRunning, await put()].map(({ changed }) => changed)).toEqual(expected);
    expect(whileWaiting.id).toBe(id);
    await sim.runFor(6_000);
    expect((await put()).changed).toBe(typeof dedupUntil === 'object');
  });

  it.each(['retry', 'putBack'])(
    'is taken back by %s of a dead job, which stays dead while another job holds it',
    async (how) => {
      const { sim, a } = threeProcesses();
      const queue = queueOf(a);
      const put = () => sim.complete(queue.put('x', { dedupKey: 'k', attempts: 1 }));
      const id = (await put()).id ?? '';
      const revive = () => sim.complete(how === 'retry' ? queue.retry(id) : queue.dead.putBack(id));
      await sim.complete(queue.take().then((job) => job?.retry()));
      const other = await put();
      expect(await revive()).toMatchObject({ changed: false });
      await sim.complete(queue.cancel(other.id));
      expect(await revive()).toMatchObject({ changed: true });
      expect(await put()).toMatchObject({ changed: false, id });
    },
  );

  it('applies within a batch, and lets a transaction replace the job that it completes', async () => {
    const { sim, a } = threeProcesses();
    const queue = queueOf(a);
    const { ids } = await sim.complete(queue.putAll(['a', 'a'], { dedupKey: (value) => value }));
    expect(new Set(ids).size).toBe(1);
    const job = (await sim.complete(queue.take())) as Job<string>;
    await sim.complete(
      a.collections.transaction((tx) => {
        tx.on(queue).put('next', { dedupKey: 'a' });
        tx.done(job);
      }),
    );
    expect(await sim.complete(collectAll(queue.list('waiting')))).toMatchObject([{ value: 'next' }]);
  });
});

describe('the result of a job', () => {
  const keep = { keepResultMs: 5_000, attempts: 1 };

  it('reaches the producer after its progress, and is retained for keepResultMs', async () => {
    const { sim, a, b } = threeProcesses();
    const { id } = await sim.complete(queueOf(b).put('ädä', keep));
    const progress: unknown[] = [];
    const result = queueOf(b).result(id, { onProgress: (value) => progress.push(value) });
    void queueOf(a).work(async (job) => {
      for (const percent of [10, 20, 30]) void job.progress({ percent });
      await pause(a, 100);
      return { to: job.value };
    });
    expect(await sim.complete(result)).toEqual({ to: 'ädä' });
    expect(progress.at(-1)).toEqual({ percent: 30 });
    expect(await sim.complete(queueOf(a).result(id))).toEqual({ to: 'ädä' });
    await sim.runFor(6_000);
    await expect(sim.complete(queueOf(b).result(id))).rejects.toMatchObject({
      details: { reason: 'not-found' },
    });
  });

  it('is an error for a job that dies, is cancelled, returns too much or keeps no result', async () => {
    const { sim, a, b } = threeProcesses();
    const queue = queueOf(b);
    const { ids } = await sim.complete(queue.putAll(['dead', 'cancelled', 'huge'], keep));
    const { id: plain } = await sim.complete(queue.put('plain', { delayMs: 9_000 }));
    const results = [...(ids ?? []), plain].map((id) =>
      queue.result(id).catch((error) => error.details.reason),
    );
    await expect(sim.complete(queue.result(ids?.[0] ?? '', { timeoutMs: 50 }))).rejects.toMatchObject({
      code: 'TIMEOUT',
    });
    await sim.complete(queue.cancel(ids?.[1] ?? ''));
    void queueOf(a).work(({ value }) =>
      value === 'huge' ? 'x'.repeat(2 ** 20) : Promise.reject(new Error('no')),
    );
    expect(await sim.complete(Promise.all(results))).toEqual([
      'dead',
      'cancelled',
      'result-dropped',
      'not-retained',
    ]);
    expect(warningsOf(a)).toContain('the limit is 1048576');
  });

  it('is stored by a transaction, and is awaited by many calls at once', async () => {
    const { sim, a, b } = threeProcesses();
    const values = Array.from({ length: 1_200 }, (_, i) => String(i));
    const { ids } = await sim.complete(queueOf(b).putAll(values, keep));
    const results = Promise.all((ids ?? []).map((id) => queueOf(b).result(id)));
    const inTransaction = (job: Job<string>) => a.collections.transaction((tx) => tx.done(job, '0'));
    void queueOf(a).work((job) => (job.value === '0' ? inTransaction(job) : job.value), { concurrency: 200 });
    expect(await sim.complete(results)).toEqual(values);
  });
});

describe('the events of a queue', () => {
  it('start with the call, reach another process in order, and can be resumed', async () => {
    const { sim, a, b } = threeProcesses();
    const stop = new AbortController();
    const events = collectAll(queueOf(b).events({ signal: stop.signal }));
    const { ids } = await sim.complete(
      queueOf(b).putAll(['cancelled', 'good', 'bad'], { attempts: 2, backoff: 0 }),
    );
    await sim.complete(queueOf(b).cancel(ids?.[0] ?? ''));
    void queueOf(a).work(({ value }) => value === 'good' || Promise.reject(new Error('no')));
    await sim.runFor(500);
    stop.abort();
    const seen = (await sim.complete(events)) as JobEvent[];
    expect(seen).toMatchObject([
      { type: 'cancelled', id: ids?.[0] },
      { type: 'completed', id: ids?.[1], attempt: 1 },
      { type: 'failed', id: ids?.[2], reason: 'Error: no' },
      { type: 'dead', attempt: 2, reason: 'Error: no' },
    ]);
    expect(
      (
        await sim.complete(
          queueOf(a)
            .events({ after: seen[2]?.sequence ?? 0 })
            .next(),
        )
      ).value,
    ).toEqual(seen[3]);
    const restored = await sim.complete(queueOf(a).events({ after: 99 }).next());
    expect(restored.value).toEqual({ type: 'lagged', missed: seen.length });
    await sim.complete(queueOf(a).configure({ events: false }));
    const lagged: JobEventsLagged = { type: 'lagged', missed: 3 };
    expect((await sim.complete(queueOf(a).events({ after: 0 }).next())).value).toEqual(lagged);
  });
});

describe('the limits of a queue', () => {
  it('pause every worker without a request, until the queue is resumed', async () => {
    const { harness, sim, a, b } = threeProcesses();
    await sim.complete(Promise.all([queueOf(b).pause(), queueOf(b).put('x')]));
    const runs: string[] = [];
    void queueOf(a).work(({ value }) => runs.push(value), { keyConcurrency: 2 });
    await sim.runFor(5_000);
    expect([runs, harness.log]).toEqual([[], ['configure', 'enqueue', 'configure']]);
    await sim.complete(queueOf(b).resume());
    await sim.runFor(50);
    expect(runs).toEqual(['x']);
  });

  it('keep all workers together within the rate in every window, without polling', async () => {
    const { harness, sim, a, b, c } = threeProcesses();
    const starts: number[] = [];
    const rateLimit = { limit: 4, windowMs: 1_000 };
    for (const each of [a, b])
      void queueOf(each).work(() => starts.push(sim.now), { concurrency: 3, rateLimit });
    await sim.complete(queueOf(c).put('first'));
    await sim.runFor(900);
    await sim.complete(queueOf(c).putAll([...'abcdefghijk']));
    await sim.runFor(2_500);
    expect(starts).toHaveLength(12);
    expect(Math.min(...starts.slice(4).map((time, i) => time - (starts[i] ?? 0)))).toBeGreaterThanOrEqual(
      1_000,
    );
    expect(harness.log.filter((op) => op === 'takejobs').length).toBeLessThan(20);
  });

  it("run a key's jobs in order through retries, while other keys take turns", async () => {
    const { sim, a, b } = threeProcesses();
    const values = ['a1', 'a2', 'a3', 'a4', 'b1', 'b2', 'c1', 'c2'];
    await sim.complete(queueOf(a).putAll(values, { key: (value) => value.slice(0, 1), backoff: 200 }));
    const runs: string[] = [];
    const handler = async (job: Job<string>): Promise<void> => {
      runs.push(`${job.key} ${job.value}`);
      await pause(b, 10);
      if (job.value === 'c1' && job.attempt === 1) throw new Error('once');
    };
    void queueOf(b).work(handler);
    await sim.runFor(1_000);
    expect(runs.join()).toBe('a a1,b b1,c c1,a a2,b b2,a a3,a a4,c c1,c c2');
  });

  it("bound a key's running jobs across workers, and recover a crashed one ahead of the backlog", async () => {
    const { sim, a, b, c } = threeProcesses();
    await sim.complete(queueOf(c).putAll(['k1', 'k2', 'k3'], { key: 'k' }));
    await sim.complete(queueOf(c).configure({ keyConcurrency: 2 }));
    await sim.complete(queueOf(c).put('k4', { key: 'k' }));
    void queueOf(a).work(() => new Promise(() => {}), { concurrency: 9 });
    await sim.runFor(100);
    expect(await sim.complete(queueOf(c).stats())).toMatchObject({
      running: 2,
      waiting: 2,
      keyConcurrency: 2,
    });
    a.node.kill();
    await sim.complete(queueOf(c).putAll(Array.from({ length: 100 }, () => 'other')));
    const runs: string[] = [];
    void queueOf(b).work(({ value }) => pause(b, 100).then(() => runs.push(value)));
    await sim.runFor(1_500);
    expect(runs.filter((value) => value !== 'other')).toEqual(['k1', 'k2']);
  });

  it.each([
    [1, 4],
    [4, 1],
  ])('follow a change of keyConcurrency from %i to %i for jobs that already wait', async (before, after) => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).configure({ keyConcurrency: before }));
    await sim.complete(queueOf(a).putAll([...'abcdef'], { key: 'k' }));
    void queueOf(a).work(() => pause(a, 500), { concurrency: 10, keyConcurrency: after });
    await sim.runFor(200);
    expect(await sim.complete(queueOf(a).stats())).toMatchObject({ running: after, waiting: 6 - after });
  });

  it('give a key its turn when more delayed jobs of another become due than one take moves', async () => {
    const { sim, a } = threeProcesses();
    await sim.complete(queueOf(a).putAll([...'a'.repeat(2_100)], { key: 'a', delayMs: 100 }));
    await sim.complete(queueOf(a).put('b', { key: 'b', delayMs: 100 }));
    await sim.runFor(200);
    const runs: string[] = [];
    void queueOf(a).work(({ value }) => runs.push(value) && pause(a, 200));
    await sim.runFor(400);
    expect(runs).toEqual(['a', 'b']);
  });
});

describe('a busy worker', () => {
  it.each([{}, { key: 'k' }])('needs one round trip for each job with the options %j', async (options) => {
    const { sim, a } = threeProcesses();
    a.oneWayMs = 50;
    await sim.complete(queueOf(a).putAll([...'abcdef'], options));
    const starts: number[] = [];
    void queueOf(a).work(() => starts.push(sim.now));
    await sim.runFor(2_000);
    expect(Math.round(((starts[5] ?? 0) - (starts[0] ?? 0)) / 100)).toBe(5);
  });

  it.each([1, 50])('finishes %i at a time and takes the next in one log entry', async (concurrency) => {
    const { harness, sim, a } = threeProcesses();
    await sim.complete(queueOf(a).putAll([...'x'.repeat(3 * concurrency)]));
    void queueOf(a).work(() => {}, { concurrency });
    await sim.runFor(500);
    expect(harness.log).toEqual(['enqueue', 'takejobs', 'finishjobs', 'finishjobs', 'finishjobs']);
    const stats = await sim.complete(queueOf(a).stats());
    expect(stats).toMatchObject({ running: 0, totals: { completed: 3 * concurrency } });
  });
});
