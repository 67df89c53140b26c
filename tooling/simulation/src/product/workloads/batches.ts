import { formatJobId } from '@smalti/keyspace/internal';
import { type Batch, type Job, type PutOptions, UnrecoverableError } from 'smalti';
import { type App, collect } from '../app.ts';
import { formatJob } from '../batches/ledger.ts';
import { BatchOracle } from '../batches/oracle.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';
import { MAX_RECOVERY_MS } from '../world.ts';

const QUEUE_OPTIONS = { leaseMs: 5_000, attempts: 1_000, maxLostLeases: 1_000, backoff: 100 };
const QUEUES = ['kept', 'trimmed'] as const;
const KINDS = ['plain', 'plain', 'plain', 'failing', 'postponed', 'dying', 'growing'] as const;
/** Every node learns within this time that memory is full, or free again. */
const MEMORY_REPORT_DELAY_MS = 2_000;

interface Task {
  /**
   * A `growing` job adds a member to its batch. The other kinds say how the first attempt ends, after its
   * step.
   */
  readonly kind: (typeof KINDS)[number];
  readonly number: number;
  /** The tasks whose work must be done before this one starts. */
  readonly needs: readonly number[];
}

/**
 * Puts trees of jobs with steps and deadlines under a few batch names, and ends their jobs in every possible
 * way.
 */
export const workload: Workload = {
  situations: [
    'released job',
    'job that dies with its batch',
    'attempt with recorded steps',
    'reused batch name',
    'late free job',
    'late held job',
    'requeued held job',
    'cancelled member',
    'drained member',
    'destroyed member',
    'deleted member',
    'opened run',
    'put into a cancelled run',
    'dropped results',
  ],
  isDemandedBy: ({ hasBatches }) => hasBatches === true,
  create: (cluster) => new BatchWorkload(cluster),
};

/** A run can expire, be cancelled or release a job between two puts. The oracle judges the refusal. */
function allowLostRun(error: Error): void {
  if (!/was (not found|cancelled)|has already released/.test(error.message)) throw error;
}

