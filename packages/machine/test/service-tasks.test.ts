import { AsyncLocalStorage } from 'node:async_hooks';
import { RejectCommand, SmaltiError } from '@smalti/core';
import type { ServiceHost, TaskFilter } from '@smalti/core-internal';
import { describe, expect, it } from 'vitest';
import { CallFlag } from '../src/formats/raw-call.ts';
import { decodeCommand, type LoggedWrites, NO_INPUT, serviceCall } from '../src/formats/service-codecs.ts';
import { defineService, type MachineCommand, mapOf, type ServiceContext } from '../src/index.ts';
import { encodeTaskCall, type TaskCall } from '../src/tasks/task-calls.ts';
import { ServiceReplica, terminatingWatchdog } from './service-replica.ts';

const base = { name: 'example.com/tasks', state: { notes: mapOf<string>() } };
const loop = (): void => {
  for (;;);
};
const service = defineService({
  ...base,
  commands: {
    plan: (_, task: Parameters<ServiceContext['schedule']>, { schedule }) => schedule(...task),
    note: ({ notes }, length = 1) => void notes.update('all', (text = '') => text + 'x'.repeat(length)),
    refuse: (_, reason: string, { reject }) => reject(reason),
    loop,
  },
  queries: { notes: ({ notes }) => notes.get('all') ?? '' },
  actions: { mail() {}, hang: () => new Promise(() => {}), spin: loop },
});
const failure = { reason: 'r', message: 'm' };

/** Its entries have the group time 7, and its timers never fire. */
class Leader extends ServiceReplica {
  /** The names of the runner's calls. */
  readonly sent: string[] = [];
  /** A full queue refuses the next call with each of these names. */
  readonly overloaded = new Set<string>();

  constructor(host: Partial<ServiceHost> = {}, create = () => service()) {
    super(create, { maxCommandBytes: 10_000, ...host });
  }

  get tasks(): unknown {
    return this.machine.query(encodeTaskCall('@list', {}));
  }

  get notes(): unknown {
    return this.machine.query(service.query('notes', undefined));
  }

  plan(...task: Parameters<ServiceContext['schedule']>) {
    this.round(service.command('plan', task));
    return { key: task[0], id: `${this.log.length}.0.7`, name: task[2], attempts: 0 };
  }

  send(...call: TaskCall): unknown {
    return this.round(encodeTaskCall(...call))[0];
  }

  async lead(): Promise<void> {
    const execute = async (call: unknown) => {
      this.sent.push((call as MachineCommand).name);
      await null;
      if (this.overloaded.delete((call as MachineCommand).name)) throw new SmaltiError('OVERLOADED', 'full');
      const result = this.round(call)[0] ?? this.round(call)[0];
      if (typeof result === 'string') throw new Error(result, { cause: new RejectCommand(result, result) });
      return { result };
    };
    this.hooks.lead({
      signal: new AbortController().signal,
      time: () => 7,
      execute,
      openHandle: expect.unreachable,
    });
    await new Promise(setImmediate);
  }
}

