import { SmaltiError } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import type { Job } from '../../src/index.ts';
import { drain } from '../../src/jobs/queue/control.ts';
import {
  markHandled,
  type Process,
  pause,
  threeProcesses,
  untilAborted,
  warningsOf,
} from '../locks/lock-harness.ts';

const queueOf = ({ collections }: Process, options = {}) =>
  collections.queue<string, string>('mails', options);

/** Three processes, with a timer that keeps the simulation from skipping ahead while it waits for a read. */
function group() {
  const all = threeProcesses();
  const beat = (): unknown => all.c.node.clock.setTimer(50, beat);
  beat();
  return { ...all, queue: queueOf(all.a) };
}

/** Starts a worker whose handler takes `ms`, and returns the starts with their times. */
function timedWorker(process: Process, ms: number, options = {}) {
  const starts: (readonly [value: string, at: number])[] = [];
  const handle = (job: Job<string>) => {
    starts.push([job.value, process.node.clock.now()]);
    return pause(process, ms);
  };
  void markHandled(queueOf(process).work(handle, options));
  return starts;
}

describe('runAt', () => {
  it('is a date of the calendar, in each form, and a past date is now', async () => {
    const { sim, harness, queue } = group();
    harness.jump(1.8e12);
    harness.setCalendarOffset(7_200_000);
    const date = new Date(harness.time - 7_200_000 + 60_000);
    for (const runAt of [date, date.getTime(), String(date.getTime()), date.toISOString()]) {
      const { id } = await sim.complete(queue.put('later', { runAt }));
      expect((await sim.complete(queue.status(id)))?.dueAt).toEqual(date);
    }
    await sim.complete(queue.put('now', { runAt: new Date(0) }));
    expect(await sim.complete(queue.stats())).toMatchObject({ waiting: 1, delayed: 4 });
  });

  it.each([
    [{ runAt: 1_800_000_000 }, 'milliseconds since 1970'],
    [{ runAt: '2027-01-31 09:00' }, 'with a time zone'],
    [{ runAt: new Date('never') }, 'a valid Date'],
    [{ runAt: '2030-04-31T09:00:00Z' }, 'an existing date'],
    [{ runAt: '2030-13-01T09:00:00Z' }, 'an existing date'],
    [{ runAt: 1.8e15 }, 'milliseconds since 1970'],
    [{ runAt: true }, 'a valid Date'],
    [{ runAt: new Date(), delayMs: 5 }, 'delayMs is 5, but must be omitted if runAt'],
    [{ debounceMs: 5 }, 'given with debounceMs'],
    [{ debounceMs: 5, dedupKey: 'k', dedupUntil: 'finished' }, 'omitted if debounceMs'],
  ])('refuses %j', async (options, text) => {
    await expect(group().queue.put('job', options as never)).rejects.toThrow(text);
  });
});

