import type { KvResult } from '@smalti/collections';
import type { KvStep } from '@smalti/keyspace/internal';
import { decodeTakenJobs } from '@smalti/keyspace/internal';
import type { DeadJob, Job } from 'smalti';
import { type App, collect, isNotApplied } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';
import { MAX_RECOVERY_MS } from '../world.ts';

const LEASE_MS = 2_400;
/**
 * The options that producers pass. Workers allow any number of attempts, so only these limits can make a job
 * die, and no fault can.
 */
const PUT_OPTIONS = { attempts: 3, maxLostLeases: 1_000 };
/** The limit of a poison job and its neighbours, which meet no other fault. */
const MAX_LOST_LEASES = 4;
/**
 * The concurrency of each queue's workers. A job in `mails` is acknowledged by a transaction that records it,
 * and one in `reports` by its worker.
 */
const CONCURRENCY_BY_QUEUE = { mails: 3, reports: 4 };
type QueueName = keyof typeof CONCURRENCY_BY_QUEUE;
const QUEUE_NAMES = Object.keys(CONCURRENCY_BY_QUEUE) as QueueName[];
const RESTART_MS = 200;

/**
 * A `flaky` job throws in every attempt but the last, and a `failing` job in all. A `poison` job kills its
 * process. An `endless` job runs until its process closes, and is then given back.
 */
type Kind = 'healthy' | 'flaky' | 'failing' | 'poison' | 'endless';

/**
 * What the simulation knows about a job. The job's value in the queue is its index in the list of tracked
 * jobs.
 */
interface TrackedJob {
  readonly kind: Kind;
  readonly queue: QueueName;
  outcome: 'unknown' | 'acknowledged' | 'refused';
  /** How often the handler has thrown on purpose, as the job's `Kind` requires. */
  throws: number;
  hasCompleted: boolean;
  /** When the job's current lease was granted, according to the log; null if the job has no lease. */
  leasedAt: number | null;
  lostLeases: number;
  /** True once the job is known to be done or dead. */
  isOver: boolean;
  readonly runs: Set<{ readonly app: App; readonly job: Job<number> }>;
}

/**
 * Puts jobs into two queues, and runs a worker with several slots for each. Handlers take a while, and some
 * throw.
 */
export const workload: Workload = {
  situations: ['job run', 'lost job lease', 'job running at a close', 'crash by poison'],
  faults: { 'poison-job': { suits: (shape) => canBeCalm(shape) && shape.durable > 0 } },
  create: (cluster) => new JobWorkload(cluster),
};

