import { type Job, type KvResult, UnrecoverableError } from '@smalti/collections';
import { SmaltiError } from '@smalti/core';
import { decodeTakenJobs, formatJobId, type KvStep } from '@smalti/keyspace/internal';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';

const KEY_CONCURRENCY = 2;
/**
 * With these options, only an `UnrecoverableError` makes a job die, and results outlast every jump of the
 * clocks.
 */
const QUEUE_OPTIONS = {
  leaseMs: 2_400,
  attempts: 1_000,
  maxLostLeases: 1_000,
  backoff: 0,
  timeLimitMs: 800,
  keepResultMs: 2 ** 39,
};
const PROGRESS_STEPS = 3;

/**
 * A `slow` job exceeds its time limit in every attempt until it has failed once. A `fatal` job throws an
 * `UnrecoverableError`.
 */
type Kind = 'healthy' | 'slow' | 'fatal';

/** The state of a job, as derived from the log. */
interface LoggedJob {
  readonly kind: Kind;
  readonly priority: number;
  readonly key: string;
  readonly dedupKey: string;
  state: 'new' | 'started' | 'completed' | 'dead' | 'cancelled';
  hasTimedOut: boolean;
}

/**
 * Puts jobs with priorities and deduplication keys, cancels some, follows their progress, and reads the
 * queue's events.
 */
export const workload: Workload = {
  situations: [
    'completed job',
    'dead job',
    'cancelled job',
    'duplicate job',
    'start by priority',
    'saturated key',
    'time limit',
    'progress report',
    'job event',
  ],
  // Full memory drops results and progress.
  excludes: ['full-memory', 'full-node'],
  create: (cluster) => new JobFeatures(cluster),
};

