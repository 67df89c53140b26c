import type { JobState, JobSummary, JobsChanged, QueueSummary } from '@smalti/node/view';
import type { Action } from './actions.ts';
import { ask, knownToken } from './ask.ts';
import { shownName } from './bytes.ts';
import { counted } from './figures.ts';
import { question } from './question.ts';

/** A bulk action on jobs stops after this long, and the dialog offers to continue. */
const CHANGE_MS = 30_000;
const SLACK_MS = 5_000;

/** Builds the actions on a queue and its jobs. No actions are offered until the user has unlocked changes. */
export class QueueActions {
  readonly #queue: QueueSummary;
  readonly #reload: () => Promise<void>;

  constructor(queue: QueueSummary, reload: () => Promise<void>) {
    this.#queue = queue;
    this.#reload = reload;
  }

  ofQueue(): Action[] {
    if (knownToken() === null) return [];
    if (this.#queue.paused) return [{ label: 'Resume', act: () => void this.#change('queues/resume') }];
    const text =
      'Workers take no more jobs until you resume the queue. Running jobs finish, and new jobs are still accepted.';
    return [this.#confirmed('Pause', `Pause ${shownName(this.#queue)}?`, text, 'queues/pause')];
  }

  ofAll(state: JobState, size: number): Action[] {
    return size === 0 ? [] : this.#ofJobs(state, counted(size, `${state} job`), `&state=${state}`, true);
  }

  ofJob({ id, state }: JobSummary): Action[] {
    return this.#ofJobs(state, `job ${id}`, `&id=${id}`, false);
  }

  #ofJobs(state: JobState, subject: string, selection: string, isAll: boolean): Action[] {
    if (knownToken() === null || !['dead', 'delayed', 'waiting'].includes(state)) return [];
    const [all, they] = isAll ? [' all', 'The jobs are'] : ['', 'The job is'];
    const deleted = `${they} deleted permanently, including the data.`;
    const remove = this.#confirmed(`Delete${all}`, `Delete ${subject}?`, deleted, 'jobs/delete', selection);
    if (state === 'waiting') return [remove];
    const label = state === 'dead' ? `Retry${all}` : `Run${all} now`;
    const title = state === 'dead' ? `Retry ${subject}?` : `Run ${subject} now?`;
    const retry = isAll
      ? this.#confirmed(label, title, `${they} moved to the waiting jobs.`, 'jobs/retry', selection)
      : { label, act: () => void this.#change('jobs/retry', selection) };
    return [retry, remove];
  }

  #confirmed(label: string, title: string, text: string, path: string, selection = ''): Action {
    return {
      label,
      act: () => question({ title, text, confirmLabel: label, act: () => this.#change(path, selection) }),
    };
  }

  async #change(path: string, selection = ''): Promise<void> {
    const url = `admin/${path}?queue=${this.#queue.encodedName}${selection}&timeout=${CHANGE_MS}`;
    const { changed, done } = await ask<JobsChanged>(url, {
      method: 'POST',
      timeoutMs: CHANGE_MS + SLACK_MS,
    });
    await this.#reload();
    if (!done)
      throw new Error(`The request timed out after ${counted(changed, 'job')}. Confirm again to continue.`);
    if (changed === 0 && selection.startsWith('&id='))
      throw new Error('The job has already started or ended.');
  }
}
