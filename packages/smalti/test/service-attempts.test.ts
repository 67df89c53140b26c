import { silentLogger as logger } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import {
  defineService,
  mapOf,
  type ServiceActionContext,
  type ServiceContext,
  type TaskFailure,
  UnrecoverableError,
} from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

type Plan = Parameters<ServiceContext['schedule']>;
type Run = (
  input: string,
  context: ServiceActionContext<Record<'plan' | 'note', unknown>, object>,
) => unknown;
type Options = Partial<{ maxAttempts: number; timeoutMs: number; onFailure: 'failed' }>;
type Hook = (failure: TaskFailure, context: ServiceContext) => void;

function shop(run: Run, options: Options = {}, hook: Hook = () => {}) {
  return defineService({
    name: 'example.com/shop',
    state: { notes: mapOf<unknown>() },
    commands: {
      plan: (_, task: Plan, { schedule }) => schedule(...task),
      drop: (_, key: string, { cancel }) => cancel(key),
      note: ({ notes }, text: unknown, { id }) => notes.set(id(), text),
      failed: {
        internal: true,
        run({ notes }, failure: TaskFailure, context) {
          hook(failure, context);
          notes.set(context.id(), `${failure.input} failed`);
        },
      },
    },
    queries: { notes: ({ notes }) => [...notes.values()] },
    actions: { send: { run, ...options }, other: run },
  });
}

function setUp(run: Run, options?: Options, hook?: Hook) {
  const starts: [time: number, attempt: number][] = [];
  const log: string[] = [];
  const record = (text: string) => log.push(text);
  const timed: Run = (input, context) => {
    starts.push([service.now, context.attempt]);
    return run(input, context);
  };
  const service = testService(shop(timed, options, hook), {
    now: 0,
    logger: { warn: record, error: record },
  });
  return { service, starts, log };
}

describe('a task that replaces a running one', () => {
  /** Starts an attempt with the input `old` under the key `price`. It runs until the test resolves `slow`. */
  async function startSlowAttempt(onStart: Run = () => {}) {
    const [started, slow] = [[] as string[], Promise.withResolvers<void>()];
    const run: Run = async (input, context) => {
      started.push(input);
      if (input !== 'old') return;
      await onStart(input, context);
      await slow.promise;
    };
    const cluster = await testCluster({ machine: shop(run, { timeoutMs: 20_000 }), nodes: 1, logger });
    const member = cluster.node('n1');
    await member.commands.plan(['price', 0, 'send', 'old']);
    await cluster.advance(100);
    return { cluster, member, started, slow };
  }

  it.each([
    ['the same action', 'send', false],
    ['another action', 'other', false],
    ['a command', 'note', false],
    ['an action after a cancellation', 'send', true],
  ])('waits for its attempt, if it is %s', async (_, name, isCancelled) => {
    const { member, started, slow, ...rest } = await startSlowAttempt();
    await using cluster = rest.cluster;
    const ran = async () => [...started, ...(await member.queries.notes())];
    if (isCancelled) await member.commands.drop('price');
    await member.commands.plan(['price', 0, name, 'new']);
    await member.commands.plan(['unrelated', 0, name, 'unrelated']);
    await cluster.advance(10_000);
    expect(await ran()).toEqual(['old', 'unrelated']);
    slow.resolve();
    await cluster.advance(50);
    expect(await ran()).toEqual(['old', 'unrelated', 'new']);
    expect(await member.scheduled.list()).toEqual([]);
  });

  it('waits for the attempt that has scheduled it, until that times out', async () => {
    const { started, ...rest } = await startSlowAttempt((_, { commands }) =>
      commands.plan(['price', 0, 'send', 'new']),
    );
    await using cluster = rest.cluster;
    await cluster.advance(19_000);
    expect(started).toEqual(['old']);
    await cluster.advance(1_000);
    expect(started).toEqual(['old', 'new']);
  });
});

