import type { App } from '../app.ts';
import type { Workload } from '../plan.ts';

const PERIOD_MS = 5_000;
const CRON_EXPRESSION = '*/5 * * * * *';
/** The expressions between which a schedule changes. They share some occurrences. */
const ALTERNATING_CRONS = ['*/4 * * * * *', '*/6 * * * * *', '10 * * * * *'];
const INTERVAL = { everyMs: 7_001 };
/** Calendar time may differ from the true time by this much while all clocks are right. */
const MAX_CALENDAR_ERROR_MS = 2_000;
const OVERLAP_POLICIES = ['queue', 'skip', 'latest'] as const;
const GRACE_MS = 600_000;
const MANY_ATTEMPTS = { leaseMs: 5_000, attempts: 1_000, maxLostLeases: 1_000 };
/** After the clocks were set back by more than this, the manual allows occurrences to repeat. */
const MAX_CORRECTION_MS = 3 * 3_600_000;

/**
 * Runs a declared and a stored schedule that never change, and two more that do: each process declares its
 * own version of one, so that every restart is a deploy or a rollback, and sets the other again and again. A
 * fifth schedule is also run by hand. Two intervals without a start keep changing their options, and
 * short-lived schedules are paused and resumed.
 */
export const workload: Workload = {
  situations: ['call occurrence', 'call resume schedule'],
  // An hour of occurrences would only lengthen the run.
  excludes: ['session-expiry'],
  create(cluster) {
    const { world, prefix } = cluster;
    /** The job of each occurrence, by schedule. */
    const jobs = new Map<string, Map<number, string>>();
    const [requested, ran] = [new Set<string>(), new Set<string>()];
    /** The true times between which a schedule was certainly paused. */
    const pauses = new Map<string, readonly [from: number, until: number]>();
    let pausedCount = 0;
    let isStored = false;
    const digestsOf = ({ smalti }: App) => smalti.queue<string>(`${prefix}digests`, MANY_ATTEMPTS);

    const checkTime = (schedule: string, at: number): void => {
      const [first = at] = jobs.get(schedule)?.keys() ?? [];
      if (schedule.includes('interval') && (at - first) % INTERVAL.everyMs !== 0)
        world.fail('intervals-do-not-drift', `two occurrences of ${schedule} are ${at - first} ms apart`);
      const [from = 0, until = 0] = pauses.get(schedule) ?? [];
      if (
        cluster.maxClockErrorMs === 0 &&
        at > from + MAX_CALENDAR_ERROR_MS &&
        at < until - MAX_CALENDAR_ERROR_MS
      )
        world.fail(
          'paused-schedules-put-no-jobs',
          `${schedule} has made up for ${new Date(at).toISOString()}`,
        );
    };
    const run = async (app: App, schedule: string, id: string, scheduledAt: Date): Promise<void> => {
      const known = jobs.get(schedule) ?? new Map<number, string>();
      const earlier = known.get(scheduledAt.getTime()) ?? id;
      if (earlier !== id && cluster.maxClockErrorMs <= MAX_CORRECTION_MS)
        world.fail(
          'one-job-per-occurrence',
          `${scheduledAt.toISOString()} of ${schedule} has the jobs ${earlier} and ${id}`,
        );
      const isLate = !known.has(scheduledAt.getTime()) && scheduledAt.getTime() < Math.max(...known.keys());
      if (schedule === 'tick' && isLate && cluster.maxClockErrorMs <= MAX_CORRECTION_MS)
        world.fail(
          'one-job-per-occurrence',
          `${scheduledAt.toISOString()} of ${schedule} has run out of order`,
        );
      checkTime(schedule, scheduledAt.getTime());
      jobs.set(schedule, known.set(scheduledAt.getTime(), id));
      world.count('call occurrence');
      await app.sleep(app.random.between(0, 300));
    };
    const declare = (app: App, name: string, expression: string | typeof INTERVAL, options: object) =>
      app.smalti.schedule(prefix + name, expression, { ...MANY_ATTEMPTS, ...options }, ({ id, value }) =>
        run(app, name, id, value.scheduledAt),
      );
    const work = (app: App) =>
      digestsOf(app).work(
        async ({ id, value, schedule }) => {
          if (schedule?.id !== value)
            world.fail('one-job-per-occurrence', `a job of ${schedule?.id} has the value ${value}`);
          // A run that outlasts the period makes the next one wait, where `latest` could replace it.
          else if (value === 'by hand') await app.sleep(PERIOD_MS).then(() => ran.add(id));
          else await run(app, value, id, schedule.scheduledAt);
        },
        { concurrency: 3 },
      );
    const store = async (app: App): Promise<void> => {
      const { schedules } = digestsOf(app);
      const entryOf = (id: string, expression: string, options: object) => ({
        id,
        value: id,
        expression,
        ...options,
      });
      await schedules.setAll([
        entryOf('stored', CRON_EXPRESSION, { graceMs: GRACE_MS }),
        entryOf('stored and changing', app.random.pick(ALTERNATING_CRONS), {
          overlap: app.random.pick(OVERLAP_POLICIES),
        }),
        entryOf('by hand', CRON_EXPRESSION, { overlap: 'latest' }),
      ]);
      isStored = true;
      requested.add(`${(await schedules.runNow('by hand')).id}`);
    };
    /** Each pause has a schedule of its own, so that no late call of an earlier round can end it. */
    const storeAndPause = async (app: App): Promise<void> => {
      const { schedules } = digestsOf(app);
      const id = `paused interval ${pausedCount++}`;
      await schedules.set('stored interval', INTERVAL, 'stored interval', {
        overlap: app.random.pick(OVERLAP_POLICIES),
      });
      await schedules.set(id, INTERVAL, id);
      await app.sleep(app.random.between(0, 1.5 * INTERVAL.everyMs));
      await schedules.pause(id);
      const [from, before] = [world.wallNow, await schedules.get(id)];
      await app.sleep(1.5 * INTERVAL.everyMs);
      if (Number((await schedules.get(id))?.lastAt) > Number(before?.lastAt))
        world.fail('paused-schedules-put-no-jobs', `${id} has fired while it was paused`);
      pauses.set(id, [from, world.wallNow]);
      await schedules.resume(id);
      world.count('call resume schedule');
      await app.sleep(INTERVAL.everyMs);
      await schedules.delete(id);
    };
    const missingIn = (schedule: string, end: number): string | null => {
      const known = jobs.get(schedule);
      if (known === undefined) return `no occurrence of ${schedule} has run`;
      for (let time = Math.min(...known.keys()); time < end; time += PERIOD_MS)
        if (!known.has(time)) return `${new Date(time).toISOString()} of ${schedule} has not run`;
      return null;
    };

    /** A schedule that is declared while memory is full must run, and so must one that was stored before. */
    const runWhileFull = async (app: App): Promise<void> => {
      const cleanups = app.smalti.queue(`${prefix}cleanups`);
      const waiting = new Set(['declared', 'stored']);
      await cleanups.schedules.set('stored', CRON_EXPRESSION, 0);
      const free = cluster.fillMemory([world.random.pick(cluster.durable)]);
      await world.sleep(2_000);
      await cleanups.schedules.pause('stored');
      await cleanups.schedules.resume('stored');
      const since = world.wallNow;
      void app.attempt(
        app.smalti.schedule(`${prefix}cleanup`, CRON_EXPRESSION, () => void waiting.delete('declared')),
      );
      void app.attempt(
        cleanups.work(({ schedule }) => Number(schedule?.scheduledAt) > since && waiting.delete('stored')),
      );
      await world.eventually('full-memory-drains', 30_000, () =>
        waiting.size === 0 ? null : `the ${[...waiting].join(' and the ')} schedule has not run`,
      );
      free();
      await world.sleep(2_000);
    };

    return {
      run: (app) =>
        Promise.all([
          declare(app, 'tick', CRON_EXPRESSION, { graceMs: GRACE_MS }),
          declare(app, 'changing', app.random.pick(ALTERNATING_CRONS), {
            overlap: app.random.pick(OVERLAP_POLICIES),
          }),
          declare(app, 'interval', INTERVAL, { overlap: app.random.pick(OVERLAP_POLICIES) }),
          work(app),
          app.loop(30_000, () => storeAndPause(app)),
          app.loop(30_000, () => store(app)),
        ]),
      async check(app) {
        const end = world.wallNow;
        if (cluster.maxClockErrorMs < GRACE_MS / 2)
          for (const schedule of isStored ? ['tick', 'stored'] : ['tick'])
            await world.eventually('one-job-per-occurrence', 60_000, () => missingIn(schedule, end));
        // The runs that were requested by hand take a period each, one after another.
        await world.eventually('one-job-per-occurrence', 60_000 + requested.size * PERIOD_MS, () => {
          const lost = [...requested].find((id) => !ran.has(id));
          return lost === undefined ? null : `the run ${lost} was requested by hand, but has not run`;
        });
        let errorMs: number | null = null;
        void app.attempt(
          app.smalti.schedule(`${prefix}new`, CRON_EXPRESSION, ({ value }) => {
            errorMs = value.scheduledAt.getTime() - world.wallNow;
          }),
        );
        await world.eventually('schedules-follow-clocks', 60_000, () =>
          errorMs !== null && Math.abs(errorMs) < MAX_CALENDAR_ERROR_MS
            ? null
            : `a new schedule runs ${errorMs} ms early`,
        );
        if (cluster.shape.hasMemoryLimit) await runWhileFull(app);
        if (!isStored) return;
        await world.eventually('schedules-follow-clocks', 60_000, async () => {
          const nextAt = (await app.attempt(digestsOf(app).schedules.get('stored')))?.nextAt;
          // After a small correction, a schedule pauses until the clocks have passed its last run.
          const aheadMs = Number(nextAt) - world.wallNow;
          return aheadMs > -PERIOD_MS && aheadMs < MAX_CORRECTION_MS + 120_000
            ? null
            : `a stored schedule is due in ${aheadMs} ms`;
        });
      },
    };
  },
};