describe('the built-in calls', () => {
  it('fire a task once, and neither early nor after its key was scheduled again', () => {
    const leader = new Leader();
    const [early, replaced, due] = [
      leader.plan('a', 1, 'note'),
      leader.plan('b', 0, 'note'),
      leader.plan('b', 0, 'note'),
    ];
    leader.page();
    for (const task of [early, replaced]) expect(leader.send('@fire', task)).toBe(false);
    expect(leader.send('@claim', early, 0)).toBe(false);
    expect([leader.send('@fire', due), leader.send('@fire', due)]).toEqual([true, false]);
    expect(leader.notes).toBe('x');
  });

  it('ignore the late result of an earlier attempt', () => {
    const leader = new Leader();
    const task = leader.plan('a', 0, 'mail');
    for (const attempts of [0, 1]) leader.send('@claim', { ...task, attempts }, 0);
    expect(leader.send('@done', { ...task, attempts: 1 }, failure, null)).toBe(false);
    expect(leader.tasks).toMatchObject([{ state: 'pending', attempts: 2 }]);
  });

  it('keep the stored layout of a pending and of a failed task', () => {
    const leader = new Leader();
    leader.send('@done', leader.plan('a', 9, 'mail', true), failure, null);
    const writes = leader.log.flatMap((bytes) => (decodeCommand(bytes) as LoggedWrites).keys);
    const hex = (value = '') => Buffer.from(value, 'latin1').toString('hex');
    expect(writes.map(([key, value]) => `${key.replaceAll('\0', '|')}=${hex(value)}`)).toMatchInlineSnapshot(`
      [
        "@cursor|secret=0d02036b65790a10000000000000000000000000000000000a7265616473506c61696e02",
        "@tasks|a=0c070905312e302e3709046d61696c0a010304100410040001",
        "@due|pmail|00000000000010a=0c020905312e302e370400",
        "@due|pmail|00000000000010a=",
        "@tasks|a=0c070905312e302e3709046d61696c0a010304100104010904723a206d",
        "@due|fa=01",
        "@due|gmail|a=01",
      ]
    `);
  });

  it('count the claims without a result in the index, as its last element', () => {
    const leader = new Leader();
    const task = leader.plan('a', 0, 'mail');
    const indexed = () => {
      const [, value] =
        (decodeCommand(leader.log.at(-1) as Uint8Array) as LoggedWrites).keys.findLast(([key]) =>
          key.startsWith('@due'),
        ) ?? [];
      return Buffer.from(value ?? '', 'latin1').toString('hex');
    };
    leader.send('@claim', task, 0);
    expect(indexed()).toBe('0c030905312e302e3704010401');
    leader.send('@claim', { ...task, attempts: 1 }, 0);
    leader.send('@defer', { ...task, attempts: 2 });
    expect(indexed()).toBe('0c030905312e302e3704010401');
    leader.send('@done', { ...task, attempts: 1 }, failure, 0);
    expect(indexed()).toBe('0c020905312e302e370401');
  });

  it('and the actions are closed to clients and to HTTP, even through a node with other code', () => {
    const leader = new Leader();
    const task = leader.plan('a', 0, 'note');
    for (const call of [serviceCall('mail', NO_INPUT, 0, ''), encodeTaskCall('@fire', task)]) {
      for (const via of ['client', 'http'] as const)
        expect(() =>
          leader.hooks.fromOutside('command', call, { caller: null, isLimited: false, via }),
        ).toThrow(expect.objectContaining({ code: 'DENIED' }));
      for (const forwarded of [
        { ...call, flags: CallFlag.outside },
        { ...call, form: undefined },
      ])
        expect(leader.round(forwarded)).toEqual(['unknown-command']);
    }
    expect(leader.ask({ ...encodeTaskCall('@list', {}), flags: CallFlag.outside }).settle()).toEqual([
      'unknown-query',
    ]);
  });
});

