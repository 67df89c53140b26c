import { seeds } from '@smalti/config/thorough';
import { SmaltiError } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { type Job, UnrecoverableError } from '../../src/index.ts';
import { markHandled, type Process, pause, threeProcesses } from '../locks/lock-harness.ts';

const down = () => Promise.reject(new Error('down'));

type Handler = (job: Job<string>, effect: <T>(value: T) => T, worker: Process) => unknown;

/** Works on one job for a minute. Returns the values of the effects, and the job's status. */
async function work(handler: Handler, options = {}, timerSeed?: number) {
  const { sim, harness, a, b } = threeProcesses(timerSeed);
  const queue = a.collections.queue<string>('q', { keepResultMs: 1e9, attempts: 3, leaseMs: 9_000 });
  const { id } = await sim.complete(queue.put('job', options));
  const effects: unknown[] = [];
  const effect = <T>(value: T): T => {
    effects.push(value);
    return value;
  };
  void markHandled(b.collections.queue<string>('q').work((job) => handler(job, effect, b)));
  await sim.runFor(60_000);
  return { sim, harness, b, queue, id, effects, status: await sim.complete(queue.status(id)) };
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

it('unawaited steps cause no unhandled rejection if the job completes before their records', async () => {
  const { effects, status } = await work(async (job, effect) => {
    const [first] = ['a', 'b', 'c', 'd'].map((name) => job.step(name, () => effect(name)));
    await first;
  });
  expect([effects, status?.state]).toEqual([['a', 'b', 'c', 'd'], 'completed']);
});

describe('the end of an attempt', () => {
  type End = (job: Job<string>, worker: Process, stop: AbortController) => unknown;
  const ENDS: Record<string, End> = {
    'a step that throws': (job) => job.step('failing', down),
    'a plain throw': down,
    'an UnrecoverableError': () => Promise.reject(new UnrecoverableError('down')),
    'a refusal': () => Promise.reject(new SmaltiError('OFFLINE', 'down')),
    retry: (job) => job.retry(),
    giveBack: (job) => job.giveBack(),
    'the time limit': () => {},
    'a cancellation': (job, { collections }) => collections.queue('q').cancel(job.id, { running: true }),
    'a stop of the worker': (_, __, stop) => {
      stop.abort();
      stop.signal.throwIfAborted();
    },
  };
  const MOMENTS = [
    { moment: 'before its first step', atMs: 50, started: [] },
    { moment: 'in a step', atMs: 150, started: ['reserve'] },
    { moment: 'between steps', atMs: 250, started: ['reserve'] },
  ];

  it.each(Object.entries(ENDS).flatMap(([how, end]) => MOMENTS.map((each) => ({ how, end, ...each }))))(
    'by $how starts no step of a branch that is $moment, and repeats none',
    async ({ how, end, atMs, started }) => {
      const { sim, b } = threeProcesses();
      const [queue, stop] = [b.collections.queue<string>('q'), new AbortController()];
      const attempts: string[][] = [];
      const handler = (job: Job<string>) => {
        const effects: string[] = [];
        const isFirst = attempts.push(effects) === 1;
        const step = (name: string, ms: number) =>
          job.step(name, () => {
            effects.push(name);
            return pause(b, isFirst ? ms : 0);
          });
        const pay = async () => {
          for (const name of ['reserve', 'charge'])
            await pause(b, isFirst ? 100 : 0).then(() => step(name, 100));
        };
        return Promise.all([
          step('long', 350),
          pay(),
          isFirst && pause(b, atMs).then(() => end(job, b, stop)),
        ]);
      };
      const { id } = await sim.complete(
        queue.put('job', how === 'the time limit' ? { timeLimitMs: atMs } : {}),
      );
      void markHandled(queue.work(handler, { signal: stop.signal }).then(() => queue.work(handler)));
      await sim.runFor(3_000);
      await sim.complete(queue.retry(id));
      await sim.runFor(1_000);
      expect(attempts[0]).toEqual(['long', ...started]);
      expect(attempts.flat()).toEqual(how === 'a cancellation' ? attempts[0] : ['long', 'reserve', 'charge']);
    },
  );

  describe.each(['Node.js', 'a browser'])('in %s', (host) => {
    beforeEach(() => {
      if (host === 'Node.js') return;
      const spy = vi.spyOn(process, 'getBuiltinModule').mockReturnValue(undefined);
      return () => spy.mockRestore();
    });

    it.each(['throw', 'retry'])('by %s lets a running step call its nested steps', async (how) => {
      const { effects } = await work(async (job, effect, worker) => {
        const pay = job.step('pay', async () => {
          await pause(worker, effect(500));
          await job.step('receipt', () => effect('receipt'));
        });
        await Promise.all([pay, job.step('notify', down)]).catch(how === 'throw' ? down : () => job.retry());
      });
      expect(effects).toEqual([500, 'receipt']);
    });

    it('by a step that has awaited something is prompt, and that step runs again', async () => {
      let runs = 0;
      const { effects } = await work((job, effect, worker) =>
        job.step('poll', async () => {
          effect(worker.node.clock.now());
          await pause(worker, 10);
          if (++runs === 1) await job.giveBack();
        }),
      );
      expect(Number(effects[1]) - Number(effects[0])).toBeLessThan(100);
    });
  });

  it('by two parallel steps waits only for the third, and records neither them nor an enclosing step', async () => {
    const starts: number[] = [];
    const { effects } = await work((job, effect, worker) => {
      const isFirst = starts.push(worker.node.clock.now()) === 1;
      const back = (ms: number) =>
        pause(worker, effect(ms)).then(() => (isFirst ? job.giveBack() : undefined));
      return Promise.all([
        job.step('not awaiting', () =>
          pause(worker, effect(10)).then(() => void (isFirst && job.giveBack())),
        ),
        job.step('outer', () => job.step('inner', () => back(20))),
        job.step('slow', () => pause(worker, effect(500))),
      ]);
    });
    expect(effects).toEqual([10, 20, 500, 10, 20]);
    expect(Number(starts[1]) - Number(starts[0])).toBeLessThan(600);
  });

  it.each([
    [500, 'first'],
    [60_000, 'second'],
  ])('of a job from take keeps its lease beside a step of %i ms', async (ms, result) => {
    const { sim, b } = threeProcesses();
    const queue = b.collections.queue<string>('q', { leaseMs: 9_000 });
    await sim.complete(queue.put('job'));
    const job = (await sim.complete(queue.take())) as Job<string>;
    void markHandled(job.step('s', () => pause(b, ms).then(() => 'first')));
    await sim.complete(job.giveBack());
    expect(job.lost).toBe(false);
    const again = (await sim.complete(queue.take())) as Job<string>;
    expect(await sim.complete(again.step('s', () => 'second'))).toBe(result);
  });
});

describe('a race keeps its winner', () => {
  type Ask = (name: string, ms: number) => Promise<string>;
  const wrapped = async (result: Promise<string>, depth: number): Promise<string> =>
    depth === 0 ? result : await wrapped(result, depth - 1);

  it.each<[string, (ask: Ask, job: Job<string>, worker: Process) => Promise<unknown>]>([
    ['among three', (ask) => Promise.race([ask('slow', 300), ask('fast', 100), ask('middle', 200)])],
    [
      'with Promise.any',
      (ask, job) => Promise.any([job.step('x', down), ask('slow', 300), ask('fast', 100)]),
    ],
    [
      'if that takes two steps',
      (ask) => Promise.race([ask('slow', 300), ask('a', 9).then(() => ask('fast', 9))]),
    ],
    ['behind ten awaits', (ask) => Promise.race([ask('slow', 101), wrapped(ask('fast', 100), 10)])],
    [
      'if an unrecorded loser returns at once',
      (ask, job) => Promise.race([ask('slow', job.attempt === 1 ? 1e6 : 0), ask('fast', 100)]),
    ],
    [
      'if an unrecorded loser throws at once',
      (ask, job, worker) =>
        Promise.race([
          job.step('slow', () => (job.attempt === 1 ? pause(worker, 300).then(down) : down())),
          ask('fast', 100),
        ]),
    ],
    [
      'if the retry skips a recorded step',
      async (ask, job) => {
        if (job.attempt === 1) await ask('skipped', 1);
        return Promise.race([ask('slow', 300), ask('fast', 100)]);
      },
    ],
    [
      'if the reply to its record is lost',
      (ask, _, worker) => {
        worker.intercept = ({ op }, send) => {
          if (op !== 'savestep') return send();
          worker.intercept = null;
          return send().then(() => Promise.reject(new SmaltiError('UNKNOWN_OUTCOME', 'lost')));
        };
        return Promise.race([ask('slow', 120), ask('fast', 100)]);
      },
    ],
  ])('%s, through failures, giveBack and a requeue', async (_, race) => {
    let runs = 0;
    const { sim, queue, id, effects } = await work(async (job, effect, worker) => {
      const ask: Ask = (name, ms) => job.step(name, () => pause(worker, ms).then(() => name));
      effect(await race(ask, job, worker));
      if (++runs < 5) await (runs === 2 ? job.giveBack() : down());
    });
    await sim.complete(queue.retry(id));
    await sim.runFor(1_000);
    expect(effects).toEqual(Array(5).fill('fast'));
  });

  it.each(seeds([1, 2, 3, 4, 5, 6], 200))(
    'and its whole order if records overtake timers, with seed %i',
    async (seed) => {
      const random = new SimRandom(seed);
      const handler: Handler = async (job, effect, worker) => {
        worker.oneWayMs = random.pick([0.1, 1]);
        const order: string[] = [];
        const runBranch = async (branch: string) => {
          for (const name of [`${branch}1`, `${branch}2`])
            order.push(await job.step(name, () => pause(worker, random.below(4)).then(() => name)));
        };
        await Promise.all([...'abcd'].map(runBranch));
        effect(order);
        await down();
      };
      const { effects } = await work(handler, {}, seed);
      expect(effects).toEqual(Array(3).fill(effects[0]));
    },
  );
});

describe('a refusal for the machine version', () => {
  const refuse = (text = 'x needs version 7 of the state machine') =>
    Promise.reject(new SmaltiError('REJECTED', text));

  it.each<[string, Handler, string]>([
    ['is free inside a step', (job) => job.step('s', () => refuse()), 'delayed'],
    ['counts outside of steps', () => refuse(), 'dead'],
    [
      'is not mistaken for a similar text',
      (job) => job.step('s', () => refuse('it needs version 2')),
      'dead',
    ],
  ])('%s', async (_, handler, state) => {
    expect((await work(handler, { attempts: 1 })).status?.state).toBe(state);
  });

  it('of a record does not repeat the effect', async () => {
    const { effects, status } = await work((job, effect, worker) => {
      worker.intercept = () => {
        worker.intercept = null;
        return refuse();
      };
      return job.step('s', () => effect('paid'));
    });
    expect([effects, status?.state]).toEqual([['paid'], 'completed']);
  });
});
