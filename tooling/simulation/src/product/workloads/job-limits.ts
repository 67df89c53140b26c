import type { Job, KvResult } from '@smalti/collections';
import type { KvStep } from '@smalti/keyspace/internal';
import { decodeTakenJobs, formatJobId } from '@smalti/keyspace/internal';
import type { App } from '../app.ts';
import { canBeCalm } from '../calm.ts';
import type { Cluster } from '../cluster.ts';
import type { Entry } from '../observed-machine.ts';
import type { RunningWorkload, Workload } from '../plan.ts';
import { canStopWokenProcess, WokenProcessFaults } from '../woken-process.ts';

const KEYS = ['big', 'big', 'big', 'a', 'b'];
const RATE = { limit: 4, windowMs: 1_000 };
/** With these options, no job dies, and results outlast every jump of the clocks. */
const QUEUE_OPTIONS = {
  leaseMs: 2_400,
  attempts: 1_000,
  maxLostLeases: 1_000,
  backoff: 150,
  keepResultMs: 2 ** 39,
};

/** Puts keyed jobs and awaits their results, works on them under a rate limit, and uses a rate limiter. */
export const workload: Workload = {
  situations: [
    'job result',
    'job behind its key',
    'start at the rate limit',
    'key that waits for its turn',
    'denied request',
    'woken worker that is paused',
    'woken worker that is killed',
  ],
  // Full memory drops results.
  excludes: ['full-memory', 'full-node'],
  faults: { 'queue-pause': { suits: canBeCalm }, 'woken-worker': { suits: canStopWokenProcess } },
  create: (cluster) => new JobLimits(cluster),
};

