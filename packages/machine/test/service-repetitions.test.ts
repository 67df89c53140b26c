import { describe, expect, it } from 'vitest';
import { decodeCommand, type LoggedWrites, NO_INPUT } from '../src/formats/service-codecs.ts';
import { defineService, type Repetition, type ScheduledTask } from '../src/index.ts';
import { checkHiddenRow, holdCommand, summarizeTasks } from '../src/tasks/stored-tasks.ts';
import { encodeTaskCall, scheduledTasks, type TaskCall } from '../src/tasks/task-calls.ts';
import { decodeStored, encodeStored } from '../src/values/value-codec.ts';
import { ServiceReplica } from './service-replica.ts';

const [HOUR, DAY, START] = [3_600_000, 86_400_000, Date.UTC(2030, 0, 1)];
const NIGHTLY = '0 3 * * *';
const keyAt = (ms: number) => `@repeat/purge/${new Date(START + ms).toISOString()}`;
const define = (purge?: string | Repetition) =>
  defineService({
    name: 'example.com/repeat',
    state: {},
    commands: {
      purge() {},
      plan: (_, key: string, { schedule }) => schedule(key, HOUR, 'purge'),
      drop: (_, key: string, { cancel }) => cancel(key),
    },
    repeat: purge === undefined ? {} : { purge },
  });

/** Plans the repetition, but fires no task, so the stored tasks show which occurrences would have run. */
class Planner extends ServiceReplica {
  readonly clocks: { time: number; leadMs: number };
  readonly warnings: string[] = [];
  readonly scheduled = scheduledTasks({
    execute: async (call) => ({ result: this.round(call)[0] }),
    query: async (call) => ({ result: this.machine.query(call) }),
  });

  constructor(purge?: string | Repetition, previous?: Planner) {
    const clocks = previous?.clocks ?? { time: START, leadMs: 0 };
    super(define(purge), { leadMs: () => clocks.leadMs, maxCommandBytes: 1e6 });
    this.clocks = clocks;
    this.apply(previous?.log ?? []);
    this.advance(0);
  }

  override get context() {
    return { ...super.context, time: this.clocks.time };
  }

  get tasks(): ScheduledTask[] {
    return this.machine.query(encodeTaskCall('@list', {})) as ScheduledTask[];
  }

  get stored(): string[] {
    return this.tasks.flatMap(({ id, key }) => (id === '' ? [] : key));
  }

  get next(): string {
    return this.tasks.find(({ id }) => id === '')?.key ?? 'none';
  }

  get rows(): [string, string][] {
    const written = new Map(this.log.flatMap((bytes) => (decodeCommand(bytes) as LoggedWrites).keys));
    return [...written].filter((row): row is [string, string] => row[1] !== undefined);
  }

  send(...call: TaskCall): unknown {
    return this.round(encodeTaskCall(...call))[0];
  }

  advance(ms: number, setBackMs = 0): this {
    this.clocks.time += ms;
    this.clocks.leadMs += setBackMs;
    for (let count = 0; count < 10; count++) {
      const warnings = this.send('@plan', 'purge');
      if (warnings === false) return this;
      this.warnings.push(...(warnings as string[]));
    }
    throw new Error('planning does not end');
  }
}

