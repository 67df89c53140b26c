import type { Job, KvResult, KvStep } from '@smalti/collections';
import { SmaltiError } from '@smalti/core';
import { shownId, takenIn } from '@smalti/keyspace';
import { type App, BaseWorkload, type Entry, type Workload } from './app-cluster.ts';

const QUEUE = 'tenants';
const KEYS = ['big', 'big', 'big', 'a', 'b'];
const RATE = { limit: 4, windowMs: 1_000 };
/** With these options, no job runs out of attempts. */
const OPTIONS = { leaseMs: 2_400, attempts: 1_000, backoff: 150, keepResultMs: 3_600_000 };
const PERIOD_MS = 2_000;

/** Every process puts keyed jobs and awaits their results, works on them under a rate limit, runs schedules, and uses a rate limiter. */
export class JobLimitWorkload extends BaseWorkload implements Workload {
  readonly promise = 'jobs-keep-limits';
  readonly troubles = [() => this.#pauseAndResume(), () => this.cluster.jumpAhead(10_000)];
  /** The ids of the unfinished jobs of each key, in log order. */
  readonly #lines = new Map<string, string[]>(KEYS.map((key) => [key, []]));
  /** The group times at which jobs have started. */
  readonly #starts: number[] = [];
  /** The job id for each occurrence of the schedule. */
  readonly #occurrences = new Map<number, string>();
  /** Like `#occurrences`, for a schedule whose expression changes with each restart. */
  readonly #changing = new Map<number, string>();
  /** For each job key, the other keys that overtook it: they started a new job while this key's first job was ready to run. */
  readonly #passedBy = new Map<string, Set<string>>();
  readonly #startedIds = new Set<string>();
  readonly #awaiting = new Set<{ readonly app: App }>();
  #window = { end: 0, used: 0 };
  #values = 0;
  #isPaused = false;

  start(app: App): void {
    const cluster = this.cluster;
    const { random } = cluster.sim;
    const queue = app.smalti.queue<number>(QUEUE, OPTIONS);
    const handler = async ({ value, attempt }: Job<number>): Promise<number> => {
      await app.sleep(random.between(5, 200));
      if (attempt === 1 && value % 5 === 0) throw new Error('the first attempt fails');
      return -value;
    };
    cluster.spawn(app, () => queue.work(handler, { concurrency: 3, rateLimit: RATE }));
    const schedule = (name: string, seconds: number, runs: Map<number, string>): Promise<void> =>
      app.smalti.schedule(
        name,
        `*/${seconds} * * * * *`,
        { leaseMs: OPTIONS.leaseMs, attempts: 1_000 },
        (job) => this.#ran(runs, job.id, job.value.scheduledAt.getTime()),
      );
    cluster.spawn(app, () => schedule('steady', PERIOD_MS / 1_000, this.#occurrences));
    cluster.spawn(app, () => schedule('changing', 3 + (app.host.process.epoch % 4), this.#changing));
    cluster.spawn(app, async () => {
      for (await app.sleep(0); app.isOpen; await app.sleep(random.between(0, 3_000))) {
        if (this.isQuiet) continue;
        void this.#putAndAwait(app, random.pick(KEYS));
        for (let i = 0; i < 3; i++)
          app.smalti
            .rateLimiter('api', RATE)
            .consume()
            .catch(() => {});
      }
    });
  }

  observe({ command, result, time }: Entry): void {
    if (command !== undefined && command.op !== 'transaction' && result !== undefined)
      this.#observe(command, result, time);
  }

  async finish(): Promise<void> {
    const cluster = this.cluster;
    this.isQuiet = true;
    await cluster.waitFor('the jobs of all keys', () => this.#unfinished === 0);
    await cluster.waitFor('the awaited results', () => [...this.#awaiting].every(({ app }) => !app.isOpen));
    const now = cluster.groupTime ?? 0;
    await cluster.waitFor('the schedule', () => [...this.#occurrences.keys()].some((at) => at > now));
    const times = [...this.#occurrences.keys()];
    if (times.some((at, i) => i > 0 && at !== (times[i - 1] ?? 0) + PERIOD_MS))
      cluster.report('an occurrence was lost, or ran out of order');
  }

  get #unfinished(): number {
    return [...this.#lines.values()].reduce((sum, { length }) => sum + length, 0);
  }

  #ran(runs: Map<number, string>, id: string, at: number): void {
    this.cluster.count('occurrences');
    if ((runs.get(at) ?? id) !== id) this.cluster.report(`the occurrence ${at} has two jobs`);
    runs.set(at, id);
  }

  async #putAndAwait(app: App, key: string): Promise<void> {
    const cluster = this.cluster;
    const queue = app.smalti.queue<number, number>(QUEUE, OPTIONS);
    const [value, awaiting] = [++this.#values, { app }];
    const put = await queue.put(value, { key }).catch(() => null);
    if (put === null) return;
    this.#awaiting.add(awaiting);
    try {
      if ((await queue.result(put.id)) !== -value) cluster.report(`job ${put.id} has a wrong result`);
      cluster.count('results');
    } catch (error) {
      if (app.isOpen || !(error instanceof SmaltiError))
        cluster.report(`the result of job ${put.id} was lost: ${error}`);
    }
    this.#awaiting.delete(awaiting);
  }

  #observe(step: KvStep, result: KvResult, time: number): void {
    if (step.op === 'limit') this.#decided(result, time);
    if (!('name' in step) || step.name !== QUEUE) return;
    if (step.op === 'put') this.cluster.report('a job was stored without its key');
    if (step.op === 'configure') this.#isPaused = step.paused ?? this.#isPaused;
    if ('dedupKeys' in step && result.kind === 'scored')
      this.#lines.get(step.keys[0] ?? '')?.push(result.members[0]?.member ?? '');
    if (step.op === 'takejobs') for (const { id, key } of takenIn(result).jobs) this.#started(id, key, time);
    if (step.op === 'finish' && result.kind === 'integer' && result.value === 1)
      for (const line of this.#lines.values()) if (line[0] === step.id) line.shift();
  }

  #started(id: string, key: string, time: number): void {
    const cluster = this.cluster;
    const line = this.#lines.get(key) ?? [];
    if (line[0] !== id) cluster.report(`job ${shownId(id)} overtook an unfinished job of its key`);
    if (line.length > 1) cluster.count('jobs behind their key');
    if (!this.#startedIds.has(id)) this.#tookTurn(id, key);
    if (this.#isPaused) cluster.report('a job started while its queue was paused');
    const sinceMs = time - (this.#starts.at(-RATE.limit) ?? Number.NEGATIVE_INFINITY);
    if (sinceMs < RATE.windowMs) cluster.report('the jobs exceeded the rate of their queue');
    if (sinceMs < RATE.windowMs + cluster.callMs) cluster.count('starts at the rate limit');
    this.#starts.push(time);
  }

  /** Keys take turns, so no key starts two new jobs while the first job of another key is ready. */
  #tookTurn(id: string, key: string): void {
    this.#startedIds.add(id);
    this.#passedBy.delete(key);
    for (const [other, [first]] of this.#lines) {
      if (first === undefined || this.#startedIds.has(first)) continue;
      const passed = this.#passedBy.get(other) ?? new Set();
      if (passed.has(key)) this.cluster.report(`the key ${key} starves the key ${other}`);
      this.#passedBy.set(other, passed.add(key));
      this.cluster.count('keys that wait for their turn');
    }
  }

  #decided(result: KvResult, time: number): void {
    if (time >= this.#window.end) this.#window = { end: time + RATE.windowMs, used: 0 };
    const [first] = result.kind === 'results' ? result.results : [];
    const isAllowed = first?.kind === 'integer' && first.value === 1;
    if (isAllowed !== this.#window.used++ < RATE.limit)
      this.cluster.report('a decision of the rate limiter is wrong');
    if (!isAllowed) this.cluster.count('denied requests');
  }

  /** Builds up a backlog in a paused queue, and then stops all producers, so that only the resume can wake the workers. */
  async #pauseAndResume(): Promise<string> {
    const cluster = this.cluster;
    await cluster.recover();
    const app = cluster.sim.random.pick(cluster.liveApps);
    if (app.version < 4) return 'no queue was paused at machine version 3';
    const queue = app.smalti.queue(QUEUE);
    await cluster.resultOf('pause()', queue.pause());
    for (const key of [...KEYS, ...KEYS]) void this.#putAndAwait(app, key);
    this.isQuiet = true;
    await cluster.world.sleep(2_000);
    const starts = this.#starts.length;
    await cluster.resultOf('resume()', queue.resume());
    await cluster.world.sleep(2 * cluster.callMs);
    if (this.#starts.length === starts) cluster.report('no job started after the queue was resumed');
    this.isQuiet = false;
    return `${app.id} paused and resumed the queue`;
  }
}
