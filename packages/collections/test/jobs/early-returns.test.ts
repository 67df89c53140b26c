import { SmaltiError } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import type { Job, WorkQueueOptions } from '../../src/index.ts';
import { markHandled, pause, threeProcesses, untilAborted } from '../locks/lock-harness.ts';

const LEASE_MS = 3_000;

/** Puts one job, and starts a worker whose first attempt runs `first`. Later attempts run `later`. */
async function start(
  first: (job: Job<string>, tools: Tools) => unknown,
  options: WorkQueueOptions<string> = {},
  later: typeof first = () => 'whole',
) {
  const { sim, a, b } = threeProcesses();
  const terms = { leaseMs: LEASE_MS, keepResultMs: 600_000, backoff: 0, ...options };
  const queue = a.collections.queue<string>('q', terms);
  const { id } = await sim.complete(queue.put('mails'));
  const tools = { worker: b, sleep: (ms: number) => pause(b, ms) };
  let calls = 0;
  void markHandled(
    b.collections.queue<string>('q', terms).work((job) => (calls++ === 0 ? first : later)(job, tools)),
  );
  await sim.runFor(100);
  const outcome = async () => {
    await sim.runFor(20 * LEASE_MS);
    return await sim.complete(queue.status(id));
  };
  /** Cuts the worker off until its lease has ended. No other worker takes the job meanwhile. */
  const loseLease = async () => {
    b.isCut = true;
    await sim.runFor(LEASE_MS + 500);
    b.isCut = false;
  };
  const cancel = () => sim.complete(queue.cancel(id, { running: true }));
  return { outcome, loseLease, cancel };
}

interface Tools {
  readonly worker: ReturnType<typeof threeProcesses>['b'];
  sleep(ms: number): Promise<void>;
}

const stopsEarly: Record<string, (job: Job<string>, tools: Tools) => Promise<unknown>> = {
  'at its signal': (job) => untilAborted(job),
  'in a step, at its signal': (job) => job.step('send', () => untilAborted(job)),
  'in a step, at the signal that it has read before': (job) => {
    const { signal } = job;
    return job.step('send', () => untilAborted({ signal }));
  },
  'after it has caught the error of a step': async (job, { sleep }) => {
    await sleep(LEASE_MS + 200);
    await job.step('send', () => 'whole').catch(() => {});
  },
};
const sendInStep = (job: Job<string>) => job.step('send', () => 'whole');

