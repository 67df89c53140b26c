import { silentLogger as logger } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { type ActionContext, defineService, mapOf, type ServiceContext } from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

const DAY_MS = 86_400_000;

const planner = (send: (input: string, context: ActionContext) => unknown = () => {}) =>
  defineService({
    name: 'example.com/planner',
    state: { times: mapOf<number[]>() },
    commands: {
      plan(_, task: Parameters<ServiceContext['schedule']>, { schedule, time }) {
        schedule(...task);
        return time + Number(task[1]);
      },
      drop: (_, key: string, { cancel }) => cancel(key),
      note: {
        internal: true,
        run: ({ times }, key: string, { time }) => times.update(key, (earlier = []) => [...earlier, time]),
      },
      need: ({ times }, key: string, { reject }) => times.has(key) || reject('MISSING', `no ${key}`),
    },
    queries: { times: ({ times }) => Object.fromEntries(times) },
    actions: {
      send: { run: (input: string, context) => send(input, context), maxAttempts: 3, timeoutMs: 4000 },
    },
  });

describe.each([false, true])('tasks in a cluster with paging %s', (paging) => {
  it('take effect once and never early across a crash, and on time across skipped days', async () => {
    await using cluster = await testCluster({ machine: planner(), paging, logger });
    const leader = await cluster.leader();
    const { commands, queries, scheduled } = cluster.node(leader === 'n1' ? 'n2' : 'n1');
    const delays = [0, 100, 150, DAY_MS];
    const dueTimes = await Promise.all(delays.map((ms) => commands.plan([`${ms}`, ms, 'note', `${ms}`])));
    await commands.plan(['failing', 0, 'need', '100']);
    await cluster.advance(50);
    await cluster.crash(leader);
    await cluster.restart(leader);
    await cluster.advance(2 * DAY_MS);
    const isOnTime = (due: number) => (time: number) => time >= due && time < due + 10_000;
    expect(Object.values(await queries.times())).toEqual(
      dueTimes.map((due) => [expect.toSatisfy(isOnTime(due))]),
    );
    expect(await scheduled.list()).toMatchObject([
      { state: 'failed', attempts: 1, error: 'MISSING: no 100' },
    ]);
    expect(await scheduled.retry('failing')).toBe(true);
    expect(await scheduled.list()).toEqual([]);
  });
});

it('a deposed leader aborts its action, and its successor runs it again', async () => {
  const attempts: ActionContext[] = [];
  const machine = planner((_, context) => attempts.push(context) === 3 || new Promise(() => {}));
  await using cluster = await testCluster({ machine, logger });
  const leader = await cluster.leader();
  const { commands, scheduled } = cluster.node(leader === 'n1' ? 'n2' : 'n1');
  await commands.plan(['mail', 0, 'send']);
  cluster.partition([leader]);
  await cluster.advance(20_000);
  const id = attempts[0]?.id;
  expect(attempts).toMatchObject([
    { id, attempt: 1, signal: { reason: { name: 'AbortError' } } },
    { id, attempt: 2, signal: { reason: { code: 'TIMEOUT' } } },
    { id, attempt: 3, signal: { aborted: false } },
  ]);
  expect(await scheduled.list()).toEqual([]);
});

describe.each(['tick', 'act'])('the task %s, which repeats without a delay,', (name) => {
  let runs = 0;
  const repeater = (act: () => unknown) =>
    defineService({
      name: 'example.com/repeater',
      state: {},
      commands: {
        tick(_, __, { schedule }) {
          schedule(`key ${++runs}`, 0, name);
        },
      },
      queries: { runs: () => runs },
      actions: { act },
    });

  it('lets the time of testService move, and is named in a warning', async () => {
    runs = 0;
    const warnings: string[] = [];
    const machine = repeater(async (): Promise<void> => {
      await service.queries.runs();
      await service.commands.tick();
    });
    const service = testService(machine, { logger: { warn: (text: string) => void warnings.push(text) } });
    await service.commands.tick();
    await service.advance(1500);
    expect(runs).toBe(201);
    expect(warnings).toEqual([expect.stringContaining(`the task ${name} is number 100`)]);
  });

  it('lets the time of a cluster move', async () => {
    runs = 0;
    const tick = (): Promise<void> => cluster.node('n1').commands.tick();
    await using cluster = await testCluster({ machine: repeater(tick), logger });
    await tick();
    await cluster.advance(1500);
    expect(runs).toBe(201);
  });
});

