import type { KvResult } from '@smalti/keyspace';
import { formatJobId, type KvStep } from '@smalti/keyspace/internal';
import { type Job, type PutOptions, UnrecoverableError, type WorkQueue } from 'smalti';
import { type App, collect } from '../app.ts';
import type { Workload } from '../plan.ts';
import type { PromiseName } from '../promises.ts';

const KINDS = ['dated', 'postponed', 'failing', 'dying', 'cancelled'] as const;

interface Task {
  readonly kind: (typeof KINDS)[number];
  readonly number: number;
  readonly runAt: number;
  /** The virtual time at which the job was put. */
  readonly putAt: number;
}

/**
 * No attempt, of one job or of any, may start between two group times. `after` is infinite until a later
 * group time is known.
 */
interface StartBan {
  readonly promise: PromiseName;
  readonly id?: string;
  after: number;
  readonly until: number;
}

const MANY_ATTEMPTS = { leaseMs: 5_000, attempts: 1_000, maxLostLeases: 1_000 };
const LIMITS = {
  queueConcurrency: 3,
  keyRateLimit: { limit: 2, windowMs: 2_000 },
  keepDead: { maxJobs: 2 },
};
const DELAY_MS = 2_000;
/** A node that was cut off may take this long to learn that memory is free again. */
const MEMORY_REPORT_DELAY_MS = 30_000;
const NEVER = Number.POSITIVE_INFINITY;

/**
 * A job's id and the token of a lease are made of the group time, so they order events whatever the wall
 * clocks show.
 */
const parseGroupTime = (token: unknown): number => Math.floor(Number.parseInt(`${token}`, 10) / 1_000);

/**
 * Postpones, dates, cancels, debounces and pauses jobs under limits, and empties a queue. The last checks
 * need a group without faults.
 */
