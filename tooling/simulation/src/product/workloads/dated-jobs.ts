import type { App } from '../app.ts';
import { pushGroupTimeAhead } from '../faults/clock-jumps.ts';
import type { Workload } from '../plan.ts';
import { CALENDAR_SETTLE_MS } from '../wall-clocks.ts';
import { MAX_RECOVERY_MS } from '../world.ts';

/**
 * The calendar offset outlasts the outages of most runs, and is too small to make a schedule miss an
 * occurrence.
 */
const OFFSET_MS = 120_000;
/** The jobs that are put before the faults have their dates at this interval. */
const INTERVAL_MS = 4_000;
const JOBS_BEFORE_FAULTS = 20;
/** The calendar lags the clocks by up to 250 ms and a round trip, and alarms are rounded up to 250 ms. */
const MAX_LATE_MS = 750;

interface DatedJob {
  readonly runAt: number;
  /** The virtual time at which `put` was called. */
  readonly putAt: number;
}

/**
 * Puts jobs for dates while group time is ahead of the clocks, before the faults and during them. No job may
 * start early, or stay delayed.
 */
export const workload: Workload = {
  situations: ['dated job after an outage', 'call overdue status'],
  isDemandedBy: ({ hasDatedJobs }) => hasDatedJobs === true,
  faults: { outage: {} },
  create(cluster) {
    const { world, prefix, calm } = cluster;
    const { sim, clocks } = world;
    const queueOf = ({ smalti }: App) =>
      smalti.queue<DatedJob>(`${prefix}appointments`, {
        leaseMs: 5_000,
        attempts: 1_000,
        maxLostLeases: 1_000,
      });
    /** The acknowledged jobs, and the ids of all that have started. */
    const [jobs, started] = [new Map<string, DatedJob>(), new Set<string>()];
    const unstarted = () => [...jobs].filter(([id]) => !started.has(id));
    let [lastOutageAt, hasCalendarOffset] = [0, false];

    const put = async (app: App, inMs: number): Promise<void> => {
      const job = { runAt: Math.ceil(world.wallNow + inMs), putAt: sim.now };
      // Jobs with a priority or a key are stored apart while they are delayed.
      const options = app.random.pick([{}, { priority: 1 }, { key: `${job.runAt}` }]);
      const { id } = await queueOf(app).put(job, { ...options, runAt: job.runAt });
      jobs.set(`${id}`, job);
    };
    const checkOverdue = async (app: App): Promise<void> => {
      for (const [id, { runAt }] of unstarted()) {
        const [askedAt, lateMs] = [sim.now, Math.floor(world.wallNow - runAt)];
        if (lateMs < MAX_LATE_MS) continue;
        const status = await queueOf(app).status(id);
        world.count('call overdue status');
        if (status?.state === 'delayed' && !clocks.mayBeBehind(askedAt))
          world.fail('jobs-run-at-their-date', `${id} is still delayed ${lateMs} ms after its date`);
      }
    };

    return {
      faults: {
        outage: () =>
          calm.suspend(async () => {
            const app = cluster.pickApp();
            await app.attempt(put(app, 10_000));
            for (const node of cluster.durable) cluster.crash(node);
            await cluster.hold(3_000, 20_000);
            lastOutageAt = sim.now;
            for (const node of cluster.durable) await cluster.start(node);
          }),
      },
      async prepare() {
        await calm.recover();
        await pushGroupTimeAhead(cluster, OFFSET_MS);
        await world.sleep(CALENDAR_SETTLE_MS);
        hasCalendarOffset = true;
        const app = cluster.pickApp();
        await Promise.all(
          Array.from({ length: JOBS_BEFORE_FAULTS }, (_, i) => app.attempt(put(app, (i + 1) * INTERVAL_MS))),
        );
      },
      run: (app) =>
        Promise.all([
          queueOf(app).work(({ id, value: { runAt, putAt } }) => {
            started.add(id);
            if (putAt < lastOutageAt) world.count('dated job after an outage');
            const earlyMs = Math.ceil(runAt - world.wallNow);
            if (earlyMs > clocks.maxAheadMs(putAt))
              world.fail('jobs-run-at-their-date', `${id} runs ${earlyMs} ms before its date`);
          }),
          app.loop(
            () => cluster.scalePause(3_000),
            () =>
              hasCalendarOffset && app.random.chance(0.2)
                ? put(app, app.random.between(0, 20_000))
                : checkOverdue(app),
          ),
        ]),
      check: (app) =>
        world.eventually('jobs-run', MAX_RECOVERY_MS, async () => {
          await checkOverdue(app);
          const left = unstarted().length + (await queueOf(app).size());
          if (left > 0) await world.sleep(1_000);
          return left === 0 ? null : `the dated jobs ${unstarted().map(([id]) => id)} have not run`;
        }),
    };
  },
};