describe('a dedupKey', () => {
  it('debounces: the last value runs once, after the last put, and a put during the run follows it', async () => {
    const { sim, b, queue } = group();
    const starts = timedWorker(b, 5_000, { concurrency: 5 });
    const put = (value: string) => sim.complete(queue.put(value, { dedupKey: 'index', debounceMs: 1_000 }));
    const first = await put('1');
    await sim.runFor(900);
    expect(await put('2')).toMatchObject({ changed: true, id: first.id });
    await sim.runFor(1_500);
    expect((await put('3')).id).not.toBe(first.id);
    await sim.runFor(10_000);
    expect(starts.map(([value, at]) => [value, Math.floor(at / 100)])).toEqual([
      ['2', 19],
      ['3', 69],
    ]);
  });

  it('finds and cancels the waiting job, and with running also the started one', async () => {
    const { sim, b, queue } = group();
    const options = { dedupKey: 'index', dedupUntil: 'started' } as const;
    const byKey = { dedupKey: 'index' };
    expect(await sim.complete(queue.get(byKey))).toBeUndefined();
    await sim.complete(queue.put('started', options));
    const job = (await sim.complete(queueOf(b).take())) as Job<string>;
    await sim.complete(queue.put('next', options));
    expect(await sim.complete(queue.get(byKey))).toMatchObject({ value: 'next', state: 'waiting' });
    expect((await sim.complete(queue.cancel(byKey))).changed).toBe(true);
    expect(await sim.complete(queue.status(byKey))).toMatchObject({ id: job.id, state: 'running' });
    expect((await sim.complete(queue.cancel(byKey))).changed).toBe(false);
    expect((await sim.complete(queue.cancel(byKey, { running: true }))).changed).toBe(true);
    await sim.runFor(50);
    expect(job.signal.aborted).toBe(true);
    expect(await sim.complete(queue.status(job.id))).toMatchObject({ state: 'running', cancelling: true });
  });

  it('is free once its running job is cancelled, and its next job waits for the old handler', async () => {
    const { sim, a, b, queue } = group();
    const starts = timedWorker(b, 5_000, { concurrency: 5 });
    const byKey = { dedupKey: 'export' };
    await sim.complete(queue.put('old', byKey));
    for (const value of ['replaced', 'new']) {
      await sim.runFor(1_000);
      await sim.complete(
        a.collections.transaction((tx) => {
          tx.on(queue).cancel(byKey, { running: true });
          tx.on(queue).put(value, byKey);
        }),
      );
    }
    expect((await sim.complete(queue.put('duplicate', byKey))).changed).toBe(false);
    await sim.runFor(20_000);
    expect(starts.map(([value, at]) => [value, Math.floor(at / 1_000)])).toEqual([
      ['old', 0],
      ['new', 5],
    ]);
  });

  it('ends the wait for a result when a debounced put drops keepResultMs', async () => {
    const { sim, b, queue } = group();
    const options = { dedupKey: 'index', debounceMs: 60_000 };
    const { id } = await sim.complete(queue.put('first', { ...options, keepResultMs: 1_000 }));
    const result = markHandled(queueOf(b).result(id, { timeoutMs: 1_000 }));
    await sim.runFor(100);
    await sim.complete(queue.put('second', options));
    await expect(sim.complete(result)).rejects.toMatchObject({ details: { reason: 'not-retained' } });
  });
});

describe('cancelling a running job', () => {
  it.each([
    ['throws', 'cancelled'],
    ['returns', 'cancelled'],
    ['calls done', 'completed'],
  ])(
    'aborts its signal at once; if the handler %s, it ends as %s and does not run again',
    async (end, state) => {
      const { sim, b, queue } = group();
      const reasons: unknown[] = [];
      const handle = async (job: Job<string>) => {
        await untilAborted(job);
        reasons.push(job.signal.reason);
        if (end === 'throws') throw job.signal.reason;
        if (end === 'calls done') await job.done();
      };
      void markHandled(queueOf(b).work(handle, { concurrency: 2 }));
      const { ids } = await sim.complete(queue.putAll(['a', 'b'], { keepResultMs: 600_000 }));
      const [id = '', other = ''] = ids ?? [];
      await sim.runFor(100);
      expect((await sim.complete(queue.cancel(id, { running: true }))).changed).toBe(true);
      await sim.runFor(50);
      expect(await sim.complete(queue.status(id))).toMatchObject({ state, attempts: 1 });
      await sim.runFor(60_000);
      expect(reasons).toMatchObject([{ code: 'ABORTED', details: { reason: 'cancelled' } }]);
      expect((await sim.complete(queue.status(other)))?.state).toBe('running');
      expect(warningsOf(b)).toBe('');
    },
  );

  it('shows at the first look at the signal, also in a job that follows a pause of the worker', async () => {
    const { sim, b, queue } = group();
    const looks: boolean[] = [];
    void markHandled(queueOf(b).work((job) => pause(b, 1_000).then(() => looks.push(job.signal.aborted))));
    for (const isCancelled of [true, false, true]) {
      const { id } = await sim.complete(queue.put('job'));
      await sim.runFor(100);
      if (isCancelled) await sim.complete(queue.cancel(id, { running: true }));
      await sim.runFor(2_000);
    }
    expect(looks).toEqual([true, false, true]);
  });

  it('does not let the job of a crashed worker run again', async () => {
    const { sim, b, c, queue } = group();
    const { id } = await sim.complete(queue.put('job', { leaseMs: 1_000, keepResultMs: 60_000 }));
    await sim.complete(queueOf(b).take());
    await sim.complete(queue.cancel(id, { running: true }));
    const starts = timedWorker(c, 0);
    await expect(sim.complete(queue.result(id))).rejects.toMatchObject({ details: { reason: 'cancelled' } });
    expect(starts).toEqual([]);
  });
});

