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

  it('checks a whole bulk call before it stores anything', async () => {
    await using test = await start({ nodes: 1 });
    const { schedules } = test.cluster.node('n1').queue('digests');
    const valid = { id: 'ada', expression: '@daily', value: 1 };
    for (const [fault, message] of [
      [{ id: '' }, 'the length of the id of a schedule'],
      [{ id: 7 }, 'the id of a schedule is the number 7'],
      [{ expression: '61 * * * *' }, 'queue digests: schedule ada: invalid expression'],
      [{ expression: undefined }, 'the expression is undefined'],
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