describe('a task with a failure hook', () => {
  const onFailure = 'failed';
  const decline = () => Promise.reject(new UnrecoverableError('declined'));

  it.each([1, 10])(
    'is deleted after an UnrecoverableError, with %i allowed attempts',
    async (maxAttempts) => {
      const { service, log } = setUp(decline, { onFailure, maxAttempts });
      await service.commands.plan(['charge', 0, 'send', 'order']);
      await service.advance(0);
      expect([await service.scheduled.list(), await service.queries.notes()]).toEqual([[], ['order failed']]);
      expect(log.join()).toContain('its onFailure command failed takes over');
      expect(log.join()).not.toContain('retry-tasks');
    },
  );

  it('is not repeated by a retry of all failed tasks, even if its hook had failed', async () => {
    let isHookBroken = true;
    const { service, starts } = setUp(
      decline,
      { onFailure },
      (_, { reject }) => isHookBroken && reject('BUG'),
    );
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    const failed = await service.scheduled.list({ state: 'failed' });
    expect(failed).toMatchObject([{ name: 'failed', input: { key: 'charge', input: 'order' } }]);
    isHookBroken = false;
    for (const { key } of failed) await service.scheduled.retry(key);
    await service.advance(0);
    expect([starts.length, await service.queries.notes()]).toEqual([1, ['order failed']]);
  });

  it('cannot be retried while its hook is on hold', async () => {
    const { service } = setUp(() => service.scheduled.hold().then(decline), { onFailure });
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    expect(await service.scheduled.retry('charge')).toBe(false);
    expect(await service.scheduled.list()).toMatchObject([{ name: 'failed', state: 'pending' }]);
  });

  it('leaves the task that its hook schedules under the same key', async () => {
    const { service } = setUp(decline, { onFailure }, ({ key }, { schedule }) => schedule(key, 500, 'send'));
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    expect(await service.scheduled.list()).toMatchObject([{ key: 'charge', state: 'pending' }]);
  });

  it('stays after its last attempt, and the warning says that a retry does not undo the hook', async () => {
    const { service, log } = setUp(() => Promise.reject(new Error('down')), { onFailure, maxAttempts: 1 });
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    expect(await service.scheduled.list()).toMatchObject([{ key: 'charge', state: 'failed' }]);
    expect(log.join()).toContain('a retry does not undo that command');
  });

  const outage = () => Promise.reject(new Error('down'));

  it.each([
    [true, decline],
    [false, outage],
  ])('gives its hook isUnrecoverable: %s', async (isUnrecoverable, run) => {
    const failures: TaskFailure[] = [];
    const { service } = setUp(run, { onFailure, maxAttempts: 1 }, (failure) => failures.push(failure));
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    expect(failures).toMatchObject([{ key: 'charge', isUnrecoverable }]);
  });

  /** The first attempt fails for good, and leaves the tasks on hold, so that its hook stays pending. */
  async function failDuringHold(hook: Hook) {
    const run = () => (starts.length === 1 ? service.scheduled.hold().then(outage) : undefined);
    const { service, starts, log } = setUp(run, { onFailure, maxAttempts: 1 }, hook);
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(10);
    return { service, starts, log };
  }

  it.each([
    ['is not run if the hook cancels it', true, 1],
    ['runs after the hook', false, 2],
  ])('whose retry precedes its hook %s', async (_, cancels, startCount) => {
    const startsAtHook: number[] = [];
    const { service, starts } = await failDuringHold(({ key }, { cancel }) => {
      startsAtHook.push(starts.length);
      if (cancels) cancel(key);
    });
    expect(await service.scheduled.retry('charge')).toBe(true);
    await service.scheduled.release();
    await service.advance(5_000);
    expect([startsAtHook, starts.length, await service.scheduled.list()]).toEqual([[1], startCount, []]);
  });

  it.each(['retry', 'cancel'] as const)('is retried after a failed hook only after its %s', async (verb) => {
    let isHookBroken = true;
    const { service, starts, log } = await failDuringHold((_, { reject }) => isHookBroken && reject('BUG'));
    await service.scheduled.release();
    await service.advance(10);
    await service.scheduled.retry('charge');
    await service.advance(10);
    const [hook, task] = await service.scheduled.list({ state: 'failed' });
    expect(task?.error).toContain(`retry or cancel the task ${hook?.key}, and then retry again`);
    expect([starts.length, log.at(-1)]).toEqual([1, expect.stringContaining('a retry of send has not run')]);
    isHookBroken = false;
    await service.scheduled[verb](hook?.key as string);
    await service.scheduled.retry('charge');
    await service.advance(5_000);
    expect([starts.length, await service.scheduled.list()]).toEqual([2, []]);
  });

  it('differs from one without a hook, which stays after an UnrecoverableError', async () => {
    const { service } = setUp(decline);
    await service.commands.plan(['charge', 0, 'send', 'order']);
    await service.advance(0);
    expect(await service.scheduled.list()).toMatchObject([{ key: 'charge', state: 'failed' }]);
  });
});