class JobLimits implements RunningWorkload {
  readonly faults = {
    'queue-pause': () => this.#pauseAndResume(),
    'woken-worker': () => this.#woken.stopWorker(),
  };
  readonly #woken: WokenProcessFaults;
  readonly #cluster: Cluster;
  readonly #name: string;
  /** The ids of the unfinished jobs of each key, in log order. */
  readonly #jobsByKey = new Map<string, string[]>(KEYS.map((key) => [key, []]));
  /** The group times at which jobs have started. */
  readonly #startTimes: number[] = [];
  /**
   * For each job key, the other keys that overtook it: they started a new job while this key's first job was
   * ready to run.
   */
  readonly #overtakenBy = new Map<string, Set<string>>();
  readonly #startedIds = new Set<string>();
  readonly #resultWaiters = new Set<{ readonly app: App }>();
  #rateWindow = { end: 0, used: 0 };
  #valueCount = 0;
  #isPaused = false;
  /** While this is true, the producers put nothing. */
  #producersStopped = false;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#woken = new WokenProcessFaults(cluster);
    this.#name = `${cluster.prefix}tenants`;
  }

  run(app: App): Promise<unknown> {
    const queue = app.smalti.queue<number>(this.#name, QUEUE_OPTIONS);
    const handler = async ({ value, attempt }: Job<number>): Promise<number> => {
      await app.sleep(app.random.between(5, 200));
      if (attempt === 1 && value % 5 === 0) throw new Error('the first attempt fails');
      return -value;
    };
    const produce = async (): Promise<void> => {
      if (this.#producersStopped) return;
      void this.#putAndAwait(app, app.random.pick(KEYS));
      for (let i = 0; i < 3; i++) void app.attempt(app.smalti.rateLimiter(this.#name, RATE).consume());
    };
    return Promise.all([
      app.runThroughOutages('jobs-run', queue.work(handler, { concurrency: 3, rateLimit: RATE })),
      app.loop(() => this.#cluster.scalePause(3_000), produce),
    ]);
  }

  observe(entry: Entry): void {
    const { command, result, time } = entry;
    this.#woken.observe(entry);
    if (command !== undefined && command.op !== 'transaction' && result !== undefined)
      this.#observe(command, result, time);
  }

  async check(): Promise<void> {
    const { world } = this.#cluster;
    await world.waitFor('jobs-keep-limits', 'the awaited results', () =>
      [...this.#resultWaiters].every(({ app }) => !app.isOpen),
    );
    await world.waitFor('jobs-keep-limits', 'the ends of jobs', () =>
      [...this.#jobsByKey.values()].every(({ length }) => length === 0),
    );
  }

  #fail(text: string): void {
    this.#cluster.world.fail('jobs-keep-limits', text);
  }

  async #putAndAwait(app: App, key: string): Promise<void> {
    const queue = app.smalti.queue<number, number>(this.#name, QUEUE_OPTIONS);
    const [value, awaiting] = [++this.#valueCount, { app }];
    const check = async (id: string): Promise<void> => {
      if ((await queue.result(id)) !== -value) this.#fail(`job ${id} has a wrong result`);
      this.#cluster.world.count('job result');
    };
    this.#resultWaiters.add(awaiting);
    const put = await app.attempt(queue.put(value, { key }));
    if (put?.id != null) await app.runThroughOutages('jobs-keep-options', check(put.id));
    this.#resultWaiters.delete(awaiting);
  }

  #observe(step: KvStep, result: KvResult, time: number): void {
    if (!('name' in step) || step.name !== this.#name) return;
    if (step.op === 'limit') this.#checkRateLimit(result, time);
    if (step.op === 'put') this.#fail('a job was stored without its key');
    if (step.op === 'configure') this.#isPaused = step.paused ?? this.#isPaused;
    if ('dedupKeys' in step && result.kind === 'scored')
      this.#jobsByKey.get(step.keys[0] ?? '')?.push(result.members[0]?.member ?? '');
    if (step.op === 'takejobs')
      for (const { id, key } of decodeTakenJobs(result).jobs) this.#onStarted(id, key, time);
    if (step.op === 'finish' && result.kind === 'integer' && result.value === 1)
      for (const line of this.#jobsByKey.values()) if (line[0] === step.id) line.shift();
  }

  #onStarted(id: string, key: string, time: number): void {
    const line = this.#jobsByKey.get(key) ?? [];
    if (line[0] !== id) this.#fail(`job ${formatJobId(id)} overtook an unfinished job of its key`);
    if (line.length > 1) this.#cluster.world.count('job behind its key');
    if (!this.#startedIds.has(id)) this.#checkFairness(id, key);
    if (this.#isPaused) this.#fail('a job started while its queue was paused');
    const sinceMs = time - (this.#startTimes.at(-RATE.limit) ?? Number.NEGATIVE_INFINITY);
    if (sinceMs < RATE.windowMs) this.#fail('the jobs exceeded the rate of their queue');
    if (sinceMs < RATE.windowMs + this.#cluster.callMs) this.#cluster.world.count('start at the rate limit');
    this.#startTimes.push(time);
  }

  /** Keys take turns, so no key starts two new jobs while the first job of another key is ready. */
  #checkFairness(id: string, key: string): void {
    this.#startedIds.add(id);
    this.#overtakenBy.delete(key);
    for (const [other, [first]] of this.#jobsByKey) {
      if (first === undefined || this.#startedIds.has(first)) continue;
      const passed = this.#overtakenBy.get(other) ?? new Set();
      if (passed.has(key)) this.#fail(`the key ${key} starves the key ${other}`);
      this.#overtakenBy.set(other, passed.add(key));
      this.#cluster.world.count('key that waits for its turn');
    }
  }

  #checkRateLimit(result: KvResult, time: number): void {
    if (time >= this.#rateWindow.end) this.#rateWindow = { end: time + RATE.windowMs, used: 0 };
    const [first] = result.kind === 'results' ? result.results : [];
    const isAllowed = first?.kind === 'integer' && first.value === 1;
    if (isAllowed !== this.#rateWindow.used++ < RATE.limit)
      this.#fail('a decision of the rate limiter is wrong');
    if (!isAllowed) this.#cluster.world.count('denied request');
  }

  /**
   * Builds up a backlog in a paused queue, and then stops all producers, so that only the resume can wake the
   * workers.
   */
  async #pauseAndResume(): Promise<void> {
    const [{ world, callMs }, app] = [this.#cluster, this.#cluster.pickApp()];
    const queue = app.smalti.queue(this.#name);
    await queue.pause();
    for (const key of [...KEYS, ...KEYS]) void this.#putAndAwait(app, key);
    this.#producersStopped = true;
    await world.sleep(2_000);
    const starts = this.#startTimes.length;
    await queue.resume();
    await world.sleep(2 * callMs);
    if (this.#startTimes.length === starts)
      world.fail('jobs-run', 'no job started after the queue was resumed');
    this.#producersStopped = false;
  }
}
