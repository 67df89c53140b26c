import { beforeAll, describe, expect, it } from 'vitest';
import { warningsOf } from '../../locks/lock-harness.ts';
import { collectAll } from '../../support.ts';
import { Group, HOUR_MS, loadCron, MIDNIGHT, MINUTE_MS } from './group.ts';

beforeAll(loadCron);

describe('after the clocks are set back', () => {
  it('a new schedule runs at the time that it names, once on three processes', async () => {
    const group = new Group(2 * HOUR_MS);
    group.setClocks(0);
    const processes = [group.start(), group.start(), group.start()];
    expect(await group.runFor(3)).toEqual([1, 2, 3]);
    expect(processes.map(warningsOf)).toEqual(['', '', '']);
  });

  it('a schedule that has not run yet starts from the present, even two seconds before its first run', async () => {
    const group = new Group(2 * HOUR_MS);
    group.start();
    await group.runFor(0.8);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual([1, 2]);
  });

  it('by a little, no occurrence runs twice, even if the declaration changes', async () => {
    const group = new Group();
    const process = group.start();
    expect(await group.runFor(3)).toEqual([1, 2, 3]);
    group.setClocks(-3 * MINUTE_MS);
    expect(await group.runFor(1)).toEqual([]);
    expect(warningsOf(process)).toMatch(
      /^[^\n]*set back by 180 s, so the schedule continues after 2027-01-11T00:03:00.000Z[^\n]*$/,
    );
    group.start('* * * * *', { graceMs: 5_000 });
    expect(await group.runFor(4)).toEqual([4, 5]);
  });

  it.each([
    [3 * HOUR_MS, [], 'has already run'],
    [3 * HOUR_MS + 2 * MINUTE_MS, [3, 4], 'occurrences may repeat'],
    [365 * 24 * HOUR_MS, [3, 4], 'occurrences may repeat'],
  ])('by %i ms, a schedule that has run continues with %j', async (aheadMs, runs, warning) => {
    const group = new Group(aheadMs);
    const process = group.start();
    expect(await group.runFor(2)).toHaveLength(2);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual(runs);
    expect(warningsOf(process).split('\n')).toEqual([expect.stringContaining(warning)]);
  });

  it('by days, an occurrence that the wrong clock made up for runs again at its time', async () => {
    const group = new Group();
    group.start('2 0 * * *');
    await group.runFor(0.5);
    group.setClocks(73 * HOUR_MS);
    expect(await group.runFor(0.5)).toEqual([2]);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual([2]);
  });

  it('an occurrence that the wrong clock skipped still runs', async () => {
    const group = new Group();
    group.start('2 0 * * *', { missed: 'skip' });
    await group.runFor(0.5);
    group.setClocks(2 * HOUR_MS);
    expect(await group.runFor(0.5)).toEqual([]);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual([2]);
  });

  it('by days and then forward again, no occurrence is made up for that has run', async () => {
    const group = new Group();
    group.start('1,3 0 * * *');
    expect(await group.runFor(1)).toEqual([1]);
    group.setClocks(-72 * HOUR_MS - 10 * MINUTE_MS);
    await group.runFor(0.5);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual([3]);
  });

  it('by days and then forward again, an occurrence that passed meanwhile is made up for', async () => {
    const group = new Group();
    group.start('1,2 0 * * *');
    expect(await group.runFor(1)).toEqual([1]);
    group.setClocks(-72 * HOUR_MS - 10 * MINUTE_MS);
    await group.runFor(3);
    group.setClocks(0);
    expect(await group.runFor(0.5)).toEqual([2]);
  });

  it('a deploy does not run an occurrence that is due only in group time', async () => {
    const group = new Group(5 * HOUR_MS);
    group.setClocks(0);
    group.start('2 0 * * *');
    await group.runFor(0.5);
    group.start('2 0 * * *', { graceMs: 5_000 });
    expect([await group.runFor(1), await group.runFor(1)]).toEqual([[], [2]]);
  });

  it('jobs, queues and schedules show dates by the calendar', async () => {
    const group = new Group(2 * HOUR_MS);
    group.setClocks(0);
    const { collections } = group.start();
    const queue = collections.queue('mail');
    const look = async () => {
      await queue.put('now');
      const { id } = await queue.put('later', { delayMs: 30_000 });
      const [job, { oldestWaitingAt }] = [await queue.status(id), await queue.stats()];
      return [
        job?.createdAt,
        job?.dueAt,
        oldestWaitingAt,
        (await collectAll(collections.schedules()))[0]?.nextAt,
      ];
    };
    await group.sim.runFor(100);
    const dates = await group.sim.complete(look());
    expect(dates.map((date) => Math.round((Number(date) - MIDNIGHT) / 1_000))).toEqual([10, 40, 10, 60]);
  });
});

describe('in a log that also has the commands of a process of release 0.3.0', () => {
  it('each occurrence runs once after a small correction: early while that process lives, and then on time', async () => {
    const group = new Group(2 * MINUTE_MS);
    group.start();
    expect(await group.runWithOldProcess(1)).toEqual([3]);
    group.setClocks(0);
    expect(await group.runWithOldProcess(2)).toEqual([4, 5]);
    expect([await group.runFor(2), await group.runFor(2)]).toEqual([[], [6, 7]]);
  });

  it.each([2, 5])(
    'that process catches up once if it joins when the calendar offset is %i hours',
    async (hours) => {
      const group = new Group(hours * HOUR_MS);
      group.setClocks(0);
      group.start();
      expect(await group.runFor(1.25)).toEqual([1]);
      const early = hours * 60;
      expect(await group.runWithOldProcess(1)).toEqual([2, early + 1, early + 2]);
    },
  );

  it('the two do not undo each other after a large correction, and the calendar applies once that process has stopped', async () => {
    const group = new Group(5 * HOUR_MS);
    group.start();
    expect(await group.runWithOldProcess(2)).toEqual([301, 302]);
    group.setClocks(0);
    expect(await group.runWithOldProcess(2)).toEqual([303, 304]);
    expect(await group.runFor(3)).toEqual([6, 7]);
  });
});