describe('giveBack', () => {
  async function start(run: Run, options?: Options) {
    const setup = setUp(run, options);
    await setup.service.commands.plan(['mail', 0, 'send', 'ada']);
    await setup.service.advance(0);
    return setup;
  }

  it('repeats the attempt after the delay, even if it was the last', async () => {
    const delays = [5_000, 60_000];
    const run: Run = (_, { giveBack }) => delays.length > 0 && giveBack(delays.shift() as number);
    const { service, starts, log } = await start(run, { maxAttempts: 1, onFailure: 'failed' });
    expect(await service.scheduled.list()).toMatchObject([
      { attempts: 0, dueAt: 0, nextAt: 5_000, hasOpenAttempt: false, error: null },
    ]);
    await service.advance(100_000);
    expect(starts).toEqual([0, 5_000, 65_000].map((time) => [time, 1]));
    expect([await service.scheduled.list(), await service.queries.notes(), log]).toEqual([[], [], []]);
  });

  it.each([0, -1])('waits 100 ms for the delay %i', async (delayMs) => {
    const { service, starts } = await start((_, { giveBack }) => giveBack(delayMs));
    await service.advance(250);
    expect(starts.map(([time]) => time)).toEqual([0, 100, 200]);
  });

  it.each([Number.NaN, Number.POSITIVE_INFINITY, '5', Date.UTC(2027)])(
    'fails the attempt for the delay %s',
    async (delayMs) => {
      const { service } = await start((_, { giveBack }) => giveBack(delayMs as number));
      expect(await service.scheduled.list()).toMatchObject([
        { attempts: 1, error: expect.stringContaining(`give back a task of send with the delay ${delayMs}`) },
      ]);
    },
  );

  it('wins over a later exception, which is logged, and lets the attempt make further calls', async () => {
    const { service, log } = await start(async (_, { giveBack, commands }) => {
      giveBack(700);
      await commands.note('throttled');
      throw new UnrecoverableError('too many requests');
    });
    expect(await service.scheduled.list()).toMatchObject([{ state: 'pending', attempts: 0, nextAt: 700 }]);
    expect([await service.queries.notes(), log.length]).toEqual([['throttled'], 1]);
  });

  it('only warns after the end of the attempt', async () => {
    const late: ((delayMs: number) => void)[] = [];
    const { service, log } = await start((_, { giveBack }) => late.push(giveBack));
    late[0]?.(Number.NaN);
    expect(await service.scheduled.list()).toEqual([]);
    expect(log).toEqual([expect.stringContaining('after its attempt had ended')]);
  });

  it('keeps its delay across a failover, and closes the attempts that were lost before', async () => {
    const starts: number[] = [];
    const run: Run = (_, { giveBack }) =>
      starts.push(cluster.now) === 1 ? new Promise(() => {}) : giveBack(60_000);
    await using cluster = await testCluster({ machine: shop(run, { timeoutMs: 2_000 }) });
    await cluster.node('n1').commands.plan(['mail', 0, 'send']);
    for (const ms of [100, 20_000]) {
      await cluster.advance(ms);
      await cluster.restart(await cluster.leader());
    }
    await cluster.advance(60_000);
    expect(starts).toHaveLength(3);
    expect((starts[2] as number) - (starts[1] as number)).toBeGreaterThanOrEqual(60_000);
    expect(await cluster.node('n1').scheduled.list()).toMatchObject([{ attempts: 1, hasOpenAttempt: false }]);
  });
});