describe('a repetition', () => {
  it.each([
    ['61 * * * *', 'invalid expression'],
    [5, 'the expression'],
    ['@every 0s', 'the interval is the string @every 0s, but must be at least 1 second'],
    ['@every 9999d', 'the interval is the string @every 9999d, .* at most 3,650 days'],
    ['@every 1h from soon', "the time after 'from' is the string soon"],
    [{ everyMs: 1000 }, 'the schedule is missing'],
    [{ schedule: NIGHTLY, timeZone: 'Mars/Base' }, 'invalid time zone'],
    [{ schedule: NIGHTLY, overlap: 'skip' }, 'overlap'],
    [{ schedule: NIGHTLY, input: new Map() }, 'invalid input'],
  ])('is refused as %j', (declared, text) => {
    expect(() => define(declared as never)).toThrow(
      new RegExp(`repeat.purge.*${text}|${text}.*repeat.purge`),
    );
  });

  it('needs a declared name, and an input that the schema accepts', () => {
    const schema = {
      '~standard': { version: 1 as const, validate: () => ({ issues: [{ message: 'never' }] }) },
    };
    const base = { name: 'a', state: {}, commands: { strict: { schema, run() {} } } };
    expect(() => defineService({ ...base, repeat: { other: NIGHTLY } })).toThrow('declare a command');
    expect(() => defineService({ ...base, repeat: { strict: NIGHTLY } })).toThrow('never');
  });

  it('creates a task when it is due in its time zone, with the newest input', () => {
    const declared = { schedule: NIGHTLY, timeZone: 'Europe/Berlin' };
    const planner = new Planner({ ...declared, input: 2 }, new Planner({ ...declared, input: 1 }));
    planner.page();
    expect(planner.advance(2 * HOUR - 1).stored).toEqual([]);
    expect(planner.advance(1).tasks).toMatchObject([
      { key: keyAt(2 * HOUR), input: 2, dueAt: START + 2 * HOUR },
      { key: keyAt(26 * HOUR), id: '' },
    ]);
  });

  it.each([
    ['once', 1],
    ['skip', 0],
  ] as const)('with missed: %s has %i tasks after an outage', (missed, count) => {
    const planner = new Planner({ schedule: NIGHTLY, missed }).advance(3 * DAY);
    expect([planner.stored.length, planner.next]).toEqual([count, keyAt(75 * HOUR)]);
    expect(planner.warnings).toEqual([expect.stringContaining('were missed')]);
  });

  it('follows an edit at once, and keeps the start of an interval', () => {
    expect(new Planner('0 * * * *', new Planner('0 0 1 1 *')).next).toBe(keyAt(HOUR));
    expect(new Planner('@every 2h', new Planner('@every 1h').advance(5)).next).toBe(keyAt(2 * HOUR));
  });

  it('runs no occurrence twice after the clocks were set back a little', () => {
    const planner = new Planner(NIGHTLY).advance(3 * HOUR).advance(0, HOUR);
    expect(planner.tasks[1]).toMatchObject({ key: keyAt(27 * HOUR), dueAt: START + 28 * HOUR });
  });

  it('starts again after a large correction, whatever was cancelled, and overwrites no pending task', async () => {
    const planner = new Planner(NIGHTLY).advance(365 * DAY);
    const [task] = planner.tasks;
    await planner.scheduled.cancel(planner.next);
    planner.advance(0, 365 * DAY).advance(3 * HOUR);
    expect([planner.tasks[0], planner.next]).toEqual([task, keyAt(27 * HOUR)]);
  });

  it('keeps ten pending tasks, and the ten newest failed ones', async () => {
    const planner = new Planner('@every 1h');
    const fail = (task: ScheduledTask) => planner.send('@done', task, { reason: 'r', message: 'm' }, null);
    for (let hour = 1; hour <= 11; hour++) planner.advance(HOUR);
    expect([planner.stored.length, planner.warnings]).toEqual([
      10,
      [expect.stringContaining('still pending')],
    ]);
    await expect(planner.scheduled.runNow(planner.next)).rejects.toMatchObject({
      cause: { reason: 'piled-up' },
    });
    for (let hour = 12; hour <= 14; hour++) {
      planner.tasks.slice(1).forEach(fail);
      planner.advance(HOUR);
    }
    expect(planner.stored).toEqual([1, 4, 5, 6, 7, 8, 9, 10, 12, 13, 14].map((hour) => keyAt(hour * HOUR)));
  });

  it.each([
    ['cancel', 0],
    ['runNow', 1],
  ] as const)(
    'is not undone by an edit after %s, which covers all missed occurrences',
    async (verb, count) => {
      for (const days of [0, 3]) {
        const planner = new Planner(NIGHTLY);
        planner.clocks.time += days * DAY;
        expect(await planner.scheduled[verb](keyAt(3 * HOUR))).toBe(true);
        const edited = new Planner({ schedule: NIGHTLY, graceMs: 5000 }, planner);
        expect([edited.stored.length, edited.next]).toEqual([
          count,
          keyAt(Math.max(1, days) * DAY + 3 * HOUR),
        ]);
      }
    },
  );

  it('survives a leader without the declaration, until an operator removes it', async () => {
    const planner = new Planner(undefined, new Planner(NIGHTLY));
    await planner.scheduled.cancel(planner.next);
    await expect(new Planner(NIGHTLY, planner).scheduled.cancel('@repeat/purge')).rejects.toMatchObject({
      cause: { reason: 'declared' },
    });
    expect(new Planner(NIGHTLY, planner).next).toBe(keyAt(27 * HOUR));
    expect(planner.advance(3 * DAY).stored).toEqual([]);
    expect([await planner.scheduled.cancel('@repeat/purge'), planner.next]).toEqual([true, 'none']);
  });

  it('is out of the reach of handlers, and is listed in the order of the keys', async () => {
    const [planner, { command }] = [new Planner(NIGHTLY), define()];
    const { next } = planner;
    expect(planner.round(command('drop', next), command('plan', next))).toEqual([false, 'exception']);
    planner.round(command('plan', '1'), command('plan', 'z'));
    const keys = async (options: object) => (await planner.scheduled.list(options)).map(({ key }) => key);
    expect([await keys({ limit: 2 }), await keys({ after: next }), await keys({ state: 'failed' })]).toEqual([
      ['1', next],
      ['z'],
      [],
    ]);
  });
});