describe('the task runner', () => {
  it('claims and fires the first 256 overdue commands one at a time, and the others without a claim', async () => {
    const leader = new Leader();
    for (let i = 0; i < 258; i++) leader.plan(`${i}`, 0, 'note');
    await leader.lead();
    expect(leader.sent.join(' ')).toBe(`${'@claim @fire '.repeat(256)}@fire @fire`);
    expect(leader.notes).toHaveLength(258);
  });

  it('fails a command that five leaders have claimed', async () => {
    const leader = new Leader();
    const task = leader.plan('a', 0, 'note');
    for (const attempts of [0, 1, 2, 3, 4]) leader.send('@claim', { ...task, attempts }, 0);
    await leader.lead();
    expect(leader).toMatchObject({ notes: '', tasks: [{ state: 'failed', attempts: 5 }] });
  });

  it.each([
    ['mail', /^time-limit: .*stop or handover.*raise actionDrainTimeoutMs.*ends the process/],
    ['note', /^time-limit: .*stop or handover interrupted the attempt, retry.*ends the process/],
  ])('names the causes for which the last attempt of %s has no result', async (name, error) => {
    const actions = { mail: { run() {}, maxAttempts: 1 } };
    const [before, leader] = [
      new Leader(),
      new Leader({}, defineService({ ...base, commands: { note() {} }, actions })),
    ];
    const task = before.plan('a', 0, name);
    for (const attempts of [0, 1, 2, 3, 4]) before.send('@claim', { ...task, attempts }, 0);
    leader.apply(before.log);
    await leader.lead();
    expect(leader.tasks).toMatchObject([{ state: 'failed', error: expect.stringMatching(error) }]);
  });

  it('lets an unknown or inactive command wait, without blocking others', async () => {
    const before = new Leader();
    for (const name of ['loop', 'mail', 'note']) before.plan(name, 0, name);
    const leader = new Leader(
      {},
      defineService({ ...base, version: 2, commands: { loop: { run: { 2: loop } }, note() {} } }),
    );
    leader.apply(before.log);
    await leader.lead();
    expect(leader.tasks).toMatchObject(['loop', 'mail'].map((key) => ({ key, attempts: 0 })));
  });

  it('defers only the command that needs memory on a full node, at no cost of an attempt', async () => {
    let freeBytes = 1e6;
    const leader = new Leader({ freeBytes: () => freeBytes });
    leader.plan('a', 0, 'note', 1000);
    leader.plan('b', 0, 'note');
    leader.plan('c', 0, 'mail');
    freeBytes = 0;
    await leader.lead();
    expect(leader.tasks).toMatchObject([{ key: 'a', state: 'pending', attempts: 0 }]);
    expect(leader.hooks.nextTaskAt()).toBe(1007);
  });

  it.each(['out-of-memory', 'not-run'])('fails a command that itself rejects with %s', async (reason) => {
    const leader = new Leader();
    leader.plan('a', 0, 'refuse', reason);
    await leader.lead();
    expect(leader.tasks).toMatchObject([{ state: 'failed' }]);
    expect(leader.errors).toMatchObject([{ message: expect.stringContaining('choose another reason') }]);
  });

  it('runs 16 tasks of each action at a time', async () => {
    const leader = new Leader();
    for (let i = 10; i < 27; i++) leader.plan(`${i}`, 0, 'hang');
    leader.plan('other', 0, 'mail');
    await leader.lead();
    expect(leader.tasks).toMatchObject([...Array(16).fill({ attempts: 1 }), { attempts: 0 }]);
  });

  it('lets claimed actions wait for a pause once their starts have blocked the event loop', async () => {
    const startTimes: number[] = [];
    const timers = new Set<{ at: number; fire: () => void }>();
    let now = 0;
    const setTimer = (ms: number, fire: () => void) => {
      const timer = { at: now + ms, fire };
      timers.add(timer);
      return { cancel: () => void timers.delete(timer) };
    };
    const mail = (): void => {
      startTimes.push(now);
      now += 50;
    };
    const before = new Leader();
    for (const key of ['a', 'b', 'c']) before.plan(key, 0, 'mail');
    const leader = new Leader(
      { clock: { now: () => now, wallNow: () => now, setTimer } },
      defineService({ ...base, commands: {}, actions: { mail } }),
    );
    leader.apply(before.log);
    await leader.lead();
    now = 425;
    for (const timer of timers) if (timer.at <= now && timers.delete(timer)) timer.fire();
    await new Promise(setImmediate);
    expect(startTimes).toEqual([0, 50, 425]);
    expect(leader.tasks).toEqual([]);
    expect(timers.size).toBe(0);
  });

  it.each([
    ['lost lost', 1],
    ['failed lost lost', 1],
    ['failed failed failed lost', 1],
    ['lost', 3],
    ['failed lost', 3],
    ['failed failed', 3],
    ['lost lost failed', 3],
  ])(
    'after the attempts "%s", runs %i of three actions at a time, beside new ones',
    async (history, count) => {
      const ends: (() => void)[] = [];
      const action = { run: () => new Promise<void>((end) => ends.push(end)), maxAttempts: 5 };
      const before = new Leader();
      for (const [key, name] of ['mail', 'mail', 'hang'].entries()) {
        const task = before.plan(`${key}`, 0, name);
        for (const [attempts, outcome] of history.split(' ').entries()) {
          before.send('@claim', { ...task, attempts }, 0);
          if (outcome === 'failed') before.send('@done', { ...task, attempts: attempts + 1 }, failure, 0);
        }
      }
      before.plan('new', 0, 'mail');
      const leader = new Leader(
        {},
        defineService({ ...base, commands: {}, actions: { mail: action, hang: action } }),
      );
      leader.apply(before.log);
      await leader.lead();
      expect(ends).toHaveLength(count + 1);
      while (ends.length > 0) {
        for (const end of ends.splice(0)) end();
        await new Promise(setImmediate);
        expect(ends.length).toBeLessThanOrEqual(1);
      }
      expect(leader.tasks).toEqual([]);
    },
  );

  it('gives 5 s to only the first of 100 endless actions, and still to the start of another action', async () => {
    const limits = { spin: [] as number[], mail: [] as number[] };
    let started: keyof typeof limits | null = null;
    const watchdog = (ms: number, work: () => void): boolean => {
      work();
      const name = started;
      started = null;
      if (name !== null) limits[name].push(ms);
      return name !== 'spin';
    };
    const start = (name: keyof typeof limits) => (): void => {
      started = name;
    };
    const before = new Leader();
    for (let key = 0; key <= 100; key++) before.plan(`${key}`, 0, key < 100 ? 'spin' : 'mail');
    const actions = { spin: start('spin'), mail: start('mail') };
    const leader = new Leader({ watchdog }, defineService({ ...base, commands: {}, actions }));
    leader.apply(before.log);
    await leader.lead();
    expect(limits).toEqual({ spin: [5000, ...Array(99).fill(325)], mail: [5000] });
  });

  it.each([
    [900, 0, [5000, 5000, 5000, 5000, 5000, 5000, 5000]],
    [3000, 0, [5000, 5000, 325, 325, 325, 325, 325]],
    [3000, 600_000, [5000, 5000, 5000]],
  ])(
    'gives an action whose starts take %i ms, in terms %i ms apart, the limits %j',
    async (ms, gapMs, expected) => {
      const limits: number[] = [];
      let [now, limitMs] = [0, 0];
      const clock = { now: () => now, wallNow: () => now, setTimer: () => ({ cancel() {} }) };
      const watchdog = (given: number, work: () => void): boolean => {
        limitMs = given;
        work();
        return true;
      };
      const mail = (): void => {
        limits.push(limitMs);
        now += ms;
      };
      const before = new Leader();
      before.plan('a', 0, 'mail');
      for (const _ of expected) {
        const leader = new Leader(
          { clock, watchdog },
          defineService({ ...base, commands: {}, actions: { mail } }),
        );
        leader.apply(before.log);
        await leader.lead();
        now += gapMs;
      }
      expect(limits).toEqual(expected);
    },
  );

  it('starts each action in a fresh async context', async () => {
    const request = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const mail = (): void => {
      seen.push(request.getStore());
      request.enterWith('action');
    };
    const before = new Leader();
    for (const key of ['a', 'b']) before.plan(key, 0, 'mail');
    const leader = new Leader({}, defineService({ ...base, commands: {}, actions: { mail } }));
    leader.apply(before.log);
    await request.run('request', () => leader.lead());
    expect(seen).toEqual([undefined, undefined]);
  });

  it('ends an endless action and an endless command, and defers the next such command', async () => {
    const leader = new Leader({ watchdog: (_, work) => terminatingWatchdog(200, work), maxMs: 150 });
    for (const [key, name] of ['spin', 'loop', 'loop'].entries()) leader.plan(`${key}`, 0, name);
    await leader.lead();
    expect(leader.tasks).toMatchObject([
      { state: 'pending', attempts: 1, error: expect.stringContaining('without an await') },
      { state: 'failed', error: 'time-limit' },
      { state: 'pending', attempts: 0 },
    ]);
  });
});