export const workload: Workload = {
  situations: KINDS.map((kind) => `call ${kind} job`),
  isDemandedBy: ({ hasQueueControls }) => hasQueueControls === true,
  create(cluster) {
    const { world, prefix } = cluster;
    const queueOf = <V>({ smalti }: App, name: string) => smalti.queue<V>(prefix + name, MANY_ATTEMPTS);
    const verify = (promise: PromiseName, holds: boolean, text: string) => holds || world.fail(promise, text);
    const starts: { id: string; key: string | undefined; time: number; number: number }[] = [];
    const bans: StartBan[] = [];
    const orders = new Map<string, Task>();
    /**
     * The value of each debounced job's last put in the log, whether or not its caller has learned the
     * outcome.
     */
    const lastValues = new Map<string, number>();
    /** The key under which each debounced job is logged. A ticket holder's key is private to that holder. */
    const loggedDedupKeys = new Map<string, string>();
    /** The ids that the acknowledged debounced puts have returned. */
    const debouncedIds = new Set<string>();
    /** The group time of each death in the log. */
    const deaths = new Map<string, number>();
    const debouncedRuns = new Map<string, number>();
    const handlers = new Set<{ app: App; job: Job<unknown>; group: string }>();
    /** The acknowledged jobs of the queue that has no workers. */
    const markers: string[] = [];
    let [orderCount, debouncedCount] = [0, 0];

    /**
     * Returns a group time after the call, which is also the start of the bans that were acknowledged before.
     */
    const putMarker = async (app: App): Promise<number> => {
      const acknowledged = [...bans];
      const { id } = await queueOf(app, 'markers').put(0, { delayMs: app.random.pick([0, 60_000]) });
      for (const ban of acknowledged) ban.after = Math.min(ban.after, parseGroupTime(id));
      markers.push(`${id}`);
      return parseGroupTime(id);
    };
    const checkBans = (id: string, time: number): void => {
      for (const ban of bans)
        if ((ban.id ?? id) === id && time > ban.after && time < ban.until)
          world.fail(ban.promise, `${id} has started ${time - ban.after} ms after the acknowledgement`);
    };
    const limited = async (
      handler: { app: App; job: Job<unknown>; group: string },
      [promise, limit]: [PromiseName, number],
      work: () => Promise<void>,
    ): Promise<void> => {
      handlers.add(handler);
      const holders = [...handlers].filter(
        ({ app, job, group }) => group === handler.group && app.isAlive && !job.lost && !job.ended,
      );
      verify(promise, holders.length <= limit, `${holders.map(({ job }) => job.id)} run at once`);
      await work().finally(() => handlers.delete(handler));
    };

    const handle = async (app: App, job: Job<Task>): Promise<void> => {
      const { id, key, value, attempt, failures, errors } = job;
      const [{ kind, number, runAt, putAt }, time] = [
        value,
        parseGroupTime('token' in job.held && job.held.token),
      ];
      const isFirst = !starts.some((each) => each.id === id);
      starts.push({ id, key, time, number });
      checkBans(id, time);
      world.count(`call ${kind} job`);
      // Group time is never behind the calendar, whatever the clocks show.
      const isEarly = time < runAt || runAt - world.wallNow > world.clocks.maxAheadMs(putAt);
      verify('jobs-run-at-their-date', kind !== 'dated' || !isEarly, `${id} runs before its date`);
      const mayLackErrors = cluster.memoryFullUntil + MEMORY_REPORT_DELAY_MS >= putAt;
      verify(
        'jobs-keep-errors',
        (errors.length === failures || (mayLackErrors && errors.length < failures)) &&
          errors.every((error) => error.reason === `Error: ${id} fails in attempt ${error.attempt}`),
        `${id} has failed ${failures} times, with ${JSON.stringify(errors)}`,
      );
      await app.sleep(kind === 'cancelled' ? DELAY_MS : app.random.between(0, 600), job.signal);
      if (kind === 'dying') throw new UnrecoverableError('it dies');
      if (kind === 'postponed') {
        verify('postponing-is-free', attempt === job.lostLeases + 1, `${id} is in attempt ${attempt}`);
        const ban = { promise: 'postponing-is-free', id, after: time, until: time + DELAY_MS } as const;
        if (isFirst) await job.giveBack(DELAY_MS).then(() => bans.push(ban), String);
      } else if (kind !== 'dated' && failures < 2) throw new Error(`${id} fails in attempt ${attempt}`);
    };
    const order = async (app: App): Promise<void> => {
      const queue = queueOf<Task>(app, 'limited');
      const [runAt, putAt] = [Math.ceil(world.wallNow) + DELAY_MS, world.sim.now];
      const values = [0, 1].map(() => ({ kind: app.random.pick(KINDS), number: orderCount++, runAt, putAt }));
      const { jobIds = [] } = await app.smalti.transaction((tx) => {
        for (const value of values) {
          const options: PutOptions = value.kind === 'dated' ? { runAt } : {};
          tx.on(queue).put(value, { ...options, key: app.random.pick(['a', 'a', 'b', 'c', 'd']) });
        }
      });
      for (const [place, value] of values.entries()) orders.set(`${jobIds[place]}`, value);
      const id = jobIds[values.findIndex(({ kind }) => kind === 'cancelled')];
      if (typeof id !== 'string') return;
      await app.sleep(app.random.between(0, DELAY_MS));
      if (!(await queue.cancel(id, { running: true })).changed) return;
      bans.push({ promise: 'cancelled-jobs-stop', id, after: NEVER, until: NEVER });
      await putMarker(app);
    };
    const pause = async (app: App): Promise<void> => {
      const before = await putMarker(app);
      for (const forMs of [DELAY_MS, 100]) await queueOf(app, 'limited').pause({ forMs });
      bans.push({ promise: 'timed-pauses-hold', after: NEVER, until: before + DELAY_MS });
      await putMarker(app);
      await checkDead(app);
    };
    const checkDead = async (app: App): Promise<void> => {
      const retained = () => Math.min(deaths.size, LIMITS.keepDead.maxJobs);
      const min = retained();
      const { dead } = await queueOf(app, 'limited').stats();
      const text = `${dead} of ${deaths.size} dead jobs are retained`;
      verify('dead-jobs-are-trimmed', dead >= min && dead <= retained(), text);
    };
    const debounce = async (app: App): Promise<void> => {
      const [value, dedupKey] = [debouncedCount++, app.random.pick(['x', 'y'])];
      const options = { dedupKey, debounceMs: 1_000 };
      const { id } = await queueOf(app, 'debounced').put({ value, dedupKey }, options);
      debouncedIds.add(`${id}`);
    };
    const refresh = (app: App, job: Job<{ value: number; dedupKey: string }>) =>
      limited(
        { app, job, group: loggedDedupKeys.get(job.id) ?? job.value.dedupKey },
        ['refreshes-never-overlap', 1],
        async () => {
          const [{ value }, last] = [job.value, lastValues.get(job.id)];
          verify('last-value-runs', value === last, `${job.id} runs with ${value}, not ${last}`);
          debouncedRuns.set(job.id, value);
          await app.sleep(app.random.between(0, 2 * DELAY_MS));
        },
      );
    const empty = async (app: App): Promise<void> => {
      const [queue, how] = [queueOf(app, 'markers'), app.random.pick(['drain', 'destroy'] as const)];
      const earlier = markers.splice(0);
      await queue[how]();
      const promise = how === 'drain' ? 'drains-empty-queues' : 'destroyed-queues-are-gone';
      for (const id of earlier) verify(promise, !(await queue.status(id)), `${id} is left after ${how}()`);
    };

    const checkHistory = (): void => {
      for (const { id, key, time, number } of starts) {
        checkBans(id, time);
        const { limit, windowMs } = LIMITS.keyRateLimit;
        const recent = starts.filter(
          (each) => each.key === key && each.time <= time && each.time > time - windowMs,
        );
        verify(
          'keys-keep-their-rate',
          recent.length <= limit,
          `${recent.length} jobs of ${key} have started`,
        );
        verify(
          'transactions-name-jobs',
          (orders.get(id)?.number ?? number) === number,
          `${id} is another job`,
        );
      }
      for (const [id, { kind }] of orders)
        verify(
          'jobs-run',
          kind === 'cancelled' || starts.some((each) => each.id === id),
          `${id} has not run`,
        );
      for (const id of new Set([...debouncedIds, ...lastValues.keys()])) {
        const [ran, last] = [debouncedRuns.get(id), lastValues.get(id)];
        verify(
          'last-value-runs',
          ran !== undefined && ran === last,
          `${id} has run with ${ran}, not ${last}`,
        );
      }
    };
    const checkNewestDead = async (app: App): Promise<void> => {
      const newest = [...deaths.values()].slice(-LIMITS.keepDead.maxJobs);
      const found = (await collect(queueOf(app, 'limited').list('dead'))).map(({ id }) => deaths.get(id));
      const text = `the retained jobs have died at ${found}, and the last ones at ${newest}`;
      verify('dead-jobs-are-trimmed', `${found.sort()}` === `${newest}`, text);
    };
    const observeStep = (step: KvStep, result: KvResult | undefined, time: number): void => {
      if (step.op === 'enqueue' && step.name === `${prefix}debounced` && result?.kind === 'scored') {
        const id = formatJobId(result.members[0]?.member ?? '');
        lastValues.set(id, JSON.parse(step.payloads[0] ?? '').value);
        loggedDedupKeys.set(id, step.dedupKeys[0] ?? '');
      }
      const dies = step.op === 'bury' || (step.op === 'settle' && step.how === 'dead');
      if (dies && step.name === `${prefix}limited` && result?.kind === 'integer' && result.value === 1)
        deaths.set(formatJobId(step.id), time);
    };
    /** Nothing is written while this check waits, unless another workload writes. */
    const checkIdle = async (queue: WorkQueue<number>): Promise<void> => {
      const expect = async (promise: PromiseName, expected: string): Promise<void> => {
        const { waiting, delayed, running, dead } = await queue.stats();
        const found = `${waiting} waiting, ${delayed} delayed, ${running} running, ${dead} dead`;
        verify(promise, found === expected, `the queue has ${found}, and should have ${expected}`);
      };
      await queue.configure({ keepDead: { maxAgeMs: 3 * DELAY_MS } });
      await queue.putAll([1, 2, 3], { attempts: 1 });
      await (await queue.take())?.retry();
      await queue.take();
      await queue.put(4, { delayMs: DELAY_MS });
      await world.sleep(DELAY_MS + 500);
      await expect('counts-are-true', '2 waiting, 0 delayed, 1 running, 1 dead');
      await world.sleep(2 * DELAY_MS);
      await expect('dead-jobs-are-trimmed', '3 waiting, 0 delayed, 0 running, 0 dead');
      const job = (await queue.take()) as Job<number>;
      const { signal } = job;
      await queue.drain();
      await expect('drains-empty-queues', '0 waiting, 0 delayed, 1 running, 0 dead');
      await queue.cancel(job.id, { running: true });
      await world.eventually('cancelled-jobs-stop', 1_000, () =>
        signal.aborted ? null : `the signal of ${job.id} has not aborted`,
      );
      await queue.destroy();
      await expect('destroyed-queues-are-gone', '0 waiting, 0 delayed, 0 running, 0 dead');
      await job.done().then(() => world.fail('destroyed-queues-are-gone', `${job.id} has completed`), String);
    };

    return {
      observe({ command, result, time }) {
        if (command?.op !== 'transaction') return command && observeStep(command, result, time);
        for (const [place, step] of command.steps.entries())
          observeStep(step, result?.kind === 'results' ? result.results[place] : undefined, time);
      },
      async run(app) {
        await Promise.all([
          queueOf<Task>(app, 'limited').work(
            (job) =>
              limited({ app, job, group: '' }, ['queue-concurrency-holds', LIMITS.queueConcurrency], () =>
                handle(app, job),
              ),
            { ...LIMITS, concurrency: 2, retryMs: 100 },
          ),
          queueOf<never>(app, 'debounced').work((job) => refresh(app, job), { concurrency: 2 }),
          app.loop(5_000, async () => {
            const step = app.random.pick([order, order, debounce, debounce, debounce, pause, empty]);
            await step(app);
          }),
        ]);
      },
      async check(app) {
        await world.eventually('jobs-run', 300_000, async () => {
          await world.sleep(1_000);
          const left = (await queueOf(app, 'limited').size()) + (await queueOf(app, 'debounced').size());
          return left === 0 ? null : `${left} limited or debounced jobs are left`;
        });
        checkHistory();
        await checkNewestDead(app);
        await checkIdle(queueOf(app, 'idle'));
        // The calendar follows clocks that were corrected within a minute.
        const settleMs = cluster.maxClockErrorMs > 0 ? 60_000 : 0;
        await world.eventually('jobs-run-at-their-date', settleMs, async () => {
          const [queue, runAt] = [queueOf(app, 'dated'), Math.ceil(world.wallNow) + DELAY_MS];
          await queue.drain();
          await queue.put(0, { runAt });
          const job = await queue.take({ timeoutMs: 2 * DELAY_MS });
          const lateMs = job === undefined ? NEVER : world.wallNow - runAt;
          await job?.done();
          return Math.abs(lateMs) < 1_000 ? null : `a job runs ${lateMs} ms after its date`;
        });
      },
    };
  },
};
