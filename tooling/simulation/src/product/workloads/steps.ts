import type { Job } from 'smalti';
import type { App } from '../app.ts';
import type { Cluster } from '../cluster.ts';
import type { RunningWorkload, Workload } from '../plan.ts';
import { MAX_RECOVERY_MS } from '../world.ts';

const QUEUE_OPTIONS = { leaseMs: 5_000, attempts: 1_000, maxLostLeases: 1_000, backoff: 100 };
/** Every node learns within this time that memory is full, or free again. */
const MEMORY_REPORT_DELAY_MS = 2_000;
/** Together, the results of these jobs exceed the share of the memory reserve that steps have. */
const LARGE_JOB_COUNT = 22;
const LARGE_RESULT = 'x'.repeat(100_000);

/** The first attempt of each kind fails: beside another branch, after a race, or after a large result. */
type Kind = 'branches' | 'race' | 'large';

interface Attempt {
  readonly app: App;
  readonly job: Job<Kind>;
  hasFailed: boolean;
}

/** Runs jobs whose steps are parallel, race with each other, or wait for memory. */
export const workload: Workload = {
  situations: ['repeated race of steps', 'step refused after a failure', 'job turned away for memory'],
  isDemandedBy: ({ hasBatches }) => hasBatches === true,
  create: (cluster) => new StepWorkload(cluster),
};

class StepWorkload implements RunningWorkload {
  readonly #cluster: Cluster;
  readonly #name: string;
  /** The fencing token of the first attempt in which each step has returned. */
  readonly #firstReturnTokens = new Map<string, number>();
  readonly #raceWinners = new Map<string, string>();
  readonly #enqueuedIds = new Set<string>();
  readonly #finishedJobs = new Set<string>();

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#name = `${cluster.prefix}steps`;
  }

  run(app: App): Promise<unknown> {
    const queue = app.smalti.queue<Kind>(this.#name, QUEUE_OPTIONS);
    return Promise.all([
      app.runThroughOutages(
        'jobs-run',
        queue.work((job) => this.#handleJob({ app, job, hasFailed: false })),
      ),
      app.loop(
        () => this.#cluster.scalePause(20_000),
        async () =>
          this.#enqueuedIds.add(String((await queue.put(app.random.pick(['branches', 'race'] as const))).id)),
      ),
    ]);
  }

  async check(app: App): Promise<void> {
    const { world, shape, durable } = this.#cluster;
    await this.#expectJobsToEnd();
    if (!shape.hasMemoryLimit) return;
    await world.sleep(MEMORY_REPORT_DELAY_MS);
    const { ids } = await app.smalti
      .queue<Kind>(this.#name, QUEUE_OPTIONS)
      .putAll(Array(LARGE_JOB_COUNT).fill('large'), { delayMs: MEMORY_REPORT_DELAY_MS });
    for (const id of ids ?? []) this.#enqueuedIds.add(id);
    const free = this.#cluster.fillMemory(durable);
    await this.#expectJobsToEnd();
    free();
    await world.sleep(MEMORY_REPORT_DELAY_MS);
  }

  #expectJobsToEnd(): Promise<void> {
    return this.#cluster.world.eventually('steps-move-on', MAX_RECOVERY_MS, () => {
      const id = [...this.#enqueuedIds].find((each) => !this.#finishedJobs.has(each));
      return id === undefined ? null : `job ${id} has not finished its steps`;
    });
  }

  async #handleJob(attempt: Attempt): Promise<void> {
    const { app, job } = attempt;
    const failOnce = (): void => {
      if (job.failures === 0) throw new Error('it fails');
    };
    try {
      if (job.value === 'branches')
        await Promise.all([
          this.#runStep(attempt, 'reserve').then(() => this.#runStep(attempt, 'charge')),
          this.#runStep(attempt, 'pack'),
          app.sleep(app.random.between(0, 400)).then(failOnce),
        ]);
      else
        await (job.value === 'race'
          ? this.#raceSteps(attempt)
          : this.#runStep(attempt, 'large', LARGE_RESULT));
      failOnce();
      this.#finishedJobs.add(job.id);
    } catch (error) {
      attempt.hasFailed = true;
      if (app.random.chance(0.7)) throw error;
      await job.retry(100, { error });
    }
  }

  async #raceSteps(attempt: Attempt): Promise<void> {
    const [{ world }, { id }] = [this.#cluster, attempt.job];
    const winner = await Promise.race(['a', 'b', 'c'].map((name) => this.#runStep(attempt, name)));
    const first = this.#raceWinners.get(id);
    if (first === undefined) this.#raceWinners.set(id, winner);
    else if (first === winner) world.count('repeated race of steps');
    else world.fail('steps-are-ordered', `the race of job ${id} was won by ${first}, and then by ${winner}`);
  }

  async #runStep(attempt: Attempt, name: string, result = name): Promise<string> {
    const [{ world }, { app, job }] = [this.#cluster, attempt];
    const [label, token] = [`step ${name} of job ${job.id}`, Number('token' in job.held && job.held.token)];
    const calledAt = world.sim.now;
    let effectMs = Number.POSITIVE_INFINITY;
    try {
      const returned = await job.step(name, async () => {
        if (attempt.hasFailed)
          world.fail('steps-are-ordered', `${label} starts after its attempt has failed`);
        if ((this.#firstReturnTokens.get(label) ?? token) < token)
          world.fail('steps-are-kept', `${label} runs again`);
        await app.sleep(app.random.between(0, 400));
        effectMs = world.sim.now - calledAt;
        return result;
      });
      if (!this.#firstReturnTokens.has(label)) this.#firstReturnTokens.set(label, token);
      return returned;
    } catch (error) {
      const isHeld = app.isOpen && !job.lost && !job.signal.aborted;
      const { code, message } = error as { readonly code?: string; readonly message: string };
      if (code === 'OUT_OF_MEMORY') world.count('job turned away for memory');
      if (!attempt.hasFailed || !isHeld || !message.includes('its attempt has ended')) throw error;
      // The worker waits one lease for an effect, so only a longer one may remain unrecorded.
      if (effectMs < QUEUE_OPTIONS.leaseMs / 2)
        world.fail('steps-are-kept', `${label} has run, but a failure has overtaken its record`);
      world.count('step refused after a failure');
      throw error;
    }
  }
}