it('refuses a task that leaves no room for its error in an entry', () => {
  expect(new Leader().round(service.command('plan', ['a', 0, 'mail', 'x'.repeat(8000)]))).toEqual([
    'too-large',
  ]);
});

it.each([{ loop }, { a: 1 }, { a: { run: loop, maxAttempts: 0 } }, { a: { run: loop, cron: '*' } }])(
  'refuses the actions %o',
  (actions) => {
    expect(() => defineService({ ...base, commands: { loop }, actions: actions as never })).toThrow(
      /defineService: actions\./,
    );
  },
);

it('warns of the first ten failed tasks of a name', async () => {
  const leader = new Leader();
  for (const key of 'abcdefghijkl') leader.plan(key, 0, 'refuse', 'TAKEN');
  await leader.lead();
  expect(leader.taskWarnings).toMatchObject(
    [...'abcdefghij'].map((task) => ({ task, handler: 'refuse', attempts: 1, reason: 'TAKEN' })),
  );
  expect(leader.taskWarnings.at(-1)?.message).toMatch(/smalti retry-task.*not logged/);
});

it.each(['mail', 'note'])(
  'a hold that follows the claim of %s keeps it from running, and refunds the attempt',
  async (name) => {
    const leader = new Leader();
    leader.plan('a', 0, name);
    const round = leader.round.bind(leader);
    leader.round = (call) => round(call, encodeTaskCall('@control', { key: '', id: '' }, 'hold', ''));
    await leader.lead();
    expect([leader.sent[0], leader.tasks]).toMatchObject(['@claim', [{ state: 'pending', attempts: 0 }]]);
    expect(leader.taskWarnings).toMatchObject([{ message: expect.stringContaining('on hold') }]);
    expect(leader.hooks.nextTaskAt()).toBe(Number.POSITIVE_INFINITY);
  },
);

