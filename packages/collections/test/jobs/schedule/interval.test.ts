import { beforeAll, describe, expect, it } from 'vitest';
import { warningsOf } from '../../locks/lock-harness.ts';
import { Group, HOUR_MS, loadCron, MIDNIGHT, MINUTE_MS } from './group.ts';

beforeAll(loadCron);

const everyMs = 1.5 * MINUTE_MS;

describe('a declared interval', () => {
  it.each([
    ['future', 4, [4, 5.5]],
    ['year 1970', -MIDNIGHT / MINUTE_MS, [1.5, 3, 4.5]],
    ['past', -2, [1, 2.5, 4, 5.5]],
  ])('counts from a start in the %s, however it is written', async (_, minute, runs) => {
    const group = new Group();
    const startAt = new Date(MIDNIGHT + minute * MINUTE_MS);
    const processes = [
      group.start({ everyMs, startAt }),
      group.start(`@every 90000ms from ${startAt.toJSON()}`),
    ];
    await group.until(5.9);
    expect([group.runs, processes.map(warningsOf)]).toEqual([runs, ['', '']]);
  });

  it.each([
    ['a restart', {}, [0, 1.5, 6, 7.5]],
    ['a deploy that skips missed runs', { missed: 'skip' }, [0, 6, 7.5]],
  ] as const)('keeps its default start through downtime and %s', async (_, options, offsets) => {
    const [group, stop] = [new Group(), new AbortController()];
    await group.until(1);
    group.start({ everyMs }, { signal: stop.signal });
    await group.until(3);
    stop.abort();
    await group.until(8.7);
    group.start({ everyMs }, options);
    await group.until(10.5);
    const [first = 0] = group.runs;
    expect(first).toBeCloseTo(2.5, 1);
    expect(group.runs).toEqual(offsets.map((offset) => expect.closeTo(first + offset, 6)));
  });

  it('counts from the time at which it has replaced a more frequent cron expression', async () => {
    const [group, stop] = [new Group(), new AbortController()];
    group.start('*/2 * * * *', { signal: stop.signal });
    await group.until(2.1);
    stop.abort();
    const change = new AbortController();
    group.start({ everyMs: 10 * MINUTE_MS }, { signal: change.signal });
    await group.until(14);
    change.abort();
    group.start({ everyMs: 15 * MINUTE_MS });
    await group.until(18);
    expect(group.runs.map(Math.floor)).toEqual([2, 12, 17]);
  });

  it.each(['a deploy', 'a rollback'])('does not run before the start that %s inherits', async (how) => {
    const [group, stop] = [new Group(), new AbortController()];
    if (how === 'a rollback') group.start({ everyMs });
    await group.until(0.2);
    group.start({ everyMs: HOUR_MS, startAt: MIDNIGHT + 6 * MINUTE_MS }, { signal: stop.signal });
    await group.until(1);
    stop.abort();
    if (how === 'a deploy') group.start({ everyMs });
    await group.until(8);
    expect(group.runs).toEqual([6, 7.5]);
  });

  it('runs the overdue occurrence of the cron expression that it replaces, and then waits one interval', async () => {
    const [group, stop] = [new Group(), new AbortController()];
    group.start('*/2 * * * *', { signal: stop.signal });
    await group.until(1);
    stop.abort();
    await group.until(5.1);
    group.start({ everyMs }, { graceMs: HOUR_MS });
    await group.until(7);
    expect(group.runs).toEqual([2, expect.closeTo(6.6, 1)]);
  });

  it('continues when the clocks are set back to before its default start', async () => {
    const group = new Group(6 * HOUR_MS);
    group.start({ everyMs });
    const [first = 0] = await group.runFor(2);
    group.setClocks(0);
    expect(await group.runFor(2)).toEqual([expect.closeTo(first - 360 + 1.5, 6)]);
  });
});