describe('the controls', () => {
  it('hold back the plans, claims and firings that were already on their way', async () => {
    const planner = new Planner(NIGHTLY).advance(3 * HOUR);
    const task = planner.tasks[0] as ScheduledTask;
    await planner.scheduled.hold();
    await planner.advance(DAY).scheduled.hold();
    expect([planner.send('@fire', task), planner.send('@claim', task, 0), planner.stored]).toEqual([
      false,
      false,
      [task.key],
    ]);
    expect(planner.hooks.stats().heldSince).toBe(START + 3 * HOUR);
    await expect(planner.scheduled.runNow(task.key)).rejects.toMatchObject({ cause: { reason: 'held' } });
    await planner.scheduled.release();
    expect(planner.send('@fire', task)).toBe(true);
  });

  it('run a future or failed task now', async () => {
    const planner = new Planner();
    const { runNow, cancel } = planner.scheduled;
    planner.round(define().command('plan', 'a'));
    const task = planner.tasks[0] as ScheduledTask;
    expect([await runNow('a'), planner.send('@claim', task, 1000)]).toEqual([true, true]);
    expect(planner.tasks).toMatchObject([{ hasOpenAttempt: true, nextAt: START + 1000 }]);
    planner.send('@done', { ...task, attempts: 1 }, { reason: 'r', message: 'm' }, null);
    expect([await runNow('a'), planner.send('@fire', task), await runNow('a'), await cancel('a')]).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  it('refund the lost last attempt of a task that is already due', async () => {
    const planner = new Planner(NIGHTLY).advance(3 * HOUR);
    const task = planner.tasks[0] as ScheduledTask;
    for (let attempts = 0; attempts < 5; attempts++)
      expect(planner.send('@claim', { ...task, attempts }, 0)).toBe(true);
    await planner.scheduled.runNow(task.key);
    expect(planner.tasks[0]).toMatchObject({ key: task.key, attempts: 4 });
  });
});

describe('the stored rows', () => {
  const planner = new Planner(NIGHTLY);
  planner.round(define().command('plan', 'ü'));
  planner.apply([holdCommand(START)]);
  const { rows } = planner;

  it('keep the layout of a repetition and of a hold', () => {
    expect(
      rows.filter(([key]) => /^@(repeat|hold)/.test(key)).map(([key, value]) => [key, decodeStored(value)]),
    ).toEqual([
      [
        '@repeat\0purge',
        {
          spec: '{"expression":"0 3 * * *","timeZone":"UTC","missed":"once","graceMs":60000}',
          next: [START + 3 * HOUR, START + 3 * HOUR],
          last: null,
          leadMs: 0,
          createdAt: START,
          input: NO_INPUT,
          skipped: [],
        },
      ],
      ['@hold\0', [START]],
    ]);
  });

  it('yield their index, unless they are malformed', () => {
    expect(rows.flatMap((row) => checkHiddenRow(...row))).toEqual(
      rows.filter(([key]) => key.startsWith('@due')),
    );
    for (const [key] of rows.filter(([each]) => !each.startsWith('@cursor')))
      for (const value of [null, [], {}])
        expect(() => checkHiddenRow(key, encodeStored(value))).toThrow('must have');
  });

  it('show the tasks that a restored copy would run', async () => {
    expect(await summarizeTasks(rows, START, START + HOUR)).toEqual({
      isHeld: true,
      nextAt: START + 3 * HOUR,
      due: [{ name: 'purge', count: 1, keys: ['ü'] }],
    });
    expect((await summarizeTasks(rows, START, START + DAY)).due[0]?.keys).toEqual([keyAt(3 * HOUR), 'ü']);
  });
});
