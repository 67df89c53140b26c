import type { DeadJob, Job, KvResult, KvStep } from '@smalti/collections';
import { takenIn } from '@smalti/keyspace';
import { type App, allOf, BaseWorkload, type Entry, type Workload } from './app-cluster.ts';

/** Like the default lease, this lease is long enough to outlast an election, even one that begins just before a renewal. */
const LEASE_MS = 2_400;
/**
 * The job options that producers pass. Workers allow any number of attempts, so only these limits can send a job to the dead-letter
 * queue.
 */
const TERMS = { attempts: 3, maxLostLeases: 4 };
/** A job in `mails` is acknowledged by a transaction, which also records the job. A job in `reports` is acknowledged by its worker. */
const QUEUES = { mails: 3, reports: 4 };
type QueueName = keyof typeof QUEUES;

/** A `flaky` job throws in every attempt but the last. A `failing` job always throws. A `poison` job kills its process. */
type Kind = 'healthy' | 'flaky' | 'failing' | 'poison';

/** What the simulation knows about a job. The job's value in the queue is its index in the list of tracked jobs. */
interface Tracked {
  readonly kind: Kind;
  readonly queue: QueueName;
  /** False if the job was put at state machine version 3, which stores no options and counts a lost lease as a failure. */
  readonly hasTerms: boolean;
  isAcknowledged: boolean;
  /** How often the handler has thrown on purpose, as the job's `Kind` requires. */
  throws: number;
  hasCompleted: boolean;
  /** When the job's current lease was granted, according to the log; null if the job has no lease. */
  leasedAt: number | null;
  lostLeases: number;
  /** True once the log shows that the job was acknowledged or was moved to the dead-letter queue. */
  isOver: boolean;
  readonly runs: Set<{ readonly app: App; readonly job: Job<number> }>;
}

/** Every process puts jobs into two queues, and runs a worker with several slots for each. */
export class JobWorkload extends BaseWorkload implements Workload {
  readonly promise = 'jobs-run';
  readonly troubles = [() => this.#poison(), () => this.#jump()];
  target: App | undefined;
  readonly #jobs: Tracked[] = [];
  /** Keyed by the job's id in the log. */
  readonly #taken = new Map<string, Tracked>();

  start(app: App): void {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    for (const [name, concurrency] of Object.entries(QUEUES)) {
      const queue = app.smalti.queue<number>(name, { leaseMs: LEASE_MS, attempts: 1_000 });
      cluster.spawn(app, () => queue.work((job) => this.#run(app, job), { concurrency, retryMs: 100 }));
    }
    cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen && !this.isQuiet; await app.sleep(random.between(0, 2_000))) {
        const kind = random.pick<Kind>(['healthy', 'healthy', 'healthy', 'healthy', 'flaky', 'failing']);
        const kinds: Kind[] = [kind === 'failing' && app.version < 4 ? 'flaky' : kind, 'healthy'];
        await this.#put(app, random.pick(['mails', 'reports']), kinds, random.pick([0, 0, 700]));
      }
    });
  }

  observe({ command, result }: Entry): void {
    if (command === undefined || result === undefined) return;
    const results = result.kind === 'results' ? result.results : [result];
    const lost = results[2];
    if (command.op === 'finishjobs' && lost?.kind === 'values')
      for (const [id] of command.leases) if (!lost.values.includes(id)) this.#settled(id, 'done');
    const steps = command.op === 'transaction' ? command.steps : [command];
    for (const [i, step] of steps.entries()) this.#observeStep(step, results[i]);
  }

  /**
   * Enough faults in a row would legitimately send any job to the dead-letter queue. The next fault therefore waits until the jobs that
   * have lost two leases are finished.
   */
  prepare(): Promise<void> {
    return this.#waitForJobs((job) => job.lostLeases >= 2);
  }