describe('a handler that returns early', () => {
  for (const [when, handler] of Object.entries(stopsEarly)) {
    it(`${when} runs again after a lost lease`, async () => {
      const { outcome, loseLease } = await start(handler, {}, sendInStep);
      await loseLease();
      expect(await outcome()).toMatchObject({ state: 'completed', result: 'whole', lostLeases: 1 });
    });

    it(`${when} runs again after its time limit`, async () => {
      const { outcome } = await start(handler, { timeLimitMs: 1_000 }, sendInStep);
      expect(await outcome()).toMatchObject({ state: 'completed', result: 'whole', attempts: 2 });
    });

    it(`${when} leaves a cancelled job cancelled`, async () => {
      const { outcome, cancel } = await start(handler);
      await cancel();
      expect(await outcome()).toMatchObject({ state: 'cancelled' });
    });
  }

  it('because of job.lost runs again', async () => {
    const { outcome, loseLease } = await start(async (job, { sleep }) => {
      while (!job.lost) await sleep(100);
    });
    await loseLease();
    expect(await outcome()).toMatchObject({ result: 'whole', lostLeases: 1 });
  });

  it('in every attempt dies of its lost leases', async () => {
    const blocked = async (job: Job<string>, { worker }: Tools) => {
      worker.fails = 'OFFLINE';
      await untilAborted(job);
      worker.fails = null;
    };
    const { outcome } = await start(blocked, { maxLostLeases: 3 }, blocked);
    expect(await outcome()).toMatchObject({ state: 'dead', lostLeases: 3 });
  });

  it.each(['retry', 'giveBack'] as const)('does not complete a job whose %s has failed', async (method) => {
    const { outcome } = await start(async (job, { worker }) => {
      worker.intercept = () => {
        worker.intercept = null;
        return Promise.reject(new SmaltiError('TIMEOUT', 'no answer'));
      };
      await job[method](0).catch(() => {});
    });
    expect(await outcome()).toMatchObject({ result: 'whole', attempts: method === 'retry' ? 2 : 1 });
  });

  it('fails with the error of a step that it has not awaited', async () => {
    const { outcome } = await start(
      (job, { sleep }) =>
        void job.step('send', () => sleep(50).then(() => Promise.reject(new Error('down')))),
      { attempts: 1 },
    );
    expect(await outcome()).toMatchObject({ state: 'dead', reason: 'Error: down' });
  });

  it('ends as the transaction with tx.done that it has not awaited', async () => {
    const forget = (value: unknown) =>
      start(
        (job, { worker: { collections } }) =>
          void markHandled(
            collections.transaction((tx) => {
              tx.on(collections.cell('sent')).set(value);
              tx.done(job, 'written');
            }),
          ),
        { attempts: 1 },
      );
    expect(await (await forget(1)).outcome()).toMatchObject({ state: 'completed', result: 'written' });
    expect(await (await forget(1n)).outcome()).toMatchObject({ state: 'dead' });
  });

  it('with a generator fails, and a generator function is refused', async () => {
    async function* send() {
      yield 1;
    }
    const { outcome } = await start(() => send(), { attempts: 1 });
    expect(await outcome()).toMatchObject({ state: 'dead', reason: expect.stringMatching(/generator/) });
    const { sim, a } = threeProcesses();
    for (const call of [a.collections.queue('q').work(send), a.collections.schedule('s', '* * * * *', send)])
      await expect(sim.complete(markHandled(call))).rejects.toThrow(/generator function/);
  });
});

describe('a job still completes', () => {
  const once = { state: 'completed', result: 'first', attempts: 1 };

  it('after a lost lease, if the handler has not read the signal', async () => {
    const { outcome, loseLease } = await start(async (job, { sleep }) => {
      await job.step('prepare', () => 1);
      return await job.step('send', () => sleep(LEASE_MS + 200).then(() => 'first'));
    });
    await loseLease();
    expect(await outcome()).toMatchObject(once);
  });

  it.each<[string, (job: Job<string>, tools: Tools) => Promise<unknown>]>([
    ['job.done', (job) => job.done({ result: 'first' })],
    ['tx.done', (job, { worker }) => worker.collections.transaction((tx) => tx.done(job, 'first'))],
  ])('by %s after its signal has aborted', async (_, complete) => {
    for (const interrupt of ['loseLease', 'cancel'] as const) {
      const run = await start((job, tools) => untilAborted(job).then(() => complete(job, tools)));
      await run[interrupt]();
      expect(await run.outcome()).toMatchObject(once);
    }
  });

  it('and keeps a step that outlasts the time limit, if only another step has read the signal', async () => {
    let charges = 0;
    const handler = async (job: Job<string>, { sleep }: Tools) => {
      await job.step('fetch', () => job.signal.aborted);
      await job.step('charge', () => sleep(1_500).then(() => ++charges));
    };
    const { outcome } = await start(handler, { timeLimitMs: 1_000 }, handler);
    expect([(await outcome())?.state, charges]).toEqual(['completed', 1]);
  });

  it('if the handler has caught the error of a transaction with tx.done', async () => {
    const { outcome } = await start((job, { worker }) =>
      worker.collections
        .transaction((tx) => {
          tx.done(job);
          throw new Error('no stock');
        })
        .catch(() => 'first'),
    );
    expect(await outcome()).toMatchObject(once);
  });

  it('if the signal never aborts', async () => {
    const { outcome } = await start((job) => (job.signal.aborted || job.lost ? 'part' : 'first'));
    expect(await outcome()).toMatchObject(once);
  });

  it('without waiting for the loser of a race', async () => {
    const { outcome } = await start((job) =>
      Promise.race([job.step('slow', () => new Promise(() => {})), job.step('quick', () => 'first')]),
    );
    expect(await outcome()).toMatchObject(once);
  });
});