it('a handler sees when its job was put, its limit and the earlier errors, and can postpone it', async () => {
  const { sim, harness, b, queue } = group();
  const seen: Job<string>[] = [];
  const putAt = harness.time;
  const handle = (job: Job<string>) => {
    if (seen.push(job) === 2) return job.giveBack(10_000);
    throw new RangeError(`überfull ${seen.length}`);
  };
  void markHandled(queueOf(b).work(handle, { retryMs: 0 }));
  const { id } = await sim.complete(queue.put('job', { attempts: 3 }));
  await sim.runFor(9_000);
  expect(seen).toHaveLength(2);
  await sim.runFor(2_000);
  const errors = [
    { attempt: 1, reason: 'RangeError: überfull 1', failedAt: expect.any(Date) },
    { attempt: 2, reason: 'RangeError: überfull 3', failedAt: expect.any(Date) },
  ];
  expect(seen.map(({ attempt, maxAttempts }) => `${attempt}/${maxAttempts}`)).toEqual([
    '1/3',
    '2/3',
    '2/3',
    '3/3',
  ]);
  expect([seen[0]?.errors, seen[3]?.errors]).toEqual([[], errors]);
  expect(Number(seen[3]?.createdAt) - putAt).toBeLessThan(10);
  expect(await sim.complete(queue.status(id))).toMatchObject({ state: 'dead', errors });
});

describe('the limits of a queue', () => {
  it('pause it for the longest of the given times, without polling', async () => {
    const { sim, harness, b, queue } = group();
    await sim.complete(queue.pause({ forMs: 20_000 }));
    expect((await sim.complete(queue.pause({ forMs: 1_000 }))).changed).toBe(false);
    expect(await sim.complete(queue.stats())).toMatchObject({ paused: true, pausedUntil: expect.any(Date) });
    const starts = timedWorker(b, 0);
    await sim.complete(queue.put('job'));
    await sim.runFor(21_000);
    expect(starts.map(([, at]) => Math.floor(at / 100))).toEqual([200]);
    expect(harness.log.filter((op) => op === 'takejobs')).toHaveLength(1);
    expect(await sim.complete(queue.stats())).toMatchObject({ paused: false });
    await expect(queue.pause({ forMs: undefined as never })).rejects.toThrow('forMs');
  });

  it('bound the running jobs of all workers, and give a free slot to the highest priority', async () => {
    const { sim, b, c, queue } = group();
    await sim.complete(queue.putAll(['1', '2', '3', '4']));
    const workers = [b, c].map((each) => timedWorker(each, 1_000, { concurrency: 5, queueConcurrency: 2 }));
    await sim.runFor(500);
    await sim.complete(queue.put('urgent', { priority: 1 }));
    await sim.runFor(3_000);
    const starts = workers.flat().map(([value, at]) => `${Math.floor(at / 1_000)} ${value}`);
    expect(starts.sort()).toEqual(['0 1', '0 2', '1 3', '1 urgent', '2 4']);
    expect((await sim.complete(queue.stats())).queueConcurrency).toBe(2);
    await sim.complete(queue.configure({ queueConcurrency: false }));
    expect(await sim.complete(queue.stats())).not.toHaveProperty('queueConcurrency');
  });

  it('leave a slot for a job that must run on its own, although a backlog wants them all', async () => {
    const { sim, b, c, queue } = group();
    await sim.complete(queue.put('suspect'));
    for (let lost = 0; lost < 2; lost++) await sim.complete(queueOf(c, { leaseMs: 100 }).take());
    await sim.runFor(200);
    await sim.complete(queue.putAll(Array(20).fill('backlog'), { key: 'busy' }));
    const starts = timedWorker(b, 100, { queueConcurrency: 1 });
    await sim.runFor(500);
    expect(starts.slice(0, 3).map(([value]) => value)).toEqual(['backlog', 'suspect', 'backlog']);
  });

  it('keep each key within its rate and in order, while other keys run', async () => {
    const { sim, harness, b, queue } = group();
    await sim.complete(
      queue.putAll(['a1', 'a2', 'a3', 'a4', 'a5', 'b1'], { key: (value) => value.slice(0, 1) }),
    );
    const starts = timedWorker(b, 0, { keyRateLimit: { limit: 2, windowMs: 10_000 } });
    await sim.runFor(30_000);
    const seconds = starts.map(([value, at]) => `${value} ${Math.floor(at / 1_000)}`);
    expect(seconds).toEqual(['a1 0', 'b1 0', 'a2 0', 'a3 10', 'a4 10', 'a5 20']);
    expect(harness.log.length).toBeLessThan(20);
  });

  it('report that a retry cannot start a job before the rate of its key allows it', async () => {
    const { sim, b, queue } = group();
    const { ids } = await sim.complete(queue.putAll(['a', 'b'], { key: 'one' }));
    const starts = timedWorker(b, 0, { keyRateLimit: { limit: 1, windowMs: 60_000 } });
    await sim.runFor(1_000);
    expect((await sim.complete(queue.retry(ids?.[1] ?? ''))).changed).toBe(false);
    await sim.complete(queue.configure({ keyRateLimit: false }));
    expect((await sim.complete(queue.retry(ids?.[1] ?? ''))).changed).toBe(true);
    await sim.runFor(100);
    expect(starts).toHaveLength(2);
  });

  it('retain only the newest dead jobs, for a time', async () => {
    const { sim, b, queue } = group();
    const keepDead = { maxJobs: 2, maxAgeMs: 5_000 };
    void markHandled(queueOf(b).work(() => Promise.reject(new Error('no')), { keepDead }));
    const { ids } = await sim.complete(queue.putAll(['1', '2', '3'], { attempts: 1 }));
    await sim.runFor(1_000);
    expect(await sim.complete(queue.stats())).toMatchObject({ dead: 2, keepDead });
    expect(await sim.complete(queue.get(ids?.[0] ?? ''))).toBeUndefined();
    await sim.runFor(4_500);
    expect(await sim.complete(queue.dead.size())).toBe(0);
    await expect(queue.configure({ keepDead: 100 as never })).rejects.toThrow('{ maxJobs }');
  });
});