  checkClose(app: App, hasResolved: boolean): void {
    for (const { job } of this.#jobs.flatMap(({ runs }) => [...runs]).filter((run) => run.app === app)) {
      if (!hasResolved) this.cluster.count('jobs running at a close');
      else if (!app.hasTimedOut && !job.lost) this.cluster.report('close() did not wait for a running job');
      else if (!job.signal.aborted) this.cluster.report('close() timed out without aborting job.signal');
    }
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await this.#waitForJobs((job) => job.isAcknowledged);
    const [app] = cluster.liveApps;
    if (app !== undefined) await cluster.resultOf('the final checks', this.#checkResults(app));
  }

  #waitForJobs(matters: (job: Tracked) => boolean): Promise<void> {
    const isOpen = (job: Tracked): boolean => !job.isOver && matters(job);
    return this.cluster.waitFor('jobs to end', () => !this.#jobs.some(isOpen));
  }

  async #put(app: App, queue: QueueName, kinds: readonly Kind[], delayMs: number): Promise<void> {
    const hasTerms = app.version >= 4;
    const calledAt = this.cluster.sim.now;
    const jobs = kinds.map((kind): Tracked => {
      const counts = { throws: 0, lostLeases: 0, leasedAt: null, runs: new Set<never>() };
      return { kind, queue, hasTerms, isAcknowledged: false, hasCompleted: false, isOver: false, ...counts };
    });
    const values = jobs.map((job) => this.#jobs.push(job) - 1);
    try {
      await app.smalti.queue<number>(queue).putAll(values, { delayMs, ...(hasTerms ? TERMS : {}) });
      for (const job of jobs) job.isAcknowledged = true;
    } catch (error) {
      this.cluster.checkFailure(app, 'put', calledAt, error);
    }
  }

  async #run(app: App, job: Job<number>): Promise<void> {
    const { random } = this.cluster.sim;
    const tracked = this.#jobs[job.value] as Tracked;
    const run = { app, job };
    this.#checkStart(app, job, tracked);
    tracked.runs.add(run);
    try {
      if (tracked.kind === 'poison') {
        await app.sleep(5);
        this.cluster.count('crashes by poison');
        this.cluster.crashFromWithin(app);
      }
      const isLong = random.chance(0.2);
      const signal = random.chance(0.5) ? job.signal : undefined;
      if (isLong) this.target = app;
      await app.sleep(10 + random.between(0, isLong ? 1.5 * LEASE_MS : 100), signal);
      signal?.throwIfAborted();
      if (tracked.kind === 'failing' || (tracked.kind === 'flaky' && tracked.throws < TERMS.attempts - 1)) {
        tracked.throws++;
        throw new RangeError(`job ${job.value} fails`);
      }
      tracked.hasCompleted = true;
      if (tracked.queue === 'mails') await this.#record(app, job);
    } finally {
      tracked.runs.delete(run);
    }
  }

