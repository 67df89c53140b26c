import { beforeAll, describe, expect, expectTypeOf, it } from 'vitest';
import type { RecentRun, RunningSchedule, ScheduleInfo } from '../../../src/index.ts';
import { type Process, pause, warningsOf } from '../../locks/lock-harness.ts';
import { collectAll } from '../../support.ts';
import { Group, HOUR_MS, loadCron, MIDNIGHT, MINUTE_MS, QUEUE } from './group.ts';

beforeAll(loadCron);

const minuteOf = (date: Date | null): number => (Number(date) - MIDNIGHT) / MINUTE_MS;

async function readInfo(group: Group, { collections }: Process): Promise<ScheduleInfo> {
  return (await group.sim.complete(collectAll(collections.schedules())))[0] as ScheduleInfo;
}

function untilStored(group: Group, { stored }: RunningSchedule): Promise<void> {
  return group.sim.complete(stored ?? Promise.reject(new Error('the property stored is missing')));
}

function summarize({ outcome, scheduledAt, reason, skipped }: RecentRun): string {
  const more = skipped && `to ${minuteOf(skipped.lastAt)} (${skipped.count}${skipped.isAtLeast ? '+' : ''})`;
  return [outcome, minuteOf(scheduledAt), more, reason].filter(Boolean).join(' ');
}

describe('the option overlap', () => {
  it.each([
    ['queue', [1, 2, 3, 4, 5], "set overlap to 'skip' or 'latest'", undefined],
    ['skip', [1], "because overlap is 'skip'", 'skipped 2 to 5 (4) overlap'],
    ['latest', [5], "because overlap is 'latest'", 'skipped 1 to 4 (4) overlap'],
  ] as const)('%s decides what runs after a pause', async (overlap, runs, warning, skipped) => {
    const group = new Group();
    const process = group.start('* * * * *', { overlap });
    const queue = process.collections.queue(QUEUE);
    await group.sim.complete(queue.pause());
    await group.until(5.5);
    await group.sim.complete(queue.resume());
    expect(await group.runFor(0.1)).toEqual(runs);
    expect(warningsOf(process).split('\n')).toEqual([expect.stringContaining(warning)]);
    const info = await readInfo(group, process);
    expect([info.overlap, info.runs.map(summarize).find((run) => run.startsWith('skipped'))]).toEqual([
      overlap,
      skipped,
    ]);
  });

  it.each([
    ['skip', [1, 4, 7]],
    ['latest', [1, 3, 5]],
  ] as const)('%s leaves a run alone that outlasts the period', async (overlap, expected) => {
    const group = new Group();
    const [process, starts] = [group.process('a'), [] as number[]];
    void process.collections.schedule('report', '* * * * *', { overlap }, async ({ value, signal }) => {
      starts.push(minuteOf(value.scheduledAt));
      await pause(process, 2.4 * MINUTE_MS);
      signal.throwIfAborted();
    });
    await group.until(7.5);
    expect(starts).toEqual(expected);
  });

  it.each(['skip', 'queue'] as const)(
    '%s logs one warning while slow runs come and go, and another after a calm time',
    async (overlap) => {
      const group = new Group();
      const process = group.process('a');
      void process.collections.schedule('report', '* * * * *', { overlap }, async ({ value }) => {
        if ([1, 6, 11, 26].includes(minuteOf(value.scheduledAt))) await pause(process, 2.4 * MINUTE_MS);
      });
      await group.until(25);
      expect(warningsOf(process).split('\n')).toEqual([expect.stringContaining('overlap')]);
      await group.until(29);
      expect(warningsOf(process).split('\n')).toHaveLength(2);
    },
  );

  it('latest drops a backlog from before, but no run that was requested by hand', async () => {
    const group = new Group();
    const { collections } = group.start();
    const queue = collections.queue(QUEUE);
    await group.sim.complete(queue.pause());
    await group.until(3.5);
    await group.sim.complete(collections.runSchedule('report'));
    group.start('* * * * *', { overlap: 'latest' });
    await group.until(4.5);
    await group.sim.complete(queue.resume());
    expect(await group.runFor(0.1)).toEqual([expect.closeTo(3.5), 4]);
  });

  it('logs no pile while a schedule that was down catches up', async () => {
    const group = new Group();
    const first = group.start('*/5 * * * * *');
    await group.until(1.01);
    first.node.kill();
    await group.runFor(0.75);
    await group.sim.complete(group.process('operator').collections.queue(QUEUE).pause());
    const process = group.start('*/5 * * * * *');
    await group.runFor(0.01);
    expect(await group.sim.complete(process.collections.queue(QUEUE).size())).toBe(9);
    expect(warningsOf(process)).toBe('');
    // The first run that is on time finds the pile still there.
    await group.runFor(0.1);
    expect(warningsOf(process)).toContain('runs pile up: 10 have not ended');
  });

  it('logs a pile while group time is ahead of the calendar', async () => {
    const group = new Group(HOUR_MS);
    group.setClocks(0);
    const process = group.start();
    await group.sim.complete(process.collections.queue(QUEUE).pause());
    await group.until(5.5);
    expect(warningsOf(process)).toContain('runs pile up');
  });
});

