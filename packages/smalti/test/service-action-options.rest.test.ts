import { describe, expect, expectTypeOf, it } from 'vitest';
import {
  defineService,
  mapOf,
  type ServiceContext,
  type TaskFailure,
  UnrecoverableError,
} from '../src/index.ts';
import { testCluster, testService } from '../src/testing.ts';

type Options = Partial<{
  concurrency: number;
  rateLimit: { limit: number; windowMs: number };
  backoff: number | { delayMs: number; maxDelayMs?: number };
  maxAttempts: number;
  timeoutMs: number;
  onFailure: 'failed';
}>;
type Run = (input: never, context: { attempt: number; scheduledAt?: Date }) => unknown;

const DEEPEST_INPUT = Array.from({ length: 32 }).reduce((inner) => [inner], 0);

function mailer(run: Run, options: Options = {}, repeat = {}) {
  return defineService({
    name: 'example.com/mailer',
    state: { failures: mapOf<TaskFailure>(), times: mapOf<number | null>() },
    commands: {
      plan(_, tasks: Parameters<ServiceContext['schedule']>[], { schedule }) {
        for (const task of tasks) schedule(...task);
      },
      planDeep: (_, __, { schedule }) => schedule('deep', 0, 'mail', DEEPEST_INPUT),
      note: ({ times }, key: string, { scheduledAt }) => times.set(key, scheduledAt?.getTime() ?? null),
      failed: {
        internal: true,
        run: ({ failures }, failure: TaskFailure) => failures.set(String(failures.size), failure),
      },
    },
    queries: {
      failures: ({ failures }) => [...failures.values()],
      times: ({ times }) => Object.fromEntries(times),
      secret: { internal: true, run: () => 'secret' },
    },
    actions: { mail: { run, ...options } },
    repeat,
  });
}

const mails = (count: number) =>
  Array.from({ length: count }, (_, at): Parameters<ServiceContext['schedule']> => [`m${at}`, 0, 'mail', at]);
const fail = (): never => {
  throw new Error('down');
};

function setUp(run: Run, options?: Options, repeat?: object) {
  const [starts, warnings] = [[] as number[], [] as string[]];
  const timed: Run = (input, context) => {
    starts.push(service.now);
    return run(input, context);
  };
  const logger = { warn: (text: string) => warnings.push(text), error() {} };
  const service = testService(mailer(timed, options, repeat), { now: 0, logger });
  return { service, starts, warnings };
}

describe('the rate of an action', () => {
  const rateLimit = { limit: 2, windowMs: 1_000 };

  it('is used in full, and counts retries and runNow', async () => {
    const { service, starts } = setUp((at, { attempt }) => at === 0 && attempt === 1 && fail(), {
      rateLimit,
      backoff: 0,
    });
    await service.commands.plan([...mails(4), ['later', 1e9, 'mail']]);
    await service.advance(2_500);
    await service.scheduled.runNow('later');
    await service.commands.plan([['last', 0, 'mail']]);
    await service.advance(5_000);
    expect(starts).toEqual([0, 0, 1_000, 1_000, 2_000, 2_500, 3_000]);
  });

  it('delays no other task, and takes no attempt from a waiting one', async () => {
    const { service } = setUp(() => {}, { rateLimit });
    await service.commands.plan([...mails(90), ['note', 10, 'note', 'a']]);
    await service.advance(10);
    expect(await service.queries.times()).toEqual({ a: 10 });
    expect((await service.scheduled.list()).map(({ attempts }) => attempts)).toEqual(Array(88).fill(0));
  });

  it('holds through a failover, and waiting tasks cause no log entry', async () => {
    const starts: number[] = [];
    const machine = mailer(() => starts.push(cluster.now), { rateLimit: { limit: 3, windowMs: 60_000 } });
    await using cluster = await testCluster({ machine });
    await cluster.node('n1').commands.plan(mails(7));
    await cluster.advance(1_000);
    const leader = await cluster.leader();
    const entries = () => cluster.node(leader).group.status().log.last;
    const before = entries();
    await cluster.advance(20_000);
    // An idle client session may close meanwhile.
    expect(entries() - before).toBeLessThan(3);
    cluster.crash(leader);
    await cluster.advance(120_000);
    const gaps = starts.slice(3).map((time, at) => time - (starts[at] as number));
    expect(gaps.map((ms) => ms >= 60_000 && ms < 61_500)).toEqual([true, true, true, true]);
  });
});

