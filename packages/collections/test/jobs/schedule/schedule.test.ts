import { beforeAll, describe, expect, it } from 'vitest';
import type { ScheduleOptions } from '../../../src/index.ts';
import { backend } from '../../backend.ts';
import {
  type LockHarness,
  type Process,
  pause,
  threeProcesses,
  warningsOf,
} from '../../locks/lock-harness.ts';
import { collectAll } from '../../support.ts';

const EVERY_10_S = '*/10 * * * * *';
/** The group time at which the test harness starts, in seconds. */
const START = 1_000;

/** Runs a schedule. Appends the time of each run to `runs`, in seconds since the start of the test. */
function run(
  process: Process,
  runs: number[],
  expression = EVERY_10_S,
  options: ScheduleOptions = {},
): Promise<void> {
  return process.collections.schedule('report', expression, options, ({ value }) => {
    runs.push(value.scheduledAt.getTime() / 1_000 - START);
  });
}

function until({ sim }: LockHarness, second: number): Promise<void> {
  return sim.runFor(second * 1_000 - sim.now);
}

// The first call loads the calendar module, which takes real time.
beforeAll(() => run(threeProcesses().a, [], EVERY_10_S, { signal: AbortSignal.abort() }));

describe('a schedule', () => {
  it('runs each occurrence once on three processes, while they crash one by one', async () => {
    const { harness, a, b, c } = threeProcesses();
    const runs: number[] = [];
    for (const each of [a, b, c]) void run(each, runs);
    await until(harness, 25);
    a.node.kill();
    await until(harness, 45);
    b.node.kill();
    await until(harness, 125);
    expect(runs).toEqual([10, 20, 30, 40, 50, 60, 70, 80, 90, 100, 110, 120]);
    expect(harness.log.filter((op) => op === 'declare').length).toBeLessThan(13);
    expect(await harness.sim.complete(collectAll(c.collections.schedules()))).toMatchObject([
      {
        name: 'report',
        queue: 'schedule:report',
        expression: EVERY_10_S,
        timeZone: 'UTC',
        nextAt: new Date(1_130_000),
      },
    ]);
  });

  it.each([
    ['once', [10, 20, 90, 100, 110]],
    ['skip', [10, 90, 100, 110]],
  ] as const)(
    'makes up for missed occurrences by the policy %s, and for all within the grace period',
    async (missed, expected) => {
      const { harness, a, b } = threeProcesses();
      const runs: number[] = [];
      void run(a, runs, EVERY_10_S, { missed, graceMs: 20_000 });
      await until(harness, 15);
      await harness.sim.complete(a.collections.close());
      await until(harness, 105);
      void run(b, runs, EVERY_10_S, { missed, graceMs: 20_000 });
      await until(harness, 115);
      expect(runs).toEqual(expected);
    },
  );

  it('follows the newest declaration although an old replica restarts, and the old one after a rollback', async () => {
    const { harness, a, b, c } = threeProcesses();
    const runs: number[] = [];
    void run(a, runs);
    await until(harness, 12);
    void run(b, runs, '5,35 * * * * *');
    await until(harness, 20);
    a.node.kill();
    void run(c, runs);
    await until(harness, 60);
    b.node.kill();
    await until(harness, 135);
    // The test starts at second 40 of a minute. The newer declaration of the schedule lapses about 60 seconds
    // after its last refresh, and the older one then catches up.
    expect(runs).toEqual([10, 25, 55, 60, 70, 80, 90, 100, 110, 120, 130]);
  });

  it.each([
    [90, 95],
    [95, 90],
  ])(
    'keeps the newest declaration through an outage, if the old replica returns at %i s and the new one at %i s',
    async (oldAt, newAt) => {
      const { harness, a, b } = threeProcesses();
      const runs: number[] = [];
      void run(a, runs, '* * * * * *');
      await until(harness, 0.5);
      void run(b, runs, '0 * * * * *');
      await until(harness, 10);
      for (let second = 10; second < 210; second++) {
        [a.isCut, b.isCut] = [second < oldAt, second < newAt];
        await until(harness, second + 1);
      }
      expect(runs).toEqual([20, 80, 140, 200]);
    },
  );

  it('accepts its options after the handler', async () => {
    const { sim, a } = threeProcesses();
    void a.collections.schedule('report', '@daily', () => {}, { timeZone: 'Asia/Tokyo' });
    await sim.runFor(500);
    expect(await sim.complete(collectAll(a.collections.schedules()))).toMatchObject([
      { timeZone: 'Asia/Tokyo' },
    ]);
  });

  it.each([
    [['@daily', () => {}], 'call schedule(name, expression, handler)'],
    [['report', '@daily'], 'the handler is undefined'],
    [['report', '@daily', {}], 'the handler is undefined'],
  ])('names the argument that is missing from %j', async (given, message) => {
    await expect(
      threeProcesses().a.collections.schedule(...(given as [never, never, never])),
    ).rejects.toThrow(message);
  });

  it('does not overlap its runs', async () => {
    const { harness, a, b } = threeProcesses();
    const starts: number[] = [];
    for (const each of [a, b])
      void each.collections.schedule('slow', '* * * * * *', () =>
        pause(each, 2_500).then(() => starts.push(harness.sim.now)),
      );
    await until(harness, 9);
    expect(starts.map((time) => Math.floor(time / 500) / 2)).toEqual([3.5, 6, 8.5]);
  });

  // A client's node admits no command below machine version 7.
  it.runIf(!backend.isClient)(
    'waits for a rolling upgrade, and stays stored until it is removed',
    async () => {
      const { harness, sim, a, b } = threeProcesses();
      const [runs, stop] = [[] as number[], new AbortController()];
      harness.version = 3;
      const running = run(a, runs, EVERY_10_S, { signal: stop.signal });
      await until(harness, 15);
      harness.version = 7;
      await until(harness, 25);
      stop.abort();
      await sim.complete(running);
      expect([runs, a.warnings.length, warningsOf(a)]).toEqual([
        [20],
        1,
        expect.stringContaining('needs version 4'),
      ]);
      expect((await sim.complete(b.collections.unschedule('report'))).changed).toBe(true);
      expect(await sim.complete(collectAll(b.collections.schedules()))).toEqual([]);
    },
  );

  it.each([
    ['61 * * * *', {}, 'invalid expression "61 * * * *"'],
    ['2027-01-01T00:00:00', {}, 'a date is not a cron expression'],
    ['0 0 30 2 *', {}, 'no date matches it'],
    ['0 0 0 1 1 * 2030', {}, 'it has 7 fields'],
    ['@daily', { timeZone: 'Mars/Olympus' }, 'invalid time zone "Mars/Olympus"'],
    ['@daily', { missed: 'all' }, 'missed is the string all'],
  ])('rejects %s with %j', async (expression, options, message) => {
    await expect(run(threeProcesses().a, [], expression, options as never)).rejects.toThrow(message);
  });
});