describe('emptying a queue', () => {
  it('drains any number of waiting and delayed jobs, and frees their keys', async () => {
    const { sim, b, queue } = group();
    const values = Array.from({ length: 1_200 }, (_, at) => String(at));
    await sim.complete(queue.putAll(values, { key: 'one', dedupKey: String }));
    await sim.complete(queue.put('delayed', { delayMs: 60_000 }));
    const job = await sim.complete(queueOf(b).take());
    expect(await sim.complete(queue.drain())).toMatchObject({ changed: true, removed: 1_200 });
    await sim.complete(job?.done() as Promise<void>);
    await sim.complete(queue.put('again', { key: 'one', dedupKey: '7' }));
    expect((await sim.complete(queueOf(b).take()))?.value).toBe('again');
  });

  it('has an unknown outcome if it fails between two of its commands', async () => {
    const page = {
      kind: 'results',
      results: [
        { kind: 'integer', value: 500 },
        { kind: 'value', value: 'next' },
      ],
    };
    const offline = new SmaltiError('OFFLINE', 'no leader', { outcome: 'not-applied', retryable: true });
    const at = {
      execute: vi.fn().mockResolvedValueOnce({ result: page }).mockRejectedValue(offline),
    } as never;
    await expect(drain(at, {})).rejects.toMatchObject({
      code: 'UNKNOWN_OUTCOME',
      outcome: 'unknown',
      retryable: false,
    });
    await expect(drain(at, {})).rejects.toBe(offline);
  });

  it('destroys it, which ends leases and waits for results, while a reader of events goes on', async () => {
    const { sim, b, queue } = group();
    const events: string[] = [];
    const read = async () => {
      for await (const { type } of queueOf(b).events()) events.push(type);
    };
    void markHandled(read());
    const { ids } = await sim.complete(
      queue.putAll(['cancelled', 'running', 'awaited'], { keepResultMs: 1_000 }),
    );
    await sim.complete(queue.cancel(ids?.[0] ?? ''));
    const job = (await sim.complete(queueOf(b).take())) as Job<string>;
    const result = markHandled(queue.result(ids?.[2] ?? ''));
    await sim.runFor(100);
    expect((await sim.complete(queue.destroy())).changed).toBe(true);
    await expect(sim.complete(result)).rejects.toMatchObject({ details: { reason: 'not-found' } });
    await expect(sim.complete(job.done())).rejects.toMatchObject({ details: { reason: 'lost' } });
    await sim.complete(queue.put('new').then(({ id }) => queue.cancel(id)));
    await sim.runFor(100);
    expect(events).toEqual(['cancelled', 'lagged', 'cancelled']);
  });

  it('does not silence a reader that is busy meanwhile, or has not begun to read', async () => {
    const { sim, b, queue } = group();
    const events = queueOf(b).events();
    await sim.complete(events.ready);
    const next = async () => (await sim.complete(events.next(), 1_000)).value.type;
    for (let round = 0; round < 2; round++) {
      await sim.complete(queue.destroy());
      await sim.runFor(100);
      expect(await next()).toBe('lagged');
    }
    await sim.complete(queue.put('job').then(({ id }) => queue.cancel(id)));
    expect(await next()).toBe('cancelled');
  });

  it('does not silence a reader that has had no event yet, unlike events: false', async () => {
    const { sim, b, queue } = group();
    const events: string[] = [];
    const read = async () => {
      for await (const { type } of queueOf(b).events()) events.push(type);
    };
    void markHandled(read());
    const disable = () => queue.configure({ events: false });
    for (const change of [disable, () => queue.destroy(), disable]) {
      await sim.runFor(100);
      await sim.complete(change());
      await sim.runFor(100);
      await sim.complete(queue.put('job').then(({ id }) => queue.cancel(id)));
    }
    expect(events).toEqual(['lagged', 'cancelled']);
  });
});