describe('an action', () => {
  it.each([
    [{}, 16],
    [{ concurrency: 2 }, 2],
    [{ concurrency: 30 }, 30],
  ])('with %j runs %i attempts at a time', async (options, expected) => {
    let [running, most] = [0, 0];
    const { service, starts } = setUp(async () => {
      most = Math.max(most, ++running);
      await new Promise(setImmediate);
      running -= 1;
    }, options);
    await service.commands.plan(mails(40));
    await service.advance(0);
    expect([most, starts.length]).toEqual([expected, 40]);
  });

  it.each([
    [50, [0, 50, 100, 150]],
    [{ delayMs: 50, maxDelayMs: 150 }, [0, 50, 150, 300]],
  ])('with the backoff %j starts at %j', async (backoff, expected) => {
    const { service, starts } = setUp(fail, { backoff, maxAttempts: 4 });
    await service.commands.plan(mails(1));
    await service.advance(1_000);
    expect(starts).toEqual(expected);
  });

  it.each([
    [{ concurrency: 0 }, 'actions.mail.concurrency is 0'],
    [{ rateLimit: { limit: 2 } }, 'actions.mail.rateLimit: windowMs'],
    [{ rateLimit: { limit: 2, windowMs: 1, burst: 1 } }, 'burst'],
    [{ backoff: -1 }, 'actions.mail: backoff'],
    [{ onFailure: 'note' }, 'a command with internal: true'],
    [{ onFailure: 'missing' }, 'onFailure is missing'],
    [{ onFailure: fail }, 'onFailure is of the type function'],
  ])('is refused with %j', (options, text) => expect(() => mailer(fail, options as never)).toThrow(text));
});

it('records every result if more attempts end at once than a handle may queue', async () => {
  let [starts, finishAll] = [0, () => {}];
  const finished = new Promise<void>((resolve) => {
    finishAll = resolve;
  });
  const machine = mailer(() => (++starts === 30 ? finishAll() : finished), {
    concurrency: 30,
    maxAttempts: 1,
  });
  await using cluster = await testCluster({ machine, limits: { maxHandlePending: 8 } });
  await cluster.node('n1').commands.plan(mails(30));
  await cluster.advance(5_000);
  expect([starts, await cluster.node('n1').scheduled.list()]).toEqual([30, []]);
});

describe('the failure hook', () => {
  const onFailure = 'failed';

  it('is called after a lost last attempt, which needs no slot of the rate', async () => {
    const options = {
      onFailure,
      maxAttempts: 1,
      timeoutMs: 5_000,
      rateLimit: { limit: 1, windowMs: 300_000 },
    } as const;
    await using cluster = await testCluster({ machine: mailer(() => new Promise(() => {}), options) });
    const leader = await cluster.leader();
    await cluster.node(leader).commands.plan(mails(1));
    await cluster.advance(1_000);
    cluster.crash(leader);
    await cluster.advance(15_000);
    expect(await cluster.node(await cluster.leader()).queries.failures()).toMatchObject([{ key: 'm0' }]);
  });

  it.each([
    ['the last attempt', fail, 2, 'Error: down'],
    ['a timeout', () => new Promise(() => {}), 2, 'time-limit'],
  ])('is called once after %s, and the failed task stays', async (_, run, attempts, text) => {
    const { service } = setUp(run, { onFailure, maxAttempts: 2, timeoutMs: 1 });
    await service.commands.plan([['a', 0, 'mail', { to: 'ada' }]]);
    await service.advance(60_000);
    const tasks = await service.scheduled.list();
    expect(tasks).toMatchObject([
      { key: 'a', state: 'failed', attempts, error: expect.stringContaining(text) },
    ]);
    expect(await service.queries.failures()).toEqual([
      { key: 'a', id: tasks[0]?.id, input: { to: 'ada' }, error: tasks[0]?.error, isUnrecoverable: false },
    ]);
  });

  it('is called again after a retry has failed, but not after a cancellation', async () => {
    const { service } = setUp((at) => (at === 1 ? service.scheduled.cancel('m1').then(fail) : fail()), {
      onFailure,
      maxAttempts: 1,
    });
    await service.commands.plan(mails(2));
    await service.advance(0);
    await service.scheduled.retry('m0');
    await service.advance(0);
    expect((await service.queries.failures()).map(({ key }) => key)).toEqual(['m0', 'm0']);
  });

  it('makes schedule refuse an input that the hook could not receive', async () => {
    const large = (options: Options) =>
      setUp(fail, options).service.commands.plan([['a', 0, 'mail', 'x'.repeat(2.2e6)]]);
    const deep = (options: Options) => setUp(fail, options).service.commands.planDeep();
    await Promise.all([large({}), deep({})]);
    await expect(large({ onFailure })).rejects.toMatchObject({ cause: { reason: 'too-large' } });
    await expect(deep({ onFailure })).rejects.toThrow('too deeply nested');
  });

  it('is omitted with a warning for an input that was never checked, and the task stays', async () => {
    const repeat = { mail: { schedule: '@every 10s', input: DEEPEST_INPUT } };
    const refuse = () => Promise.reject(new UnrecoverableError('no such user'));
    const { service, warnings } = setUp(refuse, { onFailure }, repeat);
    await service.advance(10_000);
    expect(await service.scheduled.list({ state: 'failed' })).toHaveLength(1);
    expect(await service.queries.failures()).toEqual([]);
    expect(warnings.join()).toContain('has failed without a call of failed');
  });
});

