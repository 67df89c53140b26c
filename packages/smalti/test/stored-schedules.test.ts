import { describe, expect, it } from 'vitest';
import { type Collections, openSmalti, type StoredScheduleOptions } from '../src/index.ts';
import { type TestClusterOptions, testCluster } from '../src/testing.ts';

const [MINUTE, DAY] = [60_000, 86_400_000];
const MIDNIGHT = Date.UTC(2031, 0, 1);

async function start(options: TestClusterOptions = {}) {
  const warnings: string[] = [];
  const warn = (...parts: unknown[]) =>
    void warnings.push(parts.filter((part) => typeof part === 'string').join(' '));
  const cluster = await testCluster({ now: MIDNIGHT + 10_000, logger: { warn, error: warn }, ...options });
  /** Each run as its schedule, the minute of its occurrence and its value. */
  const runs: string[] = [];
  const work = (smalti: Collections) =>
    void smalti.queue<string>('digests').work(({ schedule, value }) => {
      runs.push(`${schedule?.id} ${(Number(schedule?.scheduledAt) - MIDNIGHT) / MINUTE} ${value}`);
    });
  const until = (minute: number) => cluster.advance(MIDNIGHT + minute * MINUTE - cluster.now);
  return { cluster, warnings, runs, work, until, [Symbol.asyncDispose]: () => cluster.close() };
}

describe.each(['member', 'client'])('stored schedules on a %s', (kind) => {
  it('are set, read, run by hand and deleted', async () => {
    await using test = await start({ nodes: 1 });
    const smalti: Collections = kind === 'client' ? await test.cluster.connect() : test.cluster.node('n1');
    const queue = smalti.queue<string>('digests', { attempts: 2 });
    const { schedules } = queue;
    const options = { timeZone: 'Europe/Berlin', priority: 7, overlap: 'skip' } as const;
    const changes = [
      await schedules.set('zoë', '1 1 * * *', 'first', options),
      await schedules.set('zoë', '1 1 * * *', 'first', options),
      await schedules.set('zoë', '1 1 * * *', 'second', options),
    ];
    expect(changes.map(({ changed }) => changed)).toEqual([true, false, true]);
    const nextAt = new Date(MIDNIGHT + MINUTE);
    expect(await schedules.get('zoë')).toEqual({
      id: 'zoë',
      expression: '1 1 * * *',
      timeZone: 'Europe/Berlin',
      missed: 'once',
      graceMs: 60_000,
      overlap: 'skip',
      value: 'second',
      nextAt,
      lastAt: null,
      runs: [],
      paused: false,
      options: { ...options, missed: 'once', graceMs: 60_000, attempts: 2, keepResultMs: 0 },
    });
    const { id } = await schedules.runNow('zoë');
    expect(await queue.get(id)).toMatchObject({ value: 'second', priority: 7, key: 'zoë' });
    test.work(smalti);
    await test.until(1.1);
    expect(test.runs).toEqual([expect.stringMatching(/^zoë 0\.\d+ second$/), 'zoë 1 second']);
    expect(await schedules.get('zoë')).toMatchObject({
      lastAt: nextAt,
      runs: [
        { outcome: 'completed', scheduledAt: nextAt },
        { outcome: 'completed', jobId: id },
      ],
    });

    const ids = Array.from({ length: 600 }, (_, i) => String(i).padStart(3, '0'));
    await schedules.setAll(ids.map((each) => ({ id: each, expression: '@yearly', value: each })));
    const listed = async (): Promise<string[]> => {
      const found: string[] = [];
      for await (const each of schedules.list()) found.push(each.id);
      return found;
    };
    expect([await listed(), (await queue.stats()).schedules]).toEqual([[...ids, 'zoë'], 601]);
    await schedules.delete(ids);
    expect([await listed(), await schedules.get('000'), (await schedules.delete('000')).changed]).toEqual([
      ['zoë'],
      undefined,
      false,
    ]);
    await expect(schedules.runNow('000')).rejects.toThrow('queue digests: schedule 000: not found');
    await smalti.schedule('declared', '@daily', () => {}).stored;
    expect(test.warnings).toEqual([]);
  });

  it('keep the start of an interval through edits and a pause, and do not catch up', async () => {
    await using test = await start({ nodes: 1 });
    const smalti: Collections = kind === 'client' ? await test.cluster.connect() : test.cluster.node('n1');
    const { schedules } = smalti.queue<string>('digests');
    const every = { everyMs: 1.5 * MINUTE };
    test.work(smalti);
    await test.until(1);
    await schedules.set('ada', every, 'x');
    const first = Number((await schedules.get('ada'))?.nextAt);
    expect((first - MIDNIGHT) / MINUTE).toBeCloseTo(2.5, 1);
    await test.until(3);
    const changes = [
      await schedules.set('ada', every, 'x'),
      await schedules.pause('ada'),
      await schedules.pause('ada'),
    ];
    await schedules.set('ada', every, 'y', { overlap: 'skip' });
    expect(await schedules.get('ada')).toMatchObject({
      expression: '@every 90s',
      paused: true,
      nextAt: null,
    });
    await test.until(7.1);
    changes.push(await schedules.resume('ada'), await schedules.resume('ada'));
    await test.until(9);
    expect(changes.map(({ changed }) => changed)).toEqual([false, true, false, true, false]);
    const minuteOf = (n: number) => (first + n * every.everyMs - MIDNIGHT) / MINUTE;
    expect([test.runs, test.warnings]).toEqual([[`ada ${minuteOf(0)} x`, `ada ${minuteOf(4)} y`], []]);
    await expect(schedules.pause('bob')).rejects.toThrow('queue digests: schedule bob: not found');
  });
});

