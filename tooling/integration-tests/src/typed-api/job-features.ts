import { type Job, type KvResult, type KvStep, UnrecoverableError } from '@smalti/collections';
import { SmaltiError } from '@smalti/core';
import { shownId, takenIn } from '@smalti/keyspace';
import { type App, BaseWorkload, type Entry, type Workload } from './app-cluster.ts';

const QUEUE = 'features';
const KEY_CONCURRENCY = 2;
/** With these options, only an `UnrecoverableError` sends a job to the dead-letter queue. */
const OPTIONS = { leaseMs: 2_400, attempts: 1_000, backoff: 0, timeLimitMs: 800, keepResultMs: 3_600_000 };
const PROGRESS_STEPS = 3;

/** A `slow` job exceeds its time limit in every attempt until it has failed once. A `fatal` job throws an `UnrecoverableError`. */
type Kind = 'healthy' | 'slow' | 'fatal';

/** The state of a job, as derived from the log. */
interface Logged {
  readonly kind: Kind;
  readonly priority: number;
  readonly key: string;
  readonly dedupKey: string;
  state: 'new' | 'started' | 'completed' | 'dead' | 'cancelled';
  hasTimedOut: boolean;
}

/** Every process puts jobs with priorities and deduplication keys, cancels some, follows their progress, and reads the queue's events. */
export class JobFeatureWorkload extends BaseWorkload implements Workload {
  readonly promise = 'jobs-keep-options';
  /** Keyed by the ids that users see. */
  readonly #jobs = new Map<string, Logged>();
  /** How each job has ended since the queue began to record events, in log order. Null until it records events. */
  #endings: string[] | null = null;
  /** The event reader of each node. It resumes from its last position after a restart. */
  readonly #readers = new Map<string, { after: number; readonly endings: string[] }>();
  readonly #awaiting = new Set<{ readonly app: App }>();

  start(app: App): void {
    const cluster = this.cluster;
    const queue = app.smalti.queue<Kind>(QUEUE, OPTIONS);
    cluster.spawn(app, () => queue.work((job) => this.#run(app, job), { keyConcurrency: KEY_CONCURRENCY }));
    cluster.spawn(app, () => this.#readEvents(app));
    cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen; await app.sleep(cluster.sim.random.between(0, 8_000)))
        for (let i = 0; i < 4 && !this.isQuiet; i++) void this.#putAndAwait(app);
    });
  }

