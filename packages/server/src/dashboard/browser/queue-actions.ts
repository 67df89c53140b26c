import type {
  JobState,
  JobSummary,
  JobsChanged,
  Named,
  QueueSummary,
  StoredScheduleSummary,
} from '@smalti/node/view';
import { type Action, BULK_TIMEOUT_MS, TIMEOUT_MARGIN_MS } from './actions.ts';
import { shownName } from './bytes.ts';
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import { pluralize } from './format.ts';
import { fetchJson, knownToken } from './requests.ts';

/**
 * Builds the actions on a queue, its jobs and its schedules. No actions are offered until the user has
 * unlocked changes.
 */
export class QueueActions {
  readonly #queue: QueueSummary;
  readonly #reload: () => Promise<void>;

  constructor(queue: QueueSummary, reload: () => Promise<void>) {
    this.#queue = queue;
    this.#reload = reload;
  }

  ofQueue(): Action[] {
    if (knownToken() === null) return [];
    const { paused, pausedUntil, waiting, delayed } = this.#queue;
    const name = shownName(this.#queue);
    const drained = 'All waiting and delayed jobs are deleted permanently. Running and dead jobs stay.';
    return [
      ...(paused ? [{ label: 'Resume', act: () => void this.#sendChange('queues/resume') }] : []),
      ...(paused && pausedUntil == null ? [] : [this.#pauseAction()]),
      ...(waiting + delayed === 0
        ? []
        : [this.#confirmed('Drain', `Drain ${name}?`, drained, 'queues/drain')]),
      dialogAction({
        confirmLabel: 'Delete',
        title: `Delete the queue ${name}?`,
        text: 'All its jobs, results, limits and schedules are deleted permanently. Running jobs lose their leases. Programs that still use the queue create it again.',
        act: async () => {
          await this.#sendChange('queues/delete');
          location.hash = '#queues';
        },
      }),
    ];
  }

  ofAll(state: JobState, size: number): Action[] {
    return size === 0
      ? []
      : this.#jobActions(state, pluralize(size, `${state} job`), `&state=${state}`, true);
  }

  ofJob({ id, state, cancelling, after }: JobSummary): Action[] {
    // A job that waits for a batch cannot be run early, so it has the actions of a waiting job.
    const actsAs = after && state === 'delayed' ? 'waiting' : state;
    return cancelling ? [] : this.#jobActions(actsAs, `job ${id}`, `&id=${id}`, false);
  }

  ofDeclaredSchedule(schedule: Named): Action[] {
    return knownToken() === null ? [] : [this.#runNowAction(schedule, 'schedules')];
  }

  ofStoredSchedule(schedule: StoredScheduleSummary): Action[] {
    if (knownToken() === null) return [];
    const title = `Delete the schedule ${shownName(schedule)}?`;
    const text = 'The schedule is deleted permanently, including its data. The jobs that it has added stay.';
    return [
      this.#runNowAction(schedule, 'stored-schedules'),
      this.#toggleScheduleAction(schedule),
      this.#confirmed('Delete', title, text, 'stored-schedules/delete', `&schedule=${schedule.encodedName}`),
    ];
  }

  #toggleScheduleAction(schedule: StoredScheduleSummary): Action {
    const label = schedule.paused ? 'Resume' : 'Pause';
    const title = `${label} the schedule ${shownName(schedule)}?`;
    const text = 'A paused schedule adds no jobs, and does not make up for them when it is resumed.';
    const path = `stored-schedules/${label.toLowerCase()}`;
    return this.#confirmed(label, title, text, path, `&schedule=${schedule.encodedName}`);
  }

  #runNowAction(schedule: Named, kind: string): Action {
    const text = 'A job is added now. The next occurrence stays as it is.';
    const title = `Run ${shownName(schedule)} now?`;
    return this.#confirmed('Run now', title, text, `${kind}/run`, `&schedule=${schedule.encodedName}`);
  }

  #pauseAction(): Action {
    return dialogAction({
      confirmLabel: 'Pause',
      title: `Pause ${shownName(this.#queue)}?`,
      text: 'Workers take no more jobs for the duration, or until you resume the queue. Running jobs finish, and new jobs are still accepted.',
      fields: [{ label: 'Duration (optional)', kind: 'line', hint: 'such as 15m or 2h', isOptional: true }],
      act: async ([given = '']) => {
        if (given.trim() === '') await this.#sendChange('queues/pause');
        else if ((await this.#sendChange('queues/pause-for', `&for=${encodeURIComponent(given)}`)) === 0)
          throw new Error('The queue is already paused for longer. Resume it first to shorten the pause.');
      },
    });
  }

  #jobActions(state: JobState, subject: string, selection: string, isAll: boolean): Action[] {
    if (knownToken() === null || state === 'completed' || state === 'cancelled') return [];
    const [all, they] = isAll ? [' all', 'The jobs are'] : ['', 'The job is'];
    if (state === 'running') {
      const text = `${they} not run again. A handler's signal aborts, but a handler that ignores it goes on, and may still complete its job.`;
      // The dialog's own button is named Cancel.
      const confirmLabel = isAll ? 'Cancel the jobs' : 'Cancel the job';
      const act = async (): Promise<void> => void (await this.#sendChange('jobs/cancel', selection));
      return [dialogAction({ title: `Cancel ${subject}?`, text, confirmLabel, act }, `Cancel${all}`)];
    }
    const deleted = `${they} deleted permanently, including the data.`;
    const remove = this.#confirmed(`Delete${all}`, `Delete ${subject}?`, deleted, 'jobs/delete', selection);
    if (state === 'waiting') return [remove];
    const label = state === 'dead' ? `Retry${all}` : `Run${all} now`;
    const title = state === 'dead' ? `Retry ${subject}?` : `Run ${subject} now?`;
    const moved = 'The jobs are moved to the waiting jobs, except those that must wait for a batch.';
    const retry = isAll
      ? this.#confirmed(label, title, moved, 'jobs/retry', selection)
      : { label, act: () => void this.#sendChange('jobs/retry', selection) };
    return [retry, remove];
  }

  #confirmed(confirmLabel: string, title: string, text: string, path: string, selection = ''): Action {
    return dialogAction({
      title,
      text,
      confirmLabel,
      act: async () => void (await this.#sendChange(path, selection)),
    });
  }

  /** Returns the number of jobs or settings that have changed. */
  async #sendChange(path: string, selection = ''): Promise<number> {
    // A declared schedule is selected by its name alone.
    const queue = path.startsWith('schedules/') ? '' : `&queue=${this.#queue.encodedName}`;
    const url = `admin/${path}?timeout=${BULK_TIMEOUT_MS}${queue}${selection}`;
    const { changed, done } = await fetchJson<JobsChanged>(url, {
      method: 'POST',
      timeoutMs: BULK_TIMEOUT_MS + TIMEOUT_MARGIN_MS,
    });
    // A failed reload must not invite the user to repeat a change that was made. The next poll reports it.
    await this.#reload().catch(() => {});
    if (!done)
      throw new Error(`The request timed out after ${pluralize(changed, 'job')}. Confirm again to continue.`);
    if (changed === 0 && selection.startsWith('&id='))
      throw new Error(
        `The job has already ${path === 'jobs/cancel' ? 'ended or been cancelled' : 'started or ended'}.`,
      );
    return changed;
  }
}

function dialogAction(asked: DialogSpec, label = asked.confirmLabel): Action {
  return { label, act: () => openDialog(asked) };
}