describe('a stored schedule', () => {
  it('runs each occurrence once while the leader crashes', async () => {
    await using test = await start();
    const client = await test.cluster.connect();
    test.work(client);
    await client.queue('digests').schedules.set('ada', '*/15 * * * * *', 'x');
    for (const minute of [0.499, 1.0001]) {
      await test.until(minute);
      const leader = await test.cluster.leader();
      test.cluster.crash(leader);
      await test.cluster.advance(10_000);
      await test.cluster.restart(leader);
    }
    await test.until(1.6);
    expect(test.runs).toEqual([0.25, 0.5, 0.75, 1, 1.25, 1.5].map((minute) => `ada ${minute} x`));
  });

  it('is not passed over by a long advance', async () => {
    await using test = await start();
    const smalti = test.cluster.node('n1');
    test.work(smalti);
    await smalti.queue('digests').schedules.set('ada', '0 0 20 * *', 'x', { missed: 'skip' });
    await test.cluster.advance(31 * DAY);
    expect([test.runs, test.warnings]).toEqual([[`ada ${19 * 24 * 60} x`], []]);
  });

  it('follows the rules of a deploy when it is changed', async () => {
    await using test = await start({ nodes: 1 });
    const smalti = test.cluster.node('n1');
    const { schedules } = smalti.queue<string>('digests');
    const changes: Record<string, readonly [before: number, after: number, options?: StoredScheduleOptions]> =
      {
        later: [1, 4],
        earlier: [4, 1],
        skipped: [4, 1, { missed: 'skip' }],
        same: [4, 4, { graceMs: 5_000 }],
      };
    const setAll = (side: 0 | 1) =>
      schedules.setAll(
        Object.entries(changes).map(([id, change]) => ({
          id,
          expression: `${change[side]} 0 * * *`,
          value: 'x',
          ...(side && change[2]),
        })),
      );
    test.work(smalti);
    await setAll(0);
    await test.until(2.5);
    await setAll(1);
    await test.until(4.5);
    expect(test.runs).toEqual(['later 1 x', 'earlier 1 x', 'later 4 x', 'same 4 x']);
    expect(test.warnings).toEqual([
      expect.stringContaining('queue digests: schedule skipped: the occurrence at'),
    ]);
  });

  it('makes up for no occurrence of a pause when it is changed afterwards', async () => {
    await using test = await start({ nodes: 1 });
    const { schedules } = test.cluster.node('n1').queue<string>('digests');
    test.work(test.cluster.node('n1'));
    await schedules.set('ada', '4 0 * * *', 'x');
    await schedules.pause('ada');
    await test.until(2);
    await schedules.resume('ada');
    await test.until(3);
    await schedules.set('ada', '1 0 * * *', 'x');
    await test.until(5);
    expect([test.runs, (await schedules.get('ada'))?.nextAt]).toEqual([
      [],
      new Date(MIDNIGHT + DAY + MINUTE),
    ]);
  });

  it('returns options with which it can be set again', async () => {
    await using test = await start({ nodes: 1 });
    const { schedules } = test.cluster.node('n1').queue('digests', { priority: 3 });
    for (const options of [
      { priority: 0, backoff: 0 },
      { attempts: 9, leaseMs: 500, maxLostLeases: 2, timeLimitMs: 7, keepResultMs: 8, missed: 'skip' },
      { backoff: { delayMs: 10, maxDelayMs: 90, jitter: 0.29 }, graceMs: 5_000, overlap: 'latest' },
    ] as const) {
      await schedules.set('ada', { everyMs: 1_001, startAt: MIDNIGHT + DAY }, 'x', options);
      const found = await schedules.get('ada');
      expect(found).toMatchObject({ options, expression: '@every 1001ms from 2031-01-02T00:00:00.000Z' });
      expect((await schedules.set('ada', `${found?.expression}`, found?.value, found?.options)).changed).toBe(
        false,
      );
    }
  });

  it('checks a whole bulk call before it stores anything', async () => {
    await using test = await start({ nodes: 1 });
    const { schedules } = test.cluster.node('n1').queue('digests');
    const valid = { id: 'ada', expression: '@daily', value: 1 };
    for (const [fault, message] of [
      [{ id: '' }, 'the length of the id of a schedule'],
      [{ id: 7 }, 'the id of a schedule is the number 7'],
      [{ expression: '61 * * * *' }, 'queue digests: schedule ada: invalid expression'],
      [{ expression: undefined }, 'the expression is undefined'],
      [{ expression: { everyMs: 999 } }, 'everyMs is 999'],
      [{ expression: { everyMs: MIDNIGHT } }, 'at most 3,650 days'],
      [{ expression: { everyMs: '400000000000' } }, 'at most 3,650 days'],
      [{ expression: { every: DAY } }, 'did you mean everyMs?'],
      [{ expression: { everyMs: DAY, startAt: 'soon' } }, 'startAt is the string soon'],
      [{ expression: { everyMs: DAY, startAt: new Date(-1) } }, 'in 1970 or later'],
      [{ expression: '@every day' }, "such as '@every 90m'"],
      [{ expression: { everyMs: DAY }, timeZone: 'Europe/Berlin' }, 'omitted for an interval'],
      [{ tz: 'UTC' }, 'did you mean timeZone?'],
      [{ overlap: true }, 'overlap is the boolean true'],
      [{ value: undefined }, 'cannot be stored'],
      [{ value: 'x'.repeat(1_100_000) }, 'the size of the value'],
    ] as const)
      await expect(schedules.setAll([valid, { ...valid, ...fault } as never])).rejects.toThrow(message);
    expect(await schedules.get('ada')).toBeUndefined();
  });

  it('runs in a process of its own', async () => {
    await using smalti = await openSmalti({});
    const queue = smalti.queue<string>('digests');
    await queue.schedules.set('ada', '* * * * * *', 'x');
    const job = await queue.take();
    expect([job?.value, job?.schedule?.id]).toEqual(['x', 'ada']);
    await job?.done();
  });
});