describe('scheduledAt', () => {
  it('is the due time of a task, and absent from a direct call', async () => {
    const { service } = setUp(fail);
    await service.commands.note('direct');
    await service.commands.plan([
      ['a', 70, 'note', 'task'],
      ['@repeat/note/x', 80, 'note', 'odd key'],
    ]);
    await service.scheduled.hold();
    await service.advance(500);
    await service.scheduled.release();
    await service.advance(0);
    expect(await service.queries.times()).toEqual({ direct: null, task: 70, 'odd key': 80 });
  });

  it('is the occurrence of a repeating task, also if that runs early or is retried', async () => {
    const seen: unknown[] = [];
    const run: Run = (_, { scheduledAt }) => seen.push(scheduledAt?.toISOString()) === 1 && fail();
    const { service } = setUp(run, { maxAttempts: 1 }, { mail: '0 3 * * *' });
    const time = '1970-01-01T03:00:00.000Z';
    await service.advance(0);
    for (const verb of ['runNow', 'retry'] as const) {
      await service.scheduled[verb](`@repeat/mail/${time}`);
      await service.advance(1_000);
    }
    expect(seen).toEqual([time, time]);
  });
});

describe('a service', () => {
  it('refuses a delay that is a timestamp', async () => {
    const { service } = setUp(fail);
    await service.commands.plan([['year', 3.2e10, 'mail']]);
    await expect(service.commands.plan([['a', Date.UTC(2027), 'mail']])).rejects.toThrow(
      'is the timestamp of 2027',
    );
    expect(await service.scheduled.list()).toMatchObject([{ key: 'year' }]);
  });

  it('serves an internal query to members, and denies it to every kind of call of a client', async () => {
    await using cluster = await testCluster({ machine: mailer(fail) });
    const client = await cluster.connect();
    expectTypeOf<keyof typeof client.queries>().toEqualTypeOf<'failures' | 'times'>();
    expectTypeOf<keyof typeof client.live | keyof typeof client.stores>().toEqualTypeOf<
      'failures' | 'times'
    >();
    const [query, live, store] = [client.queries, client.live, client.stores].map((each) =>
      Reflect.get(each, 'secret'),
    );
    store().subscribe(() => {});
    const errors = await cluster.run(
      Promise.all([query(), live().next()].map((each) => each.catch((error: Error) => error))),
    );
    await cluster.advance(1_000);
    expect([...errors, store().getSnapshot().error]).toMatchObject(Array(3).fill({ code: 'DENIED' }));
    expect(await cluster.node('n1').queries.secret()).toBe('secret');
  });
});
