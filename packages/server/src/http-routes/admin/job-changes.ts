import { awaitNextPart } from '@smalti/core-internal';
import type { KvCommand, KvMachine, KvResult } from '@smalti/keyspace';
import { createdAt, type JobView } from '@smalti/keyspace/internal/wire';
import type { JobsChanged } from '@smalti/node/internal/view';
import { nextTurn } from '@smalti/platform-node/internal';
import { queueView, storedJobs } from '../../listings/listings.ts';

/** One log entry changes at most this many jobs, so that other writes are not held up. */
const JOBS_PER_ENTRY = 500;

export type JobAction = 'retry' | 'delete' | 'cancel';

/**
 * The states of the jobs that each action applies to. Only `cancel` reaches a running job, through its
 * worker.
 */
export const STATES_OF_ACTION = {
  retry: ['dead', 'delayed'],
  delete: ['dead', 'delayed', 'waiting'],
  cancel: ['running', 'delayed', 'waiting'],
} as const;

export type ChangeableState = (typeof STATES_OF_ACTION)[JobAction][number];

/** These bounds confine a change to the jobs that an earlier listing has counted. Null sets no bound. */
export interface JobBounds {
  /** Only jobs that precede this stored id are changed. */
  readonly before: string | null;
  /** At most this many jobs are changed. */
  readonly limit: number | null;
}

/** Returns true if the job was put before the job `id`. A dead job must also have died by then. */
function precedes(job: JobView, id: string): boolean {
  return job.id < id && (job.state !== 'dead' || (job.at ?? 0) <= createdAt(id));
}

export function cancelCommand(name: string, id: string) {
  return { op: 'canceljob', name, by: 'id', id, running: true } as const;
}

/** Applies an action to the jobs of one queue. The caller has made sure that the local state is current. */
export class JobChanges {
  /** The number of jobs changed so far. It stays valid after a failure. */
  changed = 0;
  readonly #machine: KvMachine;
  readonly #execute: (command: KvCommand) => Promise<KvResult>;
  readonly #queueName: string;
  readonly #action: JobAction;

  constructor(
    machine: KvMachine,
    execute: (command: KvCommand) => Promise<KvResult>,
    name: string,
    action: JobAction,
  ) {
    this.#machine = machine;
    this.#execute = execute;
    this.#queueName = name;
    this.#action = action;
  }

  /** Changes these jobs, and skips those that do not exist or are in another state. */
  async byId(ids: readonly string[]): Promise<JobsChanged> {
    const name = this.#queueName;
    const states: readonly string[] = STATES_OF_ACTION[this.#action];
    const jobs = ids.flatMap(
      (id) => storedJobs(this.#machine, { op: 'getjobs', name, ids: [id], values: false }).jobs,
    );
    await this.#applyAction(jobs.filter(({ state }) => states.includes(state)));
    return { changed: this.changed, done: true };
  }

  /**
   * Changes the jobs that are in a given state. It changes at most as many as were in that state at the
   * start, because producers may keep adding jobs.
   */
  async byState(
    state: ChangeableState,
    { before, limit }: JobBounds,
    shouldStop: () => boolean,
  ): Promise<JobsChanged> {
    const name = this.#queueName;
    const total = Math.min(queueView(this.#machine, name)[state], limit ?? Number.POSITIVE_INFINITY);
    for (let after: string | null = ''; after !== null && this.changed < total;) {
      if (after !== '' && shouldStop()) return { changed: this.changed, done: false };
      const count = Math.min(JOBS_PER_ENTRY, total - this.changed);
      const page = storedJobs(this.#machine, { op: 'listjobs', name, state, after, count });
      const jobs = page.jobs.filter((job) => before === null || precedes(job, before));
      // A long series of empty pages must not block the event loop.
      await (jobs.length === 0 ? nextTurn() : this.#applyAction(jobs));
      after = page.next;
    }
    return { changed: this.changed, done: true };
  }

  /**
   * Cancels the waiting and delayed jobs, newest first, so that it comes to an end although producers keep
   * adding jobs.
   * @param start spares the jobs from this stored id on, unless it is null.
   */
  async drain(start: string | null, shouldStop: () => boolean): Promise<JobsChanged> {
    for (let before = start; ;) {
      const result = await this.#executeAndCount({ op: 'drainjobs', name: this.#queueName, before });
      const next: KvResult | undefined = result.kind === 'results' ? result.results[1] : undefined;
      before = next?.kind === 'value' ? next.value : null;
      if (before === null || shouldStop()) return { changed: this.changed, done: before === null };
    }
  }

  async #applyAction(jobs: readonly JobView[]): Promise<void> {
    const [name, isRetry] = [this.#queueName, this.#action === 'retry'];
    // Jobs in the dead-letter queue have their own operation.
    const dead = jobs.filter(({ state }) => state === 'dead').map(({ id }) => id);
    if (dead.length > 0)
      await this.#executeAndCount({ op: 'deadjobs', name, ids: dead, how: isRetry ? 'revive' : 'remove' });
    const steps = jobs
      .filter(({ state }) => state !== 'dead')
      .map(({ id }) =>
        this.#action === 'cancel'
          ? cancelCommand(name, id)
          : ({ op: 'changejob', name, id, how: isRetry ? 'retry' : 'cancel' } as const),
      );
    if (steps.length > 0) await this.#executeAndCount({ op: 'transaction', conditions: [], steps });
  }

  async #executeAndCount(command: KvCommand): Promise<KvResult> {
    const result = await awaitNextPart(this.#execute(command), this.changed);
    for (const each of result.kind === 'results' ? result.results : [result])
      if (each.kind === 'integer') this.changed += Number(each.value);
    return result;
  }
}