it('a repetition is planned only once the version of its command is active', async () => {
  const machine = defineService({
    ...base,
    version: 2,
    commands: { digest: { run: { 2() {} } } },
    repeat: { digest: '@every 1h' },
  });
  const leader = new Leader({}, machine);
  await leader.lead();
  expect(leader.sent).toEqual([]);
  leader.version = 2;
  await leader.lead();
  expect(leader.sent).toEqual(['@plan']);
});

it('sends the firing of a claimed command again after a full queue has refused it', async () => {
  const timers: (() => void)[] = [];
  const setTimer = (_ms: number, run: () => void) => {
    timers.push(run);
    return { cancel() {} };
  };
  const leader = new Leader({ clock: { now: () => 0, wallNow: () => 0, setTimer } });
  leader.plan('a', 0, 'note');
  leader.overloaded.add('@fire');
  await leader.lead();
  for (const run of timers.splice(0)) run();
  await new Promise(setImmediate);
  expect([leader.sent, leader.notes]).toEqual([['@claim', '@fire', '@fire'], 'x']);
});

describe('tasks without a handler', () => {
  it('are counted by name, and a leader warns once of each name', async () => {
    const earlier = new Leader();
    for (const [key, name] of Object.entries({ a: 'mail', b: 'mail', c: 'note', d: 'spin' }))
      earlier.plan(key, 5, name);
    const leader = new Leader({}, defineService({ ...base, commands: { note() {} } }) as never);
    leader.apply(earlier.log);
    await leader.lead();
    await earlier.lead();
    expect(leader.hooks.stats().unhandledTasks).toEqual([
      { name: 'mail', pending: 2 },
      { name: 'spin', pending: 1 },
    ]);
    expect([...leader.taskWarnings, ...earlier.taskWarnings].map(({ message }) => message)).toEqual([
      expect.stringContaining('2 pending tasks of mail cannot run'),
      expect.stringContaining('1 pending task of spin cannot run'),
    ]);
  });
});

