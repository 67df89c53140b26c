import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { type Marks, takeMarks } from '../drawn/marks.ts';
import type { Plan } from '../run/plan.ts';
import { type Outcome, runPlan } from '../run/run-plan.ts';

/**
 * Results are reported in plan order. This many plans per thread may be dispatched while an earlier plan is still running. Some plans
 * take ten times as long as others.
 */
const MAX_SEEDS_AHEAD = 8;

/** The outcome of a plan and the branches it covered. */
export interface Ran {
  readonly outcome: Outcome;
  readonly marks: Marks;
}

/**
 * Yields the outcomes in plan order, however many plans run concurrently.
 *
 * @param isMarked whether the sources are instrumented for coverage. Default false.
 */
export async function* outcomesOf(
  plans: Iterable<Plan>,
  jobs: number,
  isMarked = false,
): AsyncGenerator<Ran> {
  if (jobs === 1) {
    for (const plan of plans) yield { outcome: await runPlan(plan), marks: takeMarks() };
    return;
  }
  const threads = new Threads(jobs, isMarked);
  const ahead: Promise<Ran>[] = [];
  try {
    for (const plan of plans) {
      ahead.push(threads.run(plan));
      if (ahead.length < MAX_SEEDS_AHEAD * jobs) continue;
      yield (await ahead.shift()) as Ran;
    }
    for (const ran of ahead) yield await ran;
  } finally {
    await threads.end();
  }
}

class Threads {
  readonly #all: readonly Worker[];
  readonly #idle: Worker[];
  readonly #waiting: ((thread: Worker) => void)[] = [];

  constructor(count: number, isMarked: boolean) {
    const job = new URL('./job.ts', import.meta.url);
    this.#all = Array.from({ length: count }, () => new Worker(job, { workerData: { isMarked } }));
    this.#idle = [...this.#all];
  }

  async run(plan: Plan): Promise<Ran> {
    const thread = this.#idle.pop() ?? (await new Promise<Worker>((free) => this.#waiting.push(free)));
    thread.postMessage(plan);
    const [ran] = await once(thread, 'message');
    const next = this.#waiting.shift();
    if (next === undefined) this.#idle.push(thread);
    else next(thread);
    return ran as Ran;
  }

  async end(): Promise<void> {
    await Promise.all(this.#all.map((thread) => thread.terminate()));
  }
}
