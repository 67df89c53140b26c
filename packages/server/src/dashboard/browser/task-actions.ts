/** The actions on the tasks of a service. */
import type { JobsChanged, TaskListing } from '@smalti/node/internal/view';
import { type Action, confirmChange, dialogAction } from './action-bar.ts';
import { encode } from './address.ts';
import type { DialogSpec } from './confirm-dialog.ts';
import { count, pluralize } from './format.ts';
import { visitSignal } from './page-loader.ts';
import { askCluster, sendBulkChange, sendChange } from './requests.ts';
import { showStatus } from './status-line.ts';

export const TASK_FILTER_FIELDS = ['state', 'name', 'prefix'] as const;
/** An empty field selects all tasks. */
export type TaskFilter = Readonly<Record<(typeof TASK_FILTER_FIELDS)[number], string>>;

const MAX_TASKS_PER_PAGE = 100;

const BULK_CHANGES = {
  retry: { label: 'Retry', pastTense: 'Retried', text: 'The tasks run again, also those on other pages.' },
  cancel: {
    label: 'Cancel',
    pastTense: 'Cancelled',
    text: 'The tasks are deleted permanently, also those on other pages. Running actions finish, and repeating tasks keep their next occurrence.',
  },
};
type BulkVerb = keyof typeof BULK_CHANGES;

export const HOLD_ACTION = taskAction('Hold tasks', 'hold', 'Tasks are on hold.', {
  title: 'Hold all tasks?',
  text: 'No task starts until you release them. Running actions finish, and commands can still schedule tasks.',
  confirmLabel: 'Hold',
});
export const RELEASE_ACTION = taskAction('Release tasks', 'release', 'Released the tasks.', {
  title: 'Release the tasks?',
  text: 'All overdue tasks start at once. Cancel those that must not run first.',
  confirmLabel: 'Release',
});

export function toQuery(filter: TaskFilter): string {
  return TASK_FILTER_FIELDS.map((field) =>
    filter[field] === '' ? '' : `${field}=${encode(filter[field])}&`,
  ).join('');
}

/** Describes the tasks of a filter, as in `failed tasks of "mail"`. */
export function describeTasks({ state, name, prefix }: TaskFilter, noun = 'tasks'): string {
  const parts = [
    state,
    noun,
    name && `of ${JSON.stringify(name)}`,
    prefix && `with the key prefix ${JSON.stringify(prefix)}`,
  ];
  return parts.filter(Boolean).join(' ');
}

export function keyActions(key: string, encodedKey: string, isHeld: boolean): Action[] {
  const run = taskAction('Run now', `run?key=${encodedKey}`, `${key} is due now.`, {
    title: `Run ${key} now?`,
    text: 'The task runs now instead of at its due time. An attempt that an earlier leader began is repeated.',
    confirmLabel: 'Run now',
  });
  const cancel = taskAction('Cancel', `cancel?key=${encodedKey}`, `Cancelled ${key}.`, {
    title: `Cancel ${key}?`,
    text: 'The task is deleted permanently. A repeating task skips this occurrence.',
    confirmLabel: 'Cancel the task',
  });
  return isHeld ? [cancel] : [run, cancel];
}

/**
 * Returns the actions on all tasks of a filter.
 * @param applyEdits returns the filter that is on the screen when a button is pressed.
 */
export function bulkActions(listed: TaskFilter, applyEdits: () => TaskFilter): Action[] {
  return (['retry', 'cancel'] as const)
    .filter((verb) => findObstacle(verb, listed) === null)
    .map((verb) => ({
      label: `${BULK_CHANGES[verb].label} all`,
      act: () => askToChange(verb, applyEdits()),
    }));
}

/** Cancelling needs a filter, so that one click and its confirmation cannot delete all tasks. */
function findObstacle(verb: BulkVerb, filter: TaskFilter): string | null {
  if (verb === 'retry') return filter.state === 'pending' ? 'Only failed tasks can be retried.' : null;
  return toQuery(filter) === '' ? 'Cancel all needs a filter: choose a state, a name or a prefix.' : null;
}

async function askToChange(verb: BulkVerb, shown: TaskFilter): Promise<void> {
  const obstacle = findObstacle(verb, shown);
  if (obstacle !== null) throw new Error(obstacle);
  const { label, pastTense, text } = BULK_CHANGES[verb];
  const filter = verb === 'retry' ? { ...shown, state: 'failed' } : shown;
  showStatus('Counting the tasks…', 'waiting');
  const counted = new Set(await listKeys(filter, visitSignal()));
  if (counted.size === 0) throw new Error(`There are no ${describeTasks(filter)} to ${verb}.`);
  showStatus('');
  let total = 0;
  async function act(): Promise<string> {
    // The node selects the tasks by the filter, so it would also change those that have appeared meanwhile.
    const added = (await listKeys(filter, visitSignal())).filter((key) => !counted.has(key));
    if (added.length > 0)
      throw new Error(
        `The filter now matches ${pluralize(added.length, 'more task')}, so the request was not sent. Close this dialog and press ${label} all again, or use smalti ${verb}-tasks.`,
      );
    const { changed, done } = await sendBulkChange<JobsChanged>(`admin/tasks/${verb}-all?${toQuery(filter)}`);
    total += changed;
    if (done) return `${pastTense} ${pluralize(total, 'task')}.`;
    throw new Error(`The request timed out after ${pluralize(total, 'task')}. Confirm again to continue.`);
  }
  const title = `${label} ${count(counted.size)} ${describeTasks(filter, counted.size === 1 ? 'task' : 'tasks')}?`;
  await confirmChange({ title, text, confirmLabel: `${label} the tasks`, act });
}

/** Returns the keys of the tasks on all pages that a change with this filter would reach. */
async function listKeys(filter: TaskFilter, signal: AbortSignal): Promise<string[]> {
  const keys: string[] = [];
  for (let after: string | null = ''; after !== null;) {
    // Without the token, the node leaves out the inputs.
    const path: string = `tasks?${toQuery(filter)}limit=${MAX_TASKS_PER_PAGE}${after}`;
    const { tasks, next } = await askCluster<TaskListing>(path, { token: null, signal });
    keys.push(...tasks.filter((task) => !task.isNextOccurrence).map((task) => task.encodedKey));
    after = next === null ? null : `&after=${next}`;
  }
  return keys;
}

function taskAction(label: string, path: string, report: string, dialog: Omit<DialogSpec, 'act'>): Action {
  return dialogAction({ ...dialog, act: () => sendChange(`admin/tasks/${path}`).then(() => report) }, label);
}