describe('the tasks that a filter selects', () => {
  function select(leader: Leader, filter: TaskFilter) {
    const group = {
      execute: async (call: unknown) => ({ result: leader.round(call)[0] }),
      query: async (call: unknown) => ({ result: leader.machine.query(call as MachineCommand) }),
    };
    const selected = leader.hooks.selectTasks(group, filter);
    const all = async <T>(call: (after: string | null) => Promise<T & { next: string | null }>) => {
      const results = [await call(null)];
      for (let next = results[0]?.next; next != null; next = results.at(-1)?.next)
        results.push(await call(next));
      return results;
    };
    return {
      keys: async (limit = 2) =>
        (await all((after) => selected.page(after, limit))).map(({ tasks }) => tasks.map(({ key }) => key)),
      change: async (verb: 'retry' | 'cancel') =>
        (await all((after) => selected.change(verb, after))).map(({ changed }) => changed),
    };
  }

  function mixed(): Leader {
    const leader = new Leader();
    for (const key of ['', 'a/1', 'a/2', 'a/3', 'b/1']) {
      const task = leader.plan(key, 9, key === 'a/2' ? 'note' : 'mail');
      if (key !== 'a/3') leader.send('@done', task, failure, null);
    }
    return leader;
  }

  it.each<[TaskFilter, string[]]>([
    [{}, ['', 'a/1', 'a/2', 'a/3', 'b/1']],
    [{ prefix: 'a/' }, ['a/1', 'a/2', 'a/3']],
    [{ name: 'mail' }, ['', 'a/1', 'a/3', 'b/1']],
    [{ state: 'pending' }, ['a/3']],
    [{ state: 'failed', prefix: 'a' }, ['a/1', 'a/2']],
    [{ state: 'failed', name: 'mail', prefix: 'a' }, ['a/1']],
    [{ state: 'failed', name: 'mai' }, []],
  ])('for %j are listed, cancelled and retried', async (filter, keys) => {
    const [cancelled, retried] = [mixed(), mixed()];
    expect((await select(cancelled, filter).keys(1)).flat()).toEqual(keys);
    await select(cancelled, filter).change('cancel');
    await select(retried, filter).change('retry');
    const others = ['', 'a/1', 'a/2', 'a/3', 'b/1'].filter((key) => !keys.includes(key));
    expect((await select(cancelled, {}).keys()).flat()).toEqual(others);
    expect((await select(retried, { state: 'failed' }).keys()).flat()).toEqual(
      others.filter((key) => key !== 'a/3'),
    );
  });

  it('are visited and changed in batches that fit into a command', async () => {
    const leader = new Leader({ maxCommandBytes: 2 ** 22 });
    for (let i = 1_000; i < 3_100; i++) leader.plan(String(i), 9, i < 3_000 ? 'mail' : 'note');
    expect((await select(leader, { name: 'note' }).keys(100)).map(({ length }) => length)).toEqual([0, 100]);
    expect(await select(leader, { prefix: '1' }).change('cancel')).toEqual([250, 250, 250, 250]);
    const small = new Leader();
    for (const key of 'abc')
      small.send('@done', small.plan(key, 9, 'mail', 'x'.repeat(6_000)), failure, null);
    expect(await select(small, {}).change('retry')).toEqual([1, 1, 1]);
  });

  it('include the next occurrence of a repetition, which no bulk command changes', async () => {
    const leader = new Leader(
      {},
      defineService({ ...base, commands: { note() {} }, repeat: { note: '0 3 * * *' } }) as never,
    );
    leader.send('@plan', 'note');
    const occurrence = [['@repeat/note/1970-01-01T03:00:00.000Z']];
    expect(await select(leader, { name: 'note' }).change('cancel')).toEqual([0]);
    expect([
      await select(leader, { name: 'note' }).keys(),
      await select(leader, { name: 'x' }).keys(),
    ]).toEqual([occurrence, [[]]]);
  });
});