describe('a run by hand', () => {
  it.each(['runSchedule', 'put'])('by %s waits for the active run, on any process', async (how) => {
    const group = new Group();
    const [a, b, starts] = [group.process('a'), group.process('b'), [] as number[]];
    for (const process of [a, b])
      void process.collections.schedule('report', '1 0 * * *', async () => {
        starts.push(minuteOf(new Date(group.time)));
        await pause(process, MINUTE_MS);
      });
    await group.until(1.5);
    const { collections } = a;
    const put = () => collections.queue(QUEUE).put({ scheduledAt: group.time }, { key: 'other' });
    await group.sim.complete(how === 'put' ? put() : collections.runSchedule('report'));
    await group.until(3.5);
    expect(starts).toEqual([expect.closeTo(1), expect.closeTo(2)]);
    expect(minuteOf((await readInfo(group, a)).nextAt)).toBe(24 * 60 + 1);
  });

  it('is refused for a name that does not exist', async () => {
    const group = new Group();
    const running = group.start().collections.runSchedule('reprot');
    await expect(group.sim.complete(running)).rejects.toThrow('queue schedule:reprot: schedule not found');
  });
});

describe('the recent runs', () => {
  it('show the last ten outcomes, and end with the schedule', async () => {
    const [group, stop] = [new Group(), new AbortController()];
    const process = group.process('a');
    const { collections } = process;
    let failures = 0;
    void collections.schedule('report', '* * * * *', { attempts: 1, signal: stop.signal }, ({ value }) => {
      if (minuteOf(value.scheduledAt) % 5 === 0 && failures++ < 2) throw new Error('no disk');
    });
    await group.until(11.5);
    const queue = collections.queue(QUEUE);
    const { runs } = await readInfo(group, process);
    expect([runs.length, ...runs.slice(0, 2).map(summarize)]).toEqual([
      10,
      'completed 11',
      'dead 10 Error: no disk',
    ]);
    await group.sim.complete(queue.retry(runs[1]?.jobId ?? null));
    await group.until(11.6);
    await group.sim.complete(queue.pause());
    await group.until(12.5);
    await group.sim.complete(
      queue.cancel((await group.sim.complete(collectAll(queue.list('waiting'))))[0]?.id ?? null),
    );
    const later = (await readInfo(group, process)).runs;
    expect(later.slice(0, 4).map(summarize)).toEqual([
      'cancelled 12',
      'completed 10',
      'completed 11',
      'completed 9',
    ]);
    expect(minuteOf(later[0]?.endedAt ?? null)).toBeCloseTo(12.5);
    stop.abort();
    await group.sim.complete(collections.unschedule('report'));
    await untilStored(
      group,
      collections.schedule('report', '@daily', () => {}),
    );
    expect((await readInfo(group, process)).runs).toEqual([]);
  });

  it.each([
    [
      'skip',
      28,
      ['skipped 10 to 25 (4) missed'],
      25,
      /^[^\n]* 4 occurrences from .*00:10:00.* to .*00:25:00.* skipped/,
    ],
    [
      'once',
      28,
      ['completed 10', 'skipped 15 to 25 (3) missed'],
      25,
      /00:10:00.* and 3 more .* one run makes up/,
    ],
    ['skip', 12, ['skipped 10 to 10 (1) missed'], 10, /the occurrence at .*00:10:00.* was missed/],
    ['skip', 43_203, ['skipped 10 to 43200 (101+) missed'], 43_200, /at least 101 occurrences/],
  ] as const)(
    'and a warning show what %s missed until minute %i',
    async (missed, backAt, runs, lastAt, warning) => {
      const group = new Group();
      const first = group.start('*/5 * * * *', { missed });
      await group.until(6);
      first.node.kill();
      group.setClocks((backAt - 6) * MINUTE_MS);
      const process = group.start('*/5 * * * *', { missed });
      await group.runFor(0.1);
      const info = await readInfo(group, process);
      expect([info.runs.map(summarize), minuteOf(info.lastAt)]).toEqual([[...runs, 'completed 5'], lastAt]);
      expect(warningsOf(process)).toMatch(warning);
    },
  );
});