class BatchWorkload implements RunningWorkload {
  readonly #cluster: Cluster;
  readonly #prefix: string;
  readonly #oracle: BatchOracle;
  /** The first record of each job's step in the log. */
  readonly #stepRecords = new Map<string, { readonly token: number; readonly result: string }>();
  readonly #startedTasks = new Set<number>();
  readonly #finishedTasks = new Set<number>();
  #taskCount = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#prefix = `${cluster.prefix}batches `;
    this.#oracle = new BatchOracle(this.#prefix, cluster.world);
  }

  run(app: App): Promise<unknown> {
    const workers = QUEUES.map((name) =>
      this.#queueOf(app, name).work((job) => this.#handleJob(app, job), {
        concurrency: 2,
        ...(name === 'trimmed' && { keepDead: { maxJobs: 1 } }),
      }),
    );
    return Promise.all([
      app.runThroughOutages('jobs-run', Promise.all(workers)),
      app.loop(
        () => this.#cluster.scalePause(20_000),
        async () => {
          const name = this.#prefix + app.random.below(3);
          await app.random.pick<() => Promise<unknown>>([
            () => this.#putTree(app, name),
            () => this.#putInTurn(app, name).catch(allowLostRun),
            () => this.#putOpened(app, name).catch(allowLostRun),
          ])();
          await app.sleep(app.random.between(0, 500));
          await this.#disturb(app, name);
        },
      ),
    ]);
  }

  observe(entry: Entry): void {
    this.#oracle.observe(entry);
    const { command, result } = entry;
    if (command?.op !== 'savestep' || result?.kind !== 'integer' || result.value !== 1) return;
    const id = formatJobId(command.id);
    if (!this.#stepRecords.has(id)) this.#stepRecords.set(id, command);
  }

  async check(app: App): Promise<void> {
    await this.#expectJobsToEnd();
    if (this.#cluster.shape.hasMemoryLimit) await this.#checkFullMemory(app);
  }

  #queueOf({ smalti, random }: App, name: string = random.pick(QUEUES)) {
    return smalti.queue<Task>(this.#prefix + name, QUEUE_OPTIONS);
  }

  #createTask(kind: Task['kind'], needs: readonly Task[] = []): Task {
    return { kind, number: this.#taskCount++, needs: needs.map(({ number }) => number) };
  }

  #drawTiming({ random }: App): PutOptions {
    const startBy = Math.ceil(this.#cluster.world.wallNow) + random.pick([0, 1_000]);
    const startWithinMs = random.pick([5, 300, 3_000]);
    return random.pick([{}, {}, { key: 'k' }, { delayMs: 1_000 }, { startWithinMs }, { startBy }]);
  }

  /** Puts the held jobs before their members, which only a transaction allows. */
  #putTree(app: App, name: string): Promise<unknown> {
    const leaves = [0, 1].map(() => this.#createTask(app.random.pick(KINDS)));
    const [branch, top] = [this.#createTask('plain', leaves), `${name} top`];
    return app.smalti.transaction((tx) => {
      tx.on(this.#queueOf(app)).put(this.#createTask('failing', [branch]), { after: top });
      tx.on(this.#queueOf(app)).put(branch, { after: name, batch: top });
      tx.on(this.#queueOf(app)).putAll(leaves, { ...this.#drawTiming(app), batch: name });
    });
  }

  async #putInTurn(app: App, batch: string | Batch): Promise<void> {
    await this.#putMembers(app, batch);
    const onBatchFailure = app.random.pick(['die', 'run'] as const);
    await this.#queueOf(app).put(this.#createTask('plain'), {
      ...this.#drawTiming(app),
      after: batch,
      onBatchFailure,
    });
  }

  /** A slow producer can outlast its run, and sometimes cancels or abandons it. */
  async #putOpened(app: App, name: string): Promise<void> {
    const { random } = app;
    const batch = await app.smalti.batch(name).open(random.pick([{}, {}, { keepMs: 500 }]));
    await this.#putMembers(app, batch);
    if (random.chance(0.2)) await batch.cancel();
    await app.sleep(random.between(0, 3_000));
    if (random.chance(0.8)) await this.#putInTurn(app, batch);
  }

  #putMembers(app: App, batch: string | Batch): Promise<unknown> {
    const members = Array.from({ length: app.random.below(4) }, () =>
      this.#createTask(app.random.pick(KINDS)),
    );
    return this.#queueOf(app).putAll(members, { ...this.#drawTiming(app), batch });
  }

  async #disturb(app: App, name: string): Promise<void> {
    const { random } = app;
    const [queue, running] = [this.#queueOf(app), random.chance(0.5)];
    const withOne = async (
      state: 'dead' | 'delayed' | 'running',
      change: (id: string) => Promise<unknown>,
    ) => {
      const jobs = await collect(queue.list(state));
      if (jobs.length > 0) await change(random.pick(jobs).id);
    };
    const requeue = () => withOne('dead', (id) => queue.retry(id));
    await random.pick<() => Promise<unknown>>([
      requeue,
      requeue,
      requeue,
      () => withOne('delayed', (id) => queue.retry(id)),
      () => withOne(running ? 'running' : 'delayed', (id) => queue.cancel(id, { running })),
      () => app.smalti.batch(name).cancel({ running }),
      () => queue.drain(),
      () => queue.destroy(),
    ])();
  }

  async #handleJob(app: App, job: Job<Task>): Promise<number | undefined> {
    const { kind, number, needs } = job.value;
    if (!needs.every((each) => this.#finishedTasks.has(each)))
      this.#cluster.world.fail('held-jobs-wait', `job ${job.id} runs before the members of its transaction`);
    const isFirst = !this.#startedTasks.has(number);
    this.#startedTasks.add(number);
    await this.#runStep(app, job);
    if (isFirst && kind === 'failing') throw new Error('it fails');
    if (isFirst && kind === 'dying') throw new UnrecoverableError('it dies');
    if (isFirst && kind === 'postponed') return void (await job.giveBack(200));
    this.#finishedTasks.add(number);
    if (kind === 'growing')
      await app.smalti.transaction((tx) => {
        const batch = app.random.pick([job.batch, job.batch?.name]);
        tx.on(this.#queueOf(app)).put(this.#createTask(app.random.pick(['plain', 'growing'])), { batch });
        tx.done(job);
      });
    return number % 2 === 0 ? number : undefined;
  }

  async #runStep(app: App, job: Job<Task>): Promise<void> {
    const { world } = this.#cluster;
    const token = Number('token' in job.held && job.held.token);
    const result = await job.step('work', async () => {
      if ((this.#stepRecords.get(job.id)?.token ?? token) < token)
        world.fail('steps-are-kept', `job ${job.id} runs a step that an earlier attempt has recorded`);
      await app.sleep(app.random.between(0, 600));
      return token;
    });
    const recorded = this.#stepRecords.get(job.id)?.result;
    if (recorded !== String(result))
      world.fail(
        'steps-are-kept',
        `the step of job ${job.id} returns ${result}, but the log has ${recorded}`,
      );
  }

  #expectJobsToEnd(): Promise<void> {
    return this.#cluster.world.eventually('held-jobs-move-on', MAX_RECOVERY_MS, () => {
      const [job] = this.#oracle.ledger.where(({ state }) => state === 'held' || state === 'free');
      return job === undefined ? null : `${formatJob(job)} is still ${job.state}`;
    });
  }

  /**
   * While memory stays full, a member passes its deadline, its failure cascades, and the root runs its step.
   * Unneeded results are dropped.
   */
  async #checkFullMemory(app: App): Promise<void> {
    const { world, durable } = this.#cluster;
    const [idle, root] = [this.#queueOf(app, 'idle'), this.#createTask('failing')];
    const [lower, upper] = [`${this.#prefix}lower`, `${this.#prefix}upper`];
    await world.sleep(MEMORY_REPORT_DELAY_MS);
    await idle.put(this.#createTask('plain'), { batch: lower, startWithinMs: 3 * MEMORY_REPORT_DELAY_MS });
    await idle.put(this.#createTask('plain'), { after: lower, batch: upper });
    await this.#queueOf(app).put(root, { after: upper, onBatchFailure: 'run' });
    const free = this.#cluster.fillMemory(durable);
    await this.#expectJobsToEnd();
    if (!this.#finishedTasks.has(root.number))
      world.fail('held-jobs-move-on', 'a job has not run under full memory');
    await world.eventually('nothing-is-left', MAX_RECOVERY_MS, () => {
      const { ledger } = this.#oracle;
      const run = [...ledger.runs].find((each) => ledger.unneededResultsOf(each).length > 0);
      return run === undefined ? null : `run ${run.run} of ${run.name} keeps its results under full memory`;
    });
    free();
    await world.sleep(MEMORY_REPORT_DELAY_MS);
  }
}
