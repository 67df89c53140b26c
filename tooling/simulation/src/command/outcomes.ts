import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { Plan } from '../run/plan.ts';
import { type Outcome, runPlan } from '../run/run-plan.ts';

/**
 * Results are reported in plan order. This many plans per thread may be dispatched while an earlier plan is
 * still running. Some plans take ten times as long as others.
 */
const MAX_SEEDS_AHEAD = 8;

/** Yields the outcomes in plan order, however many plans run concurrently. */
export async function* runPlans(plans: Iterable<Plan>, jobs: number): AsyncGenerator<Outcome> {
  if (jobs === 1) {
    for (const plan of plans) yield await runPlan(plan);
    return;
  }
  const threads = new WorkerPool(jobs);
  const ahead: Promise<Outcome>[] = [];
  try {
    for (const plan of plans) {
      ahead.push(threads.run(plan));
      if (ahead.length < MAX_SEEDS_AHEAD * jobs) continue;
      yield (await ahead.shift()) as Outcome;
    }
    for (const outcome of ahead) yield await outcome;
  } finally {
    await threads.end();
  }
}

class WorkerPool {
  readonly #workers: readonly Worker[];
  readonly #idleWorkers: Worker[];
  readonly #waiters: ((thread: Worker) => void)[] = [];

  constructor(count: number) {
    const job = new URL('./plan-worker.ts', import.meta.url);
    this.#workers = Array.from({ length: count }, () => new Worker(job));
    this.#idleWorkers = [...this.#workers];
  }

  async run(plan: Plan): Promise<Outcome> {
    const thread = this.#idleWorkers.pop() ?? (await new Promise<Worker>((free) => this.#waiters.push(free)));
    thread.postMessage(plan);
    const [outcome] = await once(thread, 'message');
    const next = this.#waiters.shift();
    if (next === undefined) this.#idleWorkers.push(thread);
    else next(thread);
    return outcome as Outcome;
  }

  async end(): Promise<void> {
    await Promise.all(this.#workers.map((thread) => thread.terminate()));
  }
}