describe('the property stored', () => {
  it('is not required of a mock or a subclass', () => {
    expectTypeOf<() => Promise<void>>().toExtend<Process['collections']['schedule']>();
  });

  it('resolves when the schedule outlives its process', async () => {
    const group = new Group();
    const process = group.process('a');
    await untilStored(
      group,
      process.collections.schedule('report', '1 0 * * *', () => {}),
    );
    process.node.kill();
    await group.until(5);
    group.start('1 0 * * *');
    expect(await group.runFor(0.1)).toEqual([1]);
  });

  it('resolves for a declaration that a newer one supersedes', async () => {
    const group = new Group();
    group.start('@daily');
    await group.runFor(0.1);
    group.start('@hourly');
    await group.runFor(0.1);
    const process = group.process('a');
    await untilStored(
      group,
      process.collections.schedule('report', '@daily', () => {}),
    );
    expect((await readInfo(group, process)).expression).toBe('@hourly');
  });

  it.each([
    [{ overlap: 'never' }, 'overlap is the string never'],
    [{ onTimeLimit: 'kill' }, 'onTimeLimit is the string kill'],
    [{ signal: AbortSignal.abort() }, 'aborted'],
  ])('rejects with %o, and nothing is stored', async (options, message) => {
    const group = new Group();
    const running = group.process('a').collections.schedule('report', '@daily', options as never, () => {});
    running.catch(() => {});
    await expect(untilStored(group, running)).rejects.toThrow(message);
    await group.runFor(0.1);
    expect(group.log).toEqual([]);
  });
});

it("onTimeLimit: 'abandon' lets later occurrences run beside a handler that hangs", async () => {
  const group = new Group();
  const starts: number[] = [];
  const options = { timeLimitMs: 5_000, attempts: 1, onTimeLimit: 'abandon' } as const;
  void group.process('a').collections.schedule('report', '* * * * *', options, ({ value }) => {
    if (starts.push(minuteOf(value.scheduledAt)) === 1) return new Promise(() => {});
    return undefined;
  });
  await group.until(3.5);
  expect(starts).toEqual([1, 2, 3]);
});

it('a dead run that is requeued holds back the next occurrence if overlap is skip', async () => {
  const group = new Group();
  const [process, starts] = [group.process('a'), [] as number[]];
  void process.collections.schedule(
    'report',
    '* * * * *',
    { overlap: 'skip', attempts: 1 },
    async ({ value }) => {
      if (starts.push(minuteOf(value.scheduledAt)) === 1) throw new Error('no');
      if (starts.length === 2) await pause(process, 80_000);
    },
  );
  await group.until(1.3);
  const [{ jobId = '' } = {}] = (await readInfo(group, process)).runs;
  await group.sim.complete(process.collections.queue(QUEUE).retry(jobId));
  await group.until(3.5);
  expect(starts).toEqual([1, 1, 3]);
});