  /** A transaction that fails is repeated, because otherwise it would count as a failed attempt of the job. */
  async #record(app: App, job: Job<number>): Promise<void> {
    const write = () =>
      app.smalti.transaction((tx) => {
        tx.on(app.smalti.vec<number>('sent')).push(job.value);
        tx.done(job);
      });
    while (!(await write().catch(() => null))) {
      await app.sleep(100);
      job.signal.throwIfAborted();
    }
  }

  #checkStart(app: App, job: Job<number>, { runs, hasTerms, throws }: Tracked): void {
    const cluster = this.cluster;
    const { sim, callMs } = cluster;
    const beganAt = sim.now;
    cluster.count('runs');
    if (hasTerms && job.failures > throws)
      cluster.report(`job ${job.value} was charged ${job.failures} failures, but has thrown ${throws} times`);
    for (const other of [...runs].filter((run) => run.app.isRunning && !run.job.ended)) {
      if (!other.job.lost) cluster.report(`${other.app.id} and ${app.id} run job ${job.value} at once`);
    }
    for (const { app: other } of [...runs].filter((run) => run.app.isRunning)) {
      if (
        other.hasTimedOut &&
        beganAt < other.timesOutAt + LEASE_MS / 2 &&
        cluster.isCalmSince(other.closedAt - LEASE_MS)
      )
        cluster.report(`job ${job.value} ran again within its lease, while ${other.id} was still running it`);
    }
    job.signal.addEventListener('abort', () => {
      if (!app.hasTimedOut && cluster.isCalmSince(Math.max(beganAt - callMs, sim.now - 2 * LEASE_MS)))
        cluster.report(`the signal of job ${job.value} aborted on ${app.id} without a fault`);
    });
  }

  #observeStep(step: KvStep, result: KvResult | undefined): void {
    if (result?.kind === 'jobs') {
      const { jobs } = takenIn(step.op === 'take' ? result : { kind: 'results', results: [result] });
      for (const { id, value } of jobs) this.#leased(id, Number(value));
    } else if (result?.kind === 'integer' && result.value === 1) {
      if (step.op === 'settle') this.#settled(step.id, step.how);
      if (step.op === 'bury' || step.op === 'failjob')
        this.#settled(step.id, step.op === 'bury' ? 'dead' : 'again');
    }
  }

  #settled(id: string, how: string): void {
    const job = this.#taken.get(id);
    if (job === undefined || how === 'keep') return;
    job.leasedAt = null;
    job.isOver = how === 'done' || how === 'dead';
    if (how === 'done' && !job.hasCompleted) this.cluster.report('an unfinished job was acknowledged');
  }

  /** Lets group time jump by several lease durations while a job runs. Only leases taken at state machine version 4 survive such a jump. */
  async #jump(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    if (cluster.liveApps.some(({ version }) => version < 4)) return 'no clock was set at machine version 3';
    await this.#waitForJobs(({ leasedAt }) => leasedAt !== null && leasedAt <= cluster.upgradedAt);
    const isRunning = ({ leasedAt }: Tracked): boolean =>
      leasedAt !== null && leasedAt < cluster.sim.now - 500;
    await cluster.waitFor('a long job', () => this.#jobs.some(isRunning));
    return await cluster.jumpAhead(4 * LEASE_MS);
  }

  #leased(id: string, value: number): void {
    const cluster = this.cluster;
    const job = this.#jobs[value] as Tracked;
    this.#taken.set(id, job);
    if (job.leasedAt !== null) {
      job.lostLeases++;
      cluster.count('lost leases');
      if (cluster.isCalmSince(job.leasedAt - cluster.callMs))
        cluster.report(`job ${value} lost the lease from ${Math.round(job.leasedAt)} ms without a fault`);
    }
    job.leasedAt = cluster.sim.now;
  }

  /** Puts a poison job between healthy ones, and waits until the poison job is in the dead-letter queue. */
  async #poison(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    await this.#waitForJobs(
      (job) => job.lostLeases > 0 || (job.leasedAt ?? cluster.calmSince) < cluster.calmSince,
    );
    const app = cluster.sim.random.pick(cluster.liveApps);
    if (app.version < 4) return 'no poison job was put at machine version 3';
    const queue = cluster.sim.random.pick<QueueName>(['mails', 'reports']);
    const value = this.#jobs.length + 1;
    void this.#put(app, queue, ['healthy', 'poison', 'healthy', 'healthy'], 0);
    const poison = this.#jobs[value] as Tracked;
    const deadline = cluster.sim.now + 10 * TERMS.maxLostLeases * LEASE_MS;
    while (!poison.isOver) {
      await cluster.world.sleep(500);
      const dead = cluster.sim.random.pick(cluster.liveApps).smalti.queue<number>(queue).dead;
      void allOf(dead.values({ consistency: 'weak' })).then(
        (jobs) => this.#checkDead(jobs),
        () => {},
      );
      if (poison.lostLeases >= TERMS.maxLostLeases || cluster.sim.now > deadline)
        cluster.report(`the poison job is not dead after ${poison.lostLeases} lost leases`);
    }
    return `job ${value} of ${queue} was poison`;
  }

  #checkDead(jobs: readonly DeadJob<number>[]): void {
    const cluster = this.cluster;
    for (const { id, value, reason, error, attempts, lostLeases } of jobs) {
      const job = this.#jobs[value ?? -1] as Tracked;
      job.isOver = true;
      if (job.kind === 'poison') {
        if (!reason.includes('lost leases')) cluster.report(`a poison job died with the reason "${reason}"`);
        if (!cluster.world.warnings.some((each) => each.job === id && each.queue === job.queue))
          cluster.report('no lost lease of a poison job was logged');
      } else if (job.kind !== 'failing') {
        cluster.report(`the ${job.kind} job ${value} is in the dead-letter queue: ${reason}`);
      } else if (attempts - lostLeases !== TERMS.attempts || job.throws < TERMS.attempts) {
        cluster.report(`job ${value} died after ${attempts - lostLeases} failures and ${job.throws} throws`);
      } else if (error?.name !== 'RangeError' || error.message !== `job ${value} fails`) {
        cluster.report(`the dead job ${value} has lost its error`);
      }
    }
  }

  async #checkResults({ smalti }: App): Promise<void> {
    const dead = new Set<number | undefined>();
    for (const name of Object.keys(QUEUES)) {
      const jobs = await allOf(smalti.queue<number>(name).dead);
      this.#checkDead(jobs);
      for (const { value } of jobs) dead.add(value);
    }
    const sent = await allOf(smalti.vec<number>('sent'));
    if (new Set(sent).size < sent.length) this.cluster.report('the transaction of a job was applied twice');
    for (const [value, job] of this.#jobs.entries()) {
      const isDone = job.queue === 'mails' ? sent.includes(value) : job.hasCompleted;
      if (job.isAcknowledged && !isDone && !dead.has(value))
        this.cluster.report(`job ${value} is neither done nor dead`);
    }
  }
}