describe('tasks in testService', () => {
  it('all run at once if none has scheduled another', async () => {
    const service = testService(planner());
    for (let i = 100; i < 250; i++) await service.commands.plan([`${i}`, 0, 'send']);
    await service.advance(0);
    expect(await service.scheduled.list()).toEqual([]);
  });

  it('run at their due times, unless they were replaced or cancelled', async () => {
    const service = testService(planner(), { now: 0 });
    const { commands, queries } = service;
    for (const key of ['kept', 'moved', 'dropped']) await commands.plan([key, 100, 'note', key]);
    await commands.plan(['moved', 200.5, 'note', 'moved']);
    await commands.plan(['canceller', 100, 'drop', 'dropped']);
    await commands.plan(['past', -5, 'note', 'past']);
    await service.advance(200);
    expect(await queries.times()).toEqual({ past: [0], kept: [100] });
    await service.advance(DAY_MS);
    expect(await queries.times()).toMatchObject({ moved: [201] });
    expect(await commands.drop('moved')).toBe(false);
  });

  it('back off, fail at the last attempt, and can be retried', async () => {
    const machine = planner(async (key): Promise<void> => {
      await new Promise(setImmediate);
      if ((await service.commands.note(key)).length <= 3) throw new Error('no connection');
    });
    const service = testService(machine, { now: 0, logger });
    await service.commands.plan(['mail', 0, 'send', 'ada']);
    expect(await service.scheduled.retry('mail')).toBe(false);
    await service.advance(DAY_MS);
    expect((await service.queries.times()).ada?.map((ms) => Math.floor(ms / 1000))).toEqual([0, 1, 3]);
    expect(await service.scheduled.list({ state: 'failed' })).toMatchObject([
      {
        key: 'mail',
        input: 'ada',
        attempts: 3,
        error: 'exception: the action send threw Error: no connection',
      },
    ]);
    await service.scheduled.retry('mail');
    await service.advance(0);
    expect(await service.scheduled.list()).toEqual([]);
  });

  it('run once if calls of advance overlap', async () => {
    const service = testService(
      planner(() => new Promise(setImmediate)),
      { now: 0 },
    );
    await service.commands.plan(['mail', 10, 'send']);
    await service.commands.plan(['late', 150, 'note', 'late']);
    await Promise.all([service.advance(100), service.advance(100)]);
    expect(service.now).toBe(200);
    expect(await service.queries.times()).toEqual({ late: [150] });
    expect(await service.scheduled.list()).toEqual([]);
  });

  it('abort an action after its timeoutMs', async () => {
    const signals: AbortSignal[] = [];
    const run = (_: unknown, { signal }: ActionContext) => new Promise(() => signals.push(signal));
    const machine = defineService({
      name: 'example.com/waiter',
      state: {},
      commands: { start: (_, __, { schedule }) => schedule('key', 0, 'wait') },
      actions: { wait: { run, timeoutMs: 1, maxAttempts: 2 } },
    });
    const service = testService(machine, { logger });
    await service.commands.start();
    await service.advance(5000);
    expect(signals.map(({ reason }) => reason.code)).toEqual(['TIMEOUT', 'TIMEOUT']);
    expect(await service.scheduled.list()).toMatchObject([{ state: 'failed' }]);
  });

  it('run together if their actions call commands at once', async () => {
    const machine = planner(async (key): Promise<void> => void (await service.commands.note(key)));
    const service = testService(machine, { now: 0 });
    for (const key of ['a', 'b']) await service.commands.plan([key, 0, 'send', key]);
    await service.advance(0);
    expect(await service.queries.times()).toEqual({ a: [0], b: [0] });
  });

  it('are listed in pages, and invalid ones fail their handler', async () => {
    const { commands, scheduled } = testService(planner(), { logger });
    const delays = [Number.NaN, Number.POSITIVE_INFINITY, 1e18, '5'].map((ms) => ['a', ms, 'note']);
    for (const task of [...delays, [1, 0, 'note'], ['é'.repeat(513), 0, 'note'], ['a', 0, '@retry']])
      await expect(commands.plan(task as never)).rejects.toMatchObject({ cause: { reason: 'exception' } });
    for (const key of ['c', 'b', 'a']) await commands.plan([key, 0, 'note']);
    expect(await scheduled.list({ after: 'a', limit: 1 })).toMatchObject([{ key: 'b', state: 'pending' }]);
    expect(await scheduled.list({ state: 'failed' })).toEqual([]);
    for (const options of [{ limit: 1001 }, { state: 'done' }, { after: 1 }, { from: 'a' }])
      await expect(scheduled.list(options as never)).rejects.toMatchObject({ code: 'BAD_OPTION' });
  });
});