it('a transaction returns the ids of its jobs, and of the job that a put duplicates', async () => {
  const { sim, a, queue } = group();
  const { id } = await sim.complete(queue.put('first', { dedupKey: 'k' }));
  const { jobIds = [] } = await sim.complete(
    a.collections.transaction((tx) => {
      tx.on(queue).putAll(['a', 'b']);
      tx.on(a.collections.map('other')).set('k', 1);
      tx.on(queue).put('duplicate', { dedupKey: 'k' });
      tx.on(queue).put('c', { dedupKey: 'c', debounceMs: 5 });
    }),
  );
  const jobs = await sim.complete(Promise.all(jobIds.map((each) => queue.get(each))));
  expect([jobs.map((job) => job?.value), jobIds[2]]).toEqual([['a', 'b', 'first', 'c'], id]);
});

it.each([
  [
    'retryMs is negative',
    {},
    { retryMs: () => -1 },
    () => Promise.reject(new Error('no')),
    'throw UnrecoverableError',
  ],
  ['only it has keepResultMs', { keepResultMs: 1_000 }, {}, () => 'result', 'set it for the producer'],
  [
    'its handler throws after the acknowledgement',
    {},
    {},
    (job: Job<string>) => job.done().then(() => Promise.reject(new Error('no'))),
    /^queue mails: a handler threw after it had ended its job, which changes nothing$/,
  ],
])('a worker names the cause if %s', async (_, ofQueue, options, handle, warning) => {
  const { sim, b, queue } = group();
  await sim.complete(queue.put('job'));
  void markHandled(queueOf(b, ofQueue).work(handle, options));
  await sim.runFor(1_000);
  expect(warningsOf(b)).toMatch(warning);
});

it('an error without a message is recorded with the first error in it', async () => {
  const { sim, queue } = group();
  const { id } = await sim.complete(queue.put('job'));
  const error = new AggregateError([new Error('connect ECONNREFUSED')]);
  await sim.complete(queue.take().then((job) => job?.retry(0, { error })));
  expect((await sim.complete(queue.status(id)))?.errors?.[0]?.reason).toBe(
    'AggregateError: connect ECONNREFUSED',
  );
});