class JobFeatures implements RunningWorkload {
  readonly #cluster: Cluster;
  readonly #name: string;
  /** Keyed by the ids that users see. */
  readonly #jobs = new Map<string, LoggedJob>();
  /**
   * How each job has ended since the queue began to record events, in log order. Null until it records
   * events.
   */
  #endings: string[] | null = null;
  /** The event reader of each host. It resumes from its last position after a restart. */
  readonly #eventReaders = new Map<string, { after: number; readonly endings: string[] }>();
  readonly #resultWaiters = new Set<{ readonly app: App }>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#name = `${cluster.prefix}features`;
  }

  run(app: App): Promise<unknown> {
    const queue = app.smalti.queue<Kind>(this.#name, QUEUE_OPTIONS);
    const put = async (): Promise<void> => {
      for (let i = 0; i < 4; i++) void this.#putAndAwait(app);
    };
    return Promise.all([
      app.runThroughOutages(
        'jobs-run',
        queue.work((job) => this.#handleJob(app, job), { keyConcurrency: KEY_CONCURRENCY }),
      ),
      app.runThroughOutages('jobs-keep-options', this.#readEvents(app)),
      app.loop(() => this.#cluster.scalePause(8_000), put),
    ]);
  }

  observe({ command, result }: Entry): void {
    if (command === undefined || result === undefined || !('name' in command)) return;
    if (command.name === this.#name) this.#observe(command, result);
  }

  async check(): Promise<void> {
    const { world } = this.#cluster;
    await world.waitFor('jobs-keep-options', 'the awaited results', () =>
      [...this.#resultWaiters].every(({ app }) => !app.isOpen),
    );
    await world.waitFor('jobs-keep-options', 'the ends of jobs', () => this.#liveJobs.length === 0);
    const readers = this.#cluster.liveApps.map(
      ({ host }) => this.#eventReaders.get(host.name)?.endings ?? [],
    );
    const expected = this.#endings ?? [];
    await world.waitFor('jobs-keep-options', 'the events', () =>
      readers.every(({ length }) => length >= expected.length),
    );
    if (readers.some((endings) => endings.join() !== expected.join()))
      this.#fail('the events differ from the log');
  }

  #fail(text: string): void {
    this.#cluster.world.fail('jobs-keep-options', text);
  }

  get #liveJobs(): LoggedJob[] {
    return [...this.#jobs.values()].filter(({ state }) => state === 'new' || state === 'started');
  }

  async #handleJob(app: App, job: Job<Kind>): Promise<string> {
    if (job.value === 'fatal') throw new UnrecoverableError('fatal');
    const isSlow = job.value === 'slow' && job.failures === 0;
    if (isSlow) await app.sleep(2 * QUEUE_OPTIONS.timeLimitMs, job.signal);
    for (let step = 1; step <= PROGRESS_STEPS; step++) {
      void job.progress(job.id);
      await app.sleep(40);
    }
    return job.id;
  }

  async #readEvents(app: App): Promise<void> {
    const reader = this.#eventReaders.get(app.host.name) ?? { after: 0, endings: [] };
    this.#eventReaders.set(app.host.name, reader);
    for await (const event of app.smalti
      .queue(this.#name)
      .events({ after: reader.after, signal: app.signal })) {
      if (!app.isOpen) return;
      if (event.type === 'lagged') return this.#fail('events were lost');
      this.#cluster.world.count('job event');
      reader.after = event.sequence;
      if (event.type !== 'failed') reader.endings.push(`${event.type} ${event.id}`);
    }
  }

  async #putAndAwait(app: App): Promise<void> {
    const { random } = app;
    const queue = app.smalti.queue<Kind, string>(this.#name, QUEUE_OPTIONS);
    const kind = random.pick<Kind>(['healthy', 'healthy', 'healthy', 'slow', 'fatal']);
    const options = random.pick([{ priority: 5 }, { key: 'k' }, { key: 'k' }, { dedupKey: 'd' }]);
    const awaiting = { app };
    this.#resultWaiters.add(awaiting);
    const id = (await app.attempt(queue.put(kind, options)))?.id;
    if (id == null) return void this.#resultWaiters.delete(awaiting);
    if (random.chance(0.15)) void app.attempt(queue.cancel(id));
    const onProgress = (progress: unknown): void =>
      progress === id
        ? this.#cluster.world.count('progress report')
        : this.#fail(`job ${id} has a wrong progress`);
    const outcome = await queue.result(id, { onProgress }).then(
      (result) => (result === id ? 'completed' : `the result ${result}`),
      (error) => (error instanceof SmaltiError ? error.details?.reason : error),
    );
    this.#resultWaiters.delete(awaiting);
    const { state } = this.#jobs.get(id) ?? {};
    // A member that was removed, and a client that has given up, are closed a moment later.
    await app.sleep(1);
    if (app.isOpen && outcome !== state) this.#fail(`job ${id} is ${state}, but its producer got ${outcome}`);
  }

  #observe(step: KvStep, result: KvResult): void {
    if (step.op === 'configure' && step.events === true) this.#endings ??= [];
    if ('dedupKeys' in step && result.kind === 'scored') this.#onAdded(step, result.members[0]);
    if (step.op === 'takejobs')
      for (const { id } of decodeTakenJobs(result).jobs) this.#onStarted(formatJobId(id));
    if (!('id' in step) || result.kind !== 'integer' || result.value !== 1) return;
    const id = formatJobId(String(step.id));
    if (step.op === 'finish') this.#onEnded(id, 'completed');
    if (step.op === 'bury') this.#onEnded(id, 'dead');
    if (step.op === 'changejob') this.#onEnded(id, 'cancelled');
    if (step.op === 'failjob' || (step.op === 'settle' && step.how === 'again'))
      this.#onFailed(id, step.reason);
  }

  #onAdded(
    step: Extract<KvStep, { dedupKeys: unknown }>,
    added?: { member: string; score: number } | null,
  ): void {
    const [id, dedupKey, key] = [
      formatJobId(added?.member ?? ''),
      step.dedupKeys[0] ?? '',
      step.keys[0] ?? '',
    ];
    const holder = this.#liveJobs.find((job) => dedupKey !== '' && job.dedupKey === dedupKey);
    if (holder !== this.#jobs.get(id)) this.#fail(`the deduplication of job ${id} is wrong`);
    const fresh = {
      key,
      dedupKey,
      priority: step.extras.priority,
      state: 'new',
      hasTimedOut: false,
    } as const;
    if (added?.score === 1) this.#jobs.set(id, { ...fresh, kind: JSON.parse(step.payloads[0] ?? '') });
    else this.#cluster.world.count('duplicate job');
  }

  #onStarted(id: string): void {
    const [job, live] = [this.#jobs.get(id) as LoggedJob, this.#liveJobs];
    if (!live.includes(job)) this.#fail(`job ${id} started although it is ${job.state}`);
    const waiting = live.filter((other) => other !== job && other.state === 'new');
    if (job.state === 'new' && waiting.some(({ priority }) => priority > job.priority))
      this.#fail(`job ${id} overtook a job with a higher priority`);
    if (waiting.some(({ priority }) => priority < job.priority))
      this.#cluster.world.count('start by priority');
    job.state = 'started';
    const ofKey = live.filter(({ key, state }) => key !== '' && state === 'started').length;
    if (ofKey > KEY_CONCURRENCY) this.#fail('a key exceeded its concurrency');
    if (ofKey === KEY_CONCURRENCY) this.#cluster.world.count('saturated key');
  }

  #onFailed(id: string, reason: string): void {
    const job = this.#jobs.get(id) as LoggedJob;
    if (!reason.includes('time limit')) this.#fail(`job ${id} is retried after: ${reason}`);
    this.#cluster.world.count('time limit');
    job.hasTimedOut = true;
  }

  #onEnded(id: string, state: 'completed' | 'dead' | 'cancelled'): void {
    const job = this.#jobs.get(id) as LoggedJob;
    if (state !== 'cancelled' && (state === 'dead') !== (job.kind === 'fatal'))
      this.#fail(`the ${job.kind} job ${id} is ${state}`);
    if (state === 'completed' && job.kind === 'slow' && !job.hasTimedOut)
      this.#fail(`job ${id} completed after its time limit`);
    this.#cluster.world.count(`${state} job`);
    this.#endings?.push(`${state} ${id}`);
    job.state = state;
  }
}