class JobWorkload implements RunningWorkload {
  readonly faults = { 'poison-job': () => this.#injectPoisonJob() };
  target: App | undefined;
  readonly #cluster: Cluster;
  readonly #jobs: TrackedJob[] = [];
  /** Keyed by the job's id in the log. */
  readonly #jobsById = new Map<string, TrackedJob>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  run(app: App): Promise<unknown> {
    const { random } = app;
    const work = (name: QueueName) =>
      this.#queueOf(app, name).work((job) => this.#handleJob(app, job), {
        concurrency: CONCURRENCY_BY_QUEUE[name],
        retryMs: 100,
      });
    const put = (): Promise<void> => {
      const kind = random.pick<Kind>(['healthy', 'healthy', 'healthy', 'healthy', 'flaky', 'failing']);
      const kinds: Kind[] = [kind, 'healthy'];
      return this.#put(app, random.pick(QUEUE_NAMES), kinds, random.pick([0, 0, 700, 3_000]), {
        priority: random.below(3),
      });
    };
    return Promise.all([
      ...QUEUE_NAMES.map((name) => app.runThroughOutages('jobs-run', work(name))),
      app.loop(() => this.#cluster.scalePause(2_000), put),
    ]);
  }

  observe({ command, result }: Entry): void {
    if (command === undefined || result === undefined) return;
    const results = result.kind === 'results' ? result.results : [result];
    const lost = results[2];
    if (command.op === 'finishjobs' && lost?.kind === 'values' && this.#isOwnStep(command))
      for (const [id] of command.leases) if (!lost.values.includes(id)) this.#onSettled(id, 'done');
    const steps = command.op === 'transaction' ? command.steps : [command];
    for (const [i, step] of steps.entries()) if (this.#isOwnStep(step)) this.#observeStep(step, results[i]);
  }

  checkClose(app: App, hasResolved: boolean): void {
    const { world } = this.#cluster;
    for (const { job } of this.#jobs.flatMap(({ runs }) => [...runs]).filter((run) => run.app === app)) {
      if (!hasResolved) world.count('job running at a close');
      else if (!app.hasTimedOut && !job.lost)
        world.fail('close-drains', 'close() did not wait for a running job');
      else if (!job.signal.aborted)
        world.fail('close-drains', 'close() timed out without aborting job.signal');
    }
  }

  async check(app: App): Promise<void> {
    const { world, prefix } = this.#cluster;
    const dead = new Set<number | undefined>();
    for (const name of QUEUE_NAMES) {
      await world.eventually('jobs-run', MAX_RECOVERY_MS, async () => {
        const { waiting, delayed, running } = await this.#queueOf(app, name).stats();
        return waiting + delayed + running === 0
          ? null
          : `${name} has ${JSON.stringify({ waiting, delayed, running })}`;
      });
      for (const job of await collect(this.#queueOf(app, name).dead)) {
        this.#checkDead(job);
        dead.add(job.value);
      }
    }
    const sent = await collect(app.smalti.vec<number>(`${prefix}sent`));
    if (new Set(sent).size < sent.length)
      world.fail('jobs-complete-once', 'the transaction of a job was applied twice');
    for (const [value, { queue, outcome, hasCompleted }] of this.#jobs.entries()) {
      const hasEnded = dead.has(value) || (queue === 'mails' ? sent.includes(value) : hasCompleted);
      if (outcome === (hasEnded ? 'refused' : 'acknowledged'))
        world.fail(
          'jobs-run',
          `the ${outcome} job ${value} is ${hasEnded ? 'done or' : 'neither done nor'} dead`,
        );
    }
    await this.#put(app, 'reports', ['endless'], 0, {});
  }

  #queueOf({ smalti }: App, name: QueueName) {
    return smalti.queue<number>(`${this.#cluster.prefix}jobs ${name}`, {
      leaseMs: LEASE_MS,
      attempts: 1_000,
    });
  }

  #isOwnStep(step: KvStep | { readonly name: string }): boolean {
    return 'name' in step && `${step.name}`.startsWith(`${this.#cluster.prefix}jobs `);
  }

  async #put(
    app: App,
    queue: QueueName,
    kinds: readonly Kind[],
    delayMs: number,
    terms: object,
  ): Promise<void> {
    const jobs = kinds.map((kind): TrackedJob => {
      const counts = { throws: 0, lostLeases: 0, leasedAt: null, runs: new Set<never>() };
      return { kind, queue, outcome: 'unknown', hasCompleted: false, isOver: false, ...counts };
    });
    const values = jobs.map((job) => this.#jobs.push(job) - 1);
    const put = async (): Promise<void> => {
      try {
        await this.#queueOf(app, queue).putAll(values, {
          delayMs,
          ...PUT_OPTIONS,
          ...terms,
        });
        for (const job of jobs) job.outcome = 'acknowledged';
      } catch (error) {
        if (isNotApplied(error)) for (const job of jobs) job.outcome = 'refused';
        throw error;
      }
    };
    await app.attemptStrictly(put());
  }

  async #handleJob(app: App, job: Job<number>): Promise<void> {
    const [{ random }, tracked, run] = [app, this.#jobs[job.value] as TrackedJob, { app, job }];
    this.#checkStart(app, job, tracked);
    tracked.runs.add(run);
    try {
      if (tracked.kind === 'poison') await this.#crashWorker(app);
      if (tracked.kind === 'endless') {
        while (app.isOpen) await app.sleep(100);
        return await job.giveBack();
      }
      const isLong = random.chance(0.2);
      const signal = random.chance(0.5) ? job.signal : undefined;
      if (isLong) this.target = app;
      await app.sleep(10 + random.between(0, isLong ? 1.5 * LEASE_MS : 100), signal);
      // A handler that obeys its signal may throw or return.
      if (signal?.aborted && job.value % 2 === 0) return;
      signal?.throwIfAborted();
      if (
        tracked.kind === 'failing' ||
        (tracked.kind === 'flaky' && tracked.throws < PUT_OPTIONS.attempts - 1)
      ) {
        tracked.throws++;
        throw new RangeError(`job ${job.value} fails`);
      }
      tracked.hasCompleted = true;
      if (tracked.queue === 'mails') await this.#ackInTransaction(app, job);
    } finally {
      tracked.runs.delete(run);
    }
  }

  async #crashWorker(app: App): Promise<void> {
    const [cluster, host] = [this.#cluster, this.#cluster.hostOf(app)];
    await app.sleep(5);
    cluster.world.count('crash by poison');
    cluster.crash(host);
    void cluster.world.sleep(RESTART_MS).then(() => cluster.replace(host));
  }

  /**
   * A transaction that fails is repeated, because otherwise it could count as a failed attempt of the job.
   */
  async #ackInTransaction(app: App, job: Job<number>): Promise<void> {
    const write = () =>
      app.smalti.transaction((tx) => {
        tx.on(app.smalti.vec<number>(`${this.#cluster.prefix}sent`)).push(job.value);
        tx.done(job);
      });
    while (!(await write().catch(() => null))) {
      await app.sleep(100);
      job.signal.throwIfAborted();
    }
  }

  #checkStart(app: App, job: Job<number>, { runs, throws, outcome }: TrackedJob): void {
    const { world, calm, callMs } = this.#cluster;
    const beganAt = world.sim.now;
    world.count('job run');
    if (outcome === 'refused') world.fail('jobs-run', `the refused job ${job.value} runs`);
    if (job.failures > throws)
      world.fail(
        'jobs-die-for-cause',
        `job ${job.value} was charged ${job.failures} failures, but has thrown ${throws} times`,
      );
    for (const { app: other, job: earlier } of [...runs].filter((run) => run.app.isRunning)) {
      if (!earlier.ended && !earlier.lost)
        world.fail('one-job-holder', `${other.id} and ${app.id} run job ${job.value} at once`);
      if (
        other.hasTimedOut &&
        beganAt < other.timesOutAt + LEASE_MS / 2 &&
        calm.isSince(other.closedAt - LEASE_MS)
      )
        world.fail(
          'close-drains',
          `job ${job.value} ran again within its lease, while ${other.id} was still running it`,
        );
    }
    job.signal.addEventListener('abort', () => {
      if (!app.hasTimedOut && calm.isSince(Math.max(beganAt - callMs, world.sim.now - 2 * LEASE_MS)))
        world.fail('leases-are-kept', `the signal of job ${job.value} aborted on ${app.id} without a fault`);
    });
  }

  #observeStep(step: KvStep, result: KvResult | undefined): void {
    if (result?.kind === 'jobs') {
      const { jobs } = decodeTakenJobs(step.op === 'take' ? result : { kind: 'results', results: [result] });
      for (const { id, value } of jobs) this.#onLeased(id, Number(value));
    } else if (result?.kind === 'integer' && result.value === 1) {
      if (step.op === 'settle') this.#onSettled(step.id, step.how);
      if (step.op === 'bury' || step.op === 'failjob')
        this.#onSettled(step.id, step.op === 'bury' ? 'dead' : 'again');
    }
  }

  #onSettled(id: string, how: string): void {
    const job = this.#jobsById.get(id);
    if (job === undefined || how === 'keep') return;
    job.leasedAt = null;
    job.isOver = how === 'done' || how === 'dead';
    if (how === 'done' && !job.hasCompleted)
      this.#cluster.world.fail('jobs-run', 'an unfinished job was acknowledged');
  }

  #onLeased(id: string, value: number): void {
    const [{ world, calm, callMs }, job] = [this.#cluster, this.#jobs[value] as TrackedJob];
    this.#jobsById.set(id, job);
    if (job.leasedAt !== null) {
      job.lostLeases++;
      world.count('lost job lease');
      if (calm.isSince(job.leasedAt - callMs))
        world.fail(
          'leases-are-kept',
          `job ${value} lost the lease from ${Math.round(job.leasedAt)} ms without a fault`,
        );
    }
    job.leasedAt = world.sim.now;
  }

  /** Puts a poison job between healthy ones, and waits until all of them are done or dead. */
  async #injectPoisonJob(): Promise<void> {
    const cluster = this.#cluster;
    const { world, calm } = cluster;
    const isSuspect = ({ isOver, lostLeases, leasedAt }: TrackedJob) =>
      !isOver && (lostLeases > 0 || (leasedAt ?? calm.since) < calm.since);
    await world.eventually('jobs-run', MAX_RECOVERY_MS, () =>
      this.#jobs.some(isSuspect) ? 'a job that has lost its lease has not ended' : null,
    );
    const [queue, first] = [world.random.pick(QUEUE_NAMES), this.#jobs.length];
    await calm.suspend(async () => {
      void this.#put(cluster.pickApp(), queue, ['healthy', 'poison', 'healthy', 'healthy'], 0, {
        maxLostLeases: MAX_LOST_LEASES,
      });
      const jobs = this.#jobs.slice(first);
      await world.eventually('jobs-die-for-cause', 10 * MAX_LOST_LEASES * LEASE_MS, async () => {
        await world.sleep(400);
        for (const app of world.random.shuffle(cluster.liveApps).slice(0, 1))
          void app
            .attempt(collect(this.#queueOf(app, queue).dead.values({ consistency: 'weak' })))
            .then((dead = []) => {
              for (const job of dead) this.#checkDead(job);
            });
        const { lostLeases } = jobs[1] as TrackedJob;
        const text = `the poison job or a neighbour has not ended after ${lostLeases} lost leases`;
        if (lostLeases >= MAX_LOST_LEASES) world.fail('jobs-die-for-cause', text);
        return jobs.every(({ isOver }) => isOver) ? null : text;
      });
    });
  }

  #checkDead({ id, value, reason, error, attempts, lostLeases }: DeadJob<number>): void {
    const [{ world, shape }, job] = [this.#cluster, this.#jobs[value ?? -1] as TrackedJob];
    const fail = (text: string) => world.fail('jobs-die-for-cause', text);
    const mayLackError =
      error === undefined && (shape.hasMemoryLimit || world.plan.faults.includes('full-node'));
    job.isOver = true;
    if (job.kind === 'poison') {
      if (!reason.includes('lost leases')) fail(`a poison job died with the reason "${reason}"`);
      if (!world.warnings.some((each) => each.job === id && `${each.queue}`.endsWith(job.queue)))
        fail('no lost lease of a poison job was logged');
    } else if (job.kind !== 'failing') {
      fail(`the ${job.kind} job ${value} is in the dead-letter queue: ${reason}`);
    } else if (attempts - lostLeases !== PUT_OPTIONS.attempts || job.throws < PUT_OPTIONS.attempts) {
      fail(`job ${value} died after ${attempts - lostLeases} failures and ${job.throws} throws`);
    } else if (!mayLackError && (error?.name !== 'RangeError' || error.message !== `job ${value} fails`)) {
      world.fail('jobs-keep-errors', `the dead job ${value} has lost its error`);
    }
  }
}
