import type {
  JobState,
  JobSummary,
  JobsChanged,
  Named,
  QueueSummary,
  StoredScheduleSummary,
} from '@smalti/node/internal/view';
import { type Action, dialogAction, directAction } from './action-bar.ts';
import { goTo } from './address.ts';
import { shownName } from './bytes.ts';
import { pluralize } from './format.ts';
import { sendBulkChange, sendChange } from './requests.ts';

const PAST_TENSES = { retry: 'Retried', delete: 'Deleted', cancel: 'Cancelled' };
type JobVerb = keyof typeof PAST_TENSES;

/** Builds the actions on a queue, its jobs and its schedules, as one listing has shown them. */
export class QueueActions {
  readonly #queue: QueueSummary;
  /** A change of many jobs spares those from this id on, which the listing has not counted. */
  readonly #nextId: string;

  constructor(queue: QueueSummary, nextId = '') {
    this.#queue = queue;
    this.#nextId = nextId;
  }

  ofQueue(): Action[] {
    const { paused, pausedUntil, waiting, delayed, bytes } = this.#queue;
    if (bytes === 0) return [];
    const name = shownName(this.#queue);
    const resume = () => this.#send('queues/resume').then(() => `Resumed ${name}.`);
    return [
      ...(paused ? [directAction('Resume', resume)] : []),
      ...(paused && pausedUntil === null ? [] : [this.#pauseAction()]),
      ...(waiting + delayed === 0 ? [] : [this.#drainAction()]),
      dialogAction({
        confirmLabel: 'Delete',
        title: `Delete the queue ${name}?`,
        text: 'All its jobs, results, limits and schedules are deleted permanently. Running jobs lose their leases. Programs that still use the queue create it again.',
        act: async () => {
          await this.#send('queues/delete');
          goTo(['queues']);
          return `Deleted the queue ${name}.`;
        },
      }),
    ];
  }

  ofAll(state: JobState, size: number): Action[] {
    if (size === 0) return [];
    return jobActions(state, pluralize(size, `${state} job`), true, (verb) =>
      this.#bulkChange(
        `jobs/${verb}`,
        PAST_TENSES[verb],
        (changed) => `state=${state}&limit=${size - changed}&`,
      ),
    );
  }

  ofJob({ id, state, cancelling, after }: JobSummary): Action[] {
    if (cancelling) return [];
    // A job that waits for a batch cannot be run early, so it has the actions of a waiting job.
    const actsAs = after && state === 'delayed' ? 'waiting' : state;
    return jobActions(actsAs, `job ${id}`, false, (verb) => async () => {
      if ((await this.#send(`jobs/${verb}`, `&id=${id}`)) > 0) return `${PAST_TENSES[verb]} job ${id}.`;
      throw new Error(
        `The job has already ${verb === 'cancel' ? 'ended or been cancelled' : 'started or ended'}.`,
      );
    });
  }

  ofDeclaredSchedule(schedule: Named): Action[] {
    // A declared schedule is selected by its name alone.
    return [runNowAction(schedule, () => sendChange(`admin/schedules/run?schedule=${schedule.encodedName}`))];
  }

  ofStoredSchedule(schedule: StoredScheduleSummary): Action[] {
    const subject = `the schedule ${shownName(schedule)}`;
    const send = (verb: string) =>
      this.#send(`stored-schedules/${verb}`, `&schedule=${schedule.encodedName}`);
    const confirmed = (label: 'Pause' | 'Resume' | 'Delete', text: string): Action =>
      dialogAction({
        title: `${label} ${subject}?`,
        text,
        confirmLabel: label,
        act: () => send(label.toLowerCase()).then(() => `${label}d ${subject}.`),
      });
    return [
      runNowAction(schedule, () => send('run')),
      confirmed(
        schedule.paused ? 'Resume' : 'Pause',
        'A paused schedule adds no jobs, and does not make up for them when it is resumed.',
      ),
      confirmed(
        'Delete',
        'The schedule is deleted permanently, including its data. The jobs that it has added stay.',
      ),
    ];
  }

  #pauseAction(): Action {
    const name = shownName(this.#queue);
    return dialogAction({
      confirmLabel: 'Pause',
      title: `Pause ${name}?`,
      text: 'Workers take no more jobs for the duration, or until you resume the queue. Running jobs finish, and new jobs are still accepted.',
      fields: [{ label: 'Duration (optional)', kind: 'line', hint: 'such as 15m or 2h', isOptional: true }],
      act: async ([given = '']) => {
        if (given.trim() === '') await this.#send('queues/pause');
        else if ((await this.#send('queues/pause-for', `&for=${encodeURIComponent(given.trim())}`)) === 0)
          throw new Error('The queue is already paused for longer. Resume it first to shorten the pause.');
        return `Paused ${name}.`;
      },
    });
  }

  #drainAction(): Action {
    const { waiting, delayed, running } = this.#queue;
    const returning =
      running === 0
        ? ''
        : ` It also deletes up to ${pluralize(running, 'job')} that ${running === 1 ? 'is' : 'are'} running now, if an attempt fails or is given back before you confirm.`;
    return dialogAction({
      confirmLabel: 'Drain',
      title: `Drain ${shownName(this.#queue)}?`,
      text: `This deletes ${pluralize(waiting, 'waiting job')} and ${pluralize(delayed, 'delayed job')} permanently.${returning} Dead jobs stay, and so do jobs that are put from now on.`,
      act: this.#bulkChange('queues/drain', 'Deleted', () => ''),
    });
  }

  /**
   * Returns a change of many jobs, whose next call continues after a timeout.
   * @param select returns the parameters for the jobs that are left once some have been changed.
   */
  #bulkChange(path: string, pastTense: string, select: (changed: number) => string): () => Promise<string> {
    let total = 0;
    return async () => {
      const url = `admin/${path}-before?queue=${this.#queue.encodedName}&before=${this.#nextId}&${select(total)}`;
      const { changed, done } = await sendBulkChange<JobsChanged>(url);
      total += changed;
      if (done) return `${pastTense} ${pluralize(total, 'job')}.`;
      throw new Error(`The request timed out after ${pluralize(total, 'job')}. Confirm again to continue.`);
    };
  }

  /** Returns the number of jobs or settings that have changed. */
  async #send(path: string, selection = ''): Promise<number> {
    return (await sendChange<JobsChanged>(`admin/${path}?queue=${this.#queue.encodedName}${selection}`))
      .changed;
  }
}

function jobActions(
  state: JobState,
  subject: string,
  isAll: boolean,
  change: (verb: JobVerb) => () => Promise<string>,
): Action[] {
  if (state === 'completed' || state === 'cancelled') return [];
  const [all, they] = isAll ? [' all', 'The jobs are'] : ['', 'The job is'];
  if (state === 'running') {
    const text = `${they} not run again. A handler's signal aborts, but a handler that ignores it goes on, and may still complete its job.`;
    // The dialog's own button is named Cancel.
    const confirmLabel = isAll ? 'Cancel the jobs' : 'Cancel the job';
    const act = change('cancel');
    return [dialogAction({ title: `Cancel ${subject}?`, text, confirmLabel, act }, `Cancel${all}`)];
  }
  const remove = dialogAction({
    title: `Delete ${subject}?`,
    text: `${they} deleted permanently, including the data.`,
    confirmLabel: `Delete${all}`,
    act: change('delete'),
  });
  if (state === 'waiting') return [remove];
  const label = state === 'dead' ? `Retry${all}` : `Run${all} now`;
  if (!isAll) return [directAction(label, change('retry')), remove];
  const title = state === 'dead' ? `Retry ${subject}?` : `Run ${subject} now?`;
  const text = 'The jobs are moved to the waiting jobs, except those that must wait for a batch.';
  return [dialogAction({ title, text, confirmLabel: label, act: change('retry') }), remove];
}

function runNowAction(schedule: Named, send: () => Promise<unknown>): Action {
  return dialogAction({
    title: `Run ${shownName(schedule)} now?`,
    text: 'A job is added now. The next occurrence stays as it is.',
    confirmLabel: 'Run now',
    act: () => send().then(() => `Added a job for ${shownName(schedule)}.`),
  });
}
