import { beforeAll, describe, expect, it } from 'vitest';
import type { ScheduleOptions } from '../../../src/index.ts';
import { warningsOf } from '../../locks/lock-harness.ts';
import { Group, loadCron } from './group.ts';

beforeAll(loadCron);

type Declaration = readonly [expression: string, options?: ScheduleOptions];

const SKIP = { missed: 'skip' } as const;
const AT_5: Declaration = ['5 0 * * *'];
const AT_10: Declaration = ['10 0 * * *'];
const SKIP_5: Declaration = ['5 0 * * *', SKIP];
const SKIP_10: Declaration = ['10 0 * * *', SKIP];
const EVERY_2: Declaration = ['*/2 * * * *'];
const END = 12.5;

/** Times are minutes after midnight. The old declaration is made at 00:00:10. */
describe('a deploy', () => {
  const DOWN = 1.5;

  it.each<[string, Declaration, Declaration, at: number, running: number[], afterDowntime: number[]]>([
    ['postpones a run that is still ahead', AT_5, AT_10, 2, [10], [10]],
    ['postpones a run that was due', AT_5, AT_10, 7, [5, 10], [5, 10]],
    ['postpones a run to a time that has passed', AT_5, AT_10, 12, [5], [5]],
    ['postpones a run and skips missed ones', AT_5, SKIP_10, 12, [5], []],
    ['postpones a run to a time within the grace period', AT_5, SKIP_10, 10.5, [5], [10]],
    ['brings a run forward to a time that is ahead', AT_10, AT_5, 2, [5], [5]],
    ['brings a run forward into the past', AT_10, AT_5, 7, [5], [5]],
    ['brings a run forward into the past and skips missed ones', AT_10, SKIP_5, 7, [], []],
    ['brings a run forward into the grace period', AT_10, SKIP_5, 5.5, [5], [5]],
    ['brings a run forward that was due', AT_10, AT_5, 12, [10], [10]],
    ['brings a run forward to before the schedule existed', AT_10, ['0 0 * * *'], 2, [], []],
    ['changes the time zone', AT_10, ['5 1 * * *', { timeZone: 'Europe/Berlin' }], 7, [5], [5]],
    [
      'changes the time zone of a run that was due',
      ['5 9 * * *', { timeZone: 'Asia/Tokyo' }],
      AT_10,
      7,
      [5, 10],
      [5, 10],
    ],
    ['writes the same times differently', AT_5, ['0 5 0 * * *'], 7, [5], [5]],
    ['makes a monthly run frequent', ['0 3 1 * *'], ['*/5 * * * *'], 7, [10], [10]],
    ['makes a frequent run daily', EVERY_2, AT_5, 7, [2, 4, 6], [2]],
    [
      'changes only graceMs',
      EVERY_2,
      [EVERY_2[0], { graceMs: 240_000 }],
      9,
      [2, 4, 6, 8, 10, 12],
      [2, 6, 8, 10, 12],
    ],
    ["changes only missed, to 'skip'", AT_5, SKIP_5, 7, [5], []],
    ["changes only missed, to 'once'", SKIP_5, AT_5, 7, [5], [5]],
    ['changes only overlap', AT_5, [AT_5[0], { overlap: 'skip' }], 7, [5], [5]],
    ['changes nothing', AT_5, AT_5, 7, [5], [5]],
  ])('%s', async (_, before, after, at, running, afterDowntime) => {
    const runsIf = async (stopsAt: number): Promise<number[]> => {
      const group = new Group();
      const old = group.start(...before);
      await group.until(stopsAt);
      old.node.kill();
      await group.until(at);
      group.start(...after);
      await group.until(END);
      return group.runs;
    };
    expect([await runsIf(at), await runsIf(DOWN)]).toEqual([running, afterDowntime]);
  });
});

describe('a rollback', () => {
  it.each<[string, old: Declaration, withdrawn: Declaration, at: number, runs: number[]]>([
    ['long before either time', AT_5, AT_10, 2, [5]],
    ['in the minute before the old time', AT_5, AT_10, 4.9, [5]],
    ['in that minute, with missed runs skipped', SKIP_5, SKIP_10, 4.9, [5]],
    ['between the two times', AT_5, AT_10, 7, [5]],
    ['between the two times, with missed runs skipped', SKIP_5, SKIP_10, 7, []],
    ['in the minute before the later time', AT_5, AT_10, 9.9, [10]],
    ['after both times', AT_5, AT_10, 10.5, [10]],
    ['of an earlier time, long before it', AT_10, AT_5, 2, [10]],
    ['of an earlier time, in the minute before it', AT_10, AT_5, 4.9, [10]],
    ['of an earlier time that has run', AT_10, AT_5, 7, [5, 10]],
    ['to a frequent schedule', EVERY_2, ['0 3 * * *'], 5.9, [6, 8, 10, 12]],
    ['between schedules that share occurrences', EVERY_2, ['*/4 * * * *'], 4.1, [4, 6, 8, 10, 12]],
    ['of only an option', AT_5, SKIP_5, 4.9, [5]],
  ])('%s', async (_, old, withdrawn, at, runs) => {
    const group = new Group();
    group.start(...old);
    await group.until(1);
    const canary = group.start(...withdrawn);
    await group.until(at);
    canary.node.kill();
    await group.until(END);
    expect(group.runs).toEqual(runs);
  });

  it.each<[old: Declaration, withdrawn: Declaration, backAt: number, runs: number[]]>([
    [AT_5, AT_10, 7, [5]],
    [AT_5, AT_10, 11, [10]],
    [AT_10, AT_5, 7, [5, 10]],
    [SKIP_10, SKIP_5, 7, [10]],
  ])('from %j and %j after an outage until minute %i runs %j', async (old, withdrawn, backAt, runs) => {
    const group = new Group();
    const process = group.start(...old);
    await group.until(1);
    const canary = group.start(...withdrawn);
    await group.until(2);
    canary.node.kill();
    process.isCut = true;
    await group.until(backAt);
    process.isCut = false;
    await group.until(END);
    expect(group.runs).toEqual(runs);
  });
});

describe('two schedules with one name', () => {
  it.each([
    ['4 * * * *', 'with another declaration ("2 * * * *")'],
    ['2 * * * *', 'with another handler'],
  ])('in one process are refused, and the first goes on: %s', async (second, message) => {
    const group = new Group();
    const process = group.start('2 * * * *');
    await expect(process.collections.schedule('report', second, () => {})).rejects.toThrow(message);
    await group.until(5);
    expect(group.runs).toEqual([2]);
  });

  it('cause no warning if the first was stopped', async () => {
    const [group, stop] = [new Group(), new AbortController()];
    const process = group.start('2 * * * *', { signal: stop.signal });
    await group.runFor(0.1);
    stop.abort();
    void process.collections.schedule('report', '4 * * * *', () => {});
    await group.runFor(3);
    expect(warningsOf(process)).toBe('');
  });

  it('in two processes cause one warning, once a deploy would have ended', async () => {
    const group = new Group();
    const older = group.start(...AT_5);
    await group.runFor(0.1);
    const newer = group.start(...AT_10);
    await group.runFor(1.5);
    expect(warningsOf(older)).toBe('');
    await group.runFor(5);
    expect([warningsOf(older).split('\n'), warningsOf(newer)]).toEqual([
      [expect.stringContaining('"5 0 * * *" does not apply')],
      '',
    ]);
  });
});