  observe({ command, result }: Entry): void {
    if (command === undefined || result === undefined || !('name' in command)) return;
    if (command.name === QUEUE) this.#observe(command, result);
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await cluster.waitFor('all jobs to end', () => this.#live.length === 0);
    await cluster.waitFor('the awaited results', () => [...this.#awaiting].every(({ app }) => !app.isOpen));
    const [readers, expected] = [[...this.#readers.values()], this.#endings ?? []];
    await cluster.waitFor('the events', () =>
      readers.every(({ endings }) => endings.length >= expected.length),
    );
    if (readers.some(({ endings }) => endings.join() !== expected.join()))
      cluster.report('the events differ from the log');
  }

  get #live(): Logged[] {
    return [...this.#jobs.values()].filter(({ state }) => state === 'new' || state === 'started');
  }

  async #run(app: App, job: Job<Kind>): Promise<string> {
    if (job.value === 'fatal') throw new UnrecoverableError('fatal');
    if (job.value === 'slow' && job.failures === 0) await app.sleep(2 * OPTIONS.timeLimitMs, job.signal);
    for (let step = 1; step <= PROGRESS_STEPS; step++) {
      void job.progress(job.id);
      await app.sleep(40);
    }
    return job.id;
  }

  async #readEvents(app: App): Promise<void> {
    const reader = this.#readers.get(app.node.id) ?? { after: 0, endings: [] };
    this.#readers.set(app.node.id, reader);
    for await (const event of app.smalti.queue(QUEUE).events({ after: reader.after })) {
      if (!app.isOpen) return;
      if (event.type === 'lagged') return this.cluster.report('events were lost');
      this.cluster.count('events');
      reader.after = event.sequence;
      if (event.type !== 'failed') reader.endings.push(`${event.type} ${event.id}`);
    }
  }

  async #putAndAwait(app: App): Promise<void> {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    const queue = app.smalti.queue<Kind, string>(QUEUE, OPTIONS);
    const kind = random.pick<Kind>(['healthy', 'healthy', 'healthy', 'slow', 'fatal']);
    const options = random.pick([{ priority: 5 }, { key: 'k' }, { key: 'k' }, { dedupKey: 'd' }]);
    const put = await queue.put(kind, options).catch(() => null);
    if (put?.id == null) return;
    const [id, awaiting] = [put.id, { app }];
    if (random.chance(0.15)) queue.cancel(id).catch(() => {});
    const onProgress = (progress: unknown): void =>
      progress === id ? cluster.count('progress reports') : cluster.report(`job ${id} has a wrong progress`);
    this.#awaiting.add(awaiting);
    const outcome = await queue.result(id, { onProgress }).then(
      (result) => (result === id ? 'completed' : `the result ${result}`),
      (error) => (error instanceof SmaltiError ? error.details?.reason : error),
    );
    this.#awaiting.delete(awaiting);
    const { state } = this.#jobs.get(id) ?? {};
    if (app.isOpen && outcome !== state)
      cluster.report(`job ${id} is ${state}, but its producer got ${outcome}`);
  }

  #observe(step: KvStep, result: KvResult): void {
    if (step.op === 'configure' && step.events === true) this.#endings ??= [];
    if ('dedupKeys' in step && result.kind === 'scored') this.#added(step, result.members[0]);
    if (step.op === 'takejobs') for (const { id } of takenIn(result).jobs) this.#started(shownId(id));
    if (!('id' in step) || result.kind !== 'integer' || result.value !== 1) return;
    const id = shownId(String(step.id));
    if (step.op === 'finish') this.#ended(id, 'completed');
    if (step.op === 'bury') this.#ended(id, 'dead');
    if (step.op === 'changejob') this.#ended(id, 'cancelled');
    if (step.op === 'failjob' || (step.op === 'settle' && step.how === 'again'))
      this.#failed(id, step.reason);
  }

  #added(
    step: Extract<KvStep, { dedupKeys: unknown }>,
    added?: { member: string; score: number } | null,
  ): void {
    const [id, dedupKey, key] = [shownId(added?.member ?? ''), step.dedupKeys[0] ?? '', step.keys[0] ?? ''];
    const holder = this.#live.find((job) => dedupKey !== '' && job.dedupKey === dedupKey);
    if (holder !== this.#jobs.get(id)) this.cluster.report(`the deduplication of job ${id} is wrong`);
    const fresh = {
      key,
      dedupKey,
      priority: step.extras.priority,
      state: 'new',
      hasTimedOut: false,
    } as const;
    if (added?.score === 1) this.#jobs.set(id, { ...fresh, kind: JSON.parse(step.payloads[0] ?? '') });
    else this.cluster.count('duplicates');
  }

  #started(id: string): void {
    const cluster = this.cluster;
    const [job, live] = [this.#jobs.get(id) as Logged, this.#live];
    if (!live.includes(job)) cluster.report(`job ${id} started although it is ${job.state}`);
    const waiting = live.filter((other) => other !== job && other.state === 'new');
    if (job.state === 'new' && waiting.some(({ priority }) => priority > job.priority))
      cluster.report(`job ${id} overtook a job with a higher priority`);
    if (waiting.some(({ priority }) => priority < job.priority)) cluster.count('starts by priority');
    job.state = 'started';
    const ofKey = live.filter(({ key, state }) => key !== '' && state === 'started').length;
    if (ofKey > KEY_CONCURRENCY) cluster.report('a key exceeded its concurrency');
    if (ofKey === KEY_CONCURRENCY) cluster.count('saturated keys');
  }

  #failed(id: string, reason: string): void {
    const job = this.#jobs.get(id) as Logged;
    if (!reason.includes('time limit')) this.cluster.report(`job ${id} is retried after: ${reason}`);
    this.cluster.count('time limits');
    job.hasTimedOut = true;
  }

  #ended(id: string, state: 'completed' | 'dead' | 'cancelled'): void {
    const job = this.#jobs.get(id) as Logged;
    if (state !== 'cancelled' && (state === 'dead') !== (job.kind === 'fatal'))
      this.cluster.report(`the ${job.kind} job ${id} is ${state}`);
    if (state === 'completed' && job.kind === 'slow' && !job.hasTimedOut)
      this.cluster.report(`job ${id} completed after its time limit`);
    this.cluster.count(`${state} jobs`);
    this.#endings?.push(`${state} ${id}`);
    job.state = state;
  }
}
