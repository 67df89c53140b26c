/**
 * The list of a service's tasks is at `#service/tasks/STATE/NAME/PREFIX`. Each of the three filters may be
 * empty or absent.
 */
import type { JobsChanged, TaskListing } from '@smalti/node/view';
import { type Action, BULK_TIMEOUT_MS, sendChange, TIMEOUT_MARGIN_MS } from './actions.ts';
import { shownName } from './bytes.ts';
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { dateTime, pluralize, relativeTime } from './format.ts';
import { showActions } from './node-row.ts';
import { Pager } from './pager.ts';
import { fetchJson, knownToken } from './requests.ts';
import { encode, formatCell } from './rows-view.ts';

const HOLD_ACTION = taskAction('Hold tasks', 'hold', {
  title: 'Hold all tasks?',
  text: 'No task starts until you release them. Running actions finish, and commands can still schedule tasks.',
  confirmLabel: 'Hold',
});
const RELEASE_ACTION = taskAction('Release tasks', 'release', {
  title: 'Release the tasks?',
  text: 'All overdue tasks start at once. Cancel those that must not run first.',
  confirmLabel: 'Release',
});

interface TaskFilter {
  readonly state: string;
  readonly name: string;
  readonly prefix: string;
}

const FILTER_FIELDS = ['state', 'name', 'prefix'] as const;
const filterInput = (field: keyof TaskFilter) => byId<HTMLInputElement | HTMLSelectElement>(`task-${field}`);
const taskPager = new Pager<TaskListing>('tasks-view', showTasks);
let taskItems = new Map<string, HTMLElement>();
/** The filter of the shown list. An empty field selects all tasks. */
let taskFilter: TaskFilter = { state: '', name: '', prefix: '' };

byId('find-tasks').addEventListener('submit', (event) => {
  event.preventDefault();
  location.hash = `service/tasks/${FILTER_FIELDS.map((field) => encode(filterInput(field).value)).join('/')}`;
});

/** @param segments the percent-encoded state, name and prefix. */
export async function loadTasks(segments: readonly string[]): Promise<void> {
  const [state = '', name = '', prefix = ''] = segments.map(decodeSegment);
  const filter = { state: state === 'pending' || state === 'failed' ? state : '', name, prefix };
  if (toQuery(filter) !== toQuery(taskFilter)) {
    taskFilter = filter;
    for (const field of FILTER_FIELDS) filterInput(field).value = filter[field];
    // The tasks and the buttons of the previous filter must not appear under this one.
    setChildren(byId('tasks'), []);
    showActions(byId('tasks-bulk'), [], '');
    setText(byId('tasks-changed'), '');
  }
  setText(byId('tasks-title'), { failed: 'Failed tasks', pending: 'Pending tasks' }[filter.state] ?? 'Tasks');
  await taskPager.load(`tasks?${toQuery(filter)}`);
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    // A typed address can have a bare percent sign.
    return segment;
  }
}

function toQuery(filter: TaskFilter): string {
  return FILTER_FIELDS.map((field) =>
    filter[field] === '' ? '' : `${field}=${encode(filter[field])}&`,
  ).join('');
}

/** Shows the banners of tasks without a handler and of a hold, and the buttons that set or release a hold. */
export function showTaskWarnings({
  taskHold: hold = null,
  unhandledTasks,
}: Pick<TaskListing, 'taskHold' | 'unhandledTasks'>): void {
  const warnings = (unhandledTasks ?? []).map(({ warning }) => warning);
  byId('unhandled-tasks').hidden = warnings.length === 0;
  setText(byId('unhandled-tasks'), warnings.join('\n'));
  byId('task-hold').hidden = hold === null;
  if (hold !== null) {
    const state = `Tasks have been held since ${dateTime(hold.since)}. None starts until you release them`;
    setText(byId('task-hold'), `${[state, ...hold.warnings].join('. Warning: ')}.`);
  }
  const actions = knownToken() === null ? [] : [hold === null ? HOLD_ACTION : RELEASE_ACTION];
  for (const id of ['service-actions', 'tasks-actions']) showActions(byId(id), actions, '');
}

function showTasks(listing: TaskListing): void {
  const { tasks, time, taskHold } = listing;
  showTaskWarnings(listing);
  const canChange = knownToken() !== null && (tasks.length > 0 || taskPager.isPaged);
  showActions(byId('tasks-bulk'), canChange ? bulkActions(taskFilter) : [], '');
  taskItems = new Map(
    tasks.map(({ encodedKey, name, state, dueAt, nextAt, mayBeRunning, attempts, error, input }) => {
      const key = shownName({ encodedName: encodedKey });
      const item = taskItems.get(encodedKey) ?? createTaskItem(key);
      const facts = [name, state, `due ${relativeTime(dueAt, time)}`, pluralize(attempts, 'attempt')];
      if (mayBeRunning) facts.push('may be running');
      if (nextAt != null && nextAt !== dueAt) facts.push(`next attempt ${relativeTime(nextAt, time)}`);
      setText(item.querySelector('.quiet') as Element, facts.join(' · '));
      setText(item.querySelector('.problem') as Element, error ?? '');
      const hasInput = input !== undefined && JSON.stringify(input) !== '{"$undefined":true}';
      setText(item.querySelector('.input') as Element, hasInput ? `Input: ${formatCell(input)}` : '');
      const actions = knownToken() === null ? [] : keyActions(key, encodedKey, taskHold != null);
      showActions(item.querySelector('.actions') as HTMLElement, actions, key);
      return [encodedKey, item];
    }),
  );
  setChildren(byId('tasks'), [...taskItems.values()]);
  byId('no-tasks').hidden = tasks.length > 0;
}

function createTaskItem(key: string): HTMLElement {
  const lines = [
    make('p', { class: 'key' }, key),
    make('p', { class: 'quiet' }),
    make('p', { class: 'input' }),
    make('p', { class: 'problem' }),
  ];
  return make('li', { class: 'item heading' }, make('div', {}, ...lines), make('p', { class: 'actions' }));
}

function keyActions(key: string, encodedKey: string, isHeld: boolean): Action[] {
  const run = taskAction('Run now', `run?key=${encodedKey}`, {
    title: `Run ${key} now?`,
    text: 'The task runs now instead of at its due time. An attempt that an earlier leader began is repeated.',
    confirmLabel: 'Run now',
  });
  const cancel = taskAction('Cancel', `cancel?key=${encodedKey}`, {
    title: `Cancel ${key}?`,
    text: 'The task is deleted permanently. A repeating task skips this occurrence.',
    confirmLabel: 'Cancel the task',
  });
  return isHeld ? [cancel] : [run, cancel];
}

/** Cancelling needs a filter, so that one click and its confirmation cannot delete all tasks. */
function bulkActions(filter: TaskFilter): Action[] {
  const retry = bulkAction(
    'retry',
    'Retry',
    { ...filter, state: 'failed' },
    'The tasks run again, also those on other pages.',
  );
  const cancel = bulkAction(
    'cancel',
    'Cancel',
    filter,
    'The tasks are deleted permanently, also those on other pages. Running actions finish, and repeating tasks keep their next occurrence.',
  );
  return [...(filter.state === 'pending' ? [] : [retry]), ...(toQuery(filter) === '' ? [] : [cancel])];
}

function bulkAction(verb: 'retry' | 'cancel', label: string, filter: TaskFilter, text: string): Action {
  const { state, name, prefix } = filter;
  const subject = [
    `${state || 'pending and failed'} tasks`,
    name && `of ${JSON.stringify(name)}`,
    prefix && `whose keys start with ${JSON.stringify(prefix)}`,
  ];
  const act = async (): Promise<void> => {
    const path = `admin/tasks/${verb}-all?${toQuery(filter)}timeout=${BULK_TIMEOUT_MS}`;
    const { changed, done } = await fetchJson<JobsChanged>(path, {
      method: 'POST',
      timeoutMs: BULK_TIMEOUT_MS + TIMEOUT_MARGIN_MS,
    });
    const tasks = pluralize(changed, 'task');
    if (!done) throw new Error(`The request timed out after ${tasks}. Confirm again to continue.`);
    setText(byId('tasks-changed'), `${verb === 'retry' ? 'Retried' : 'Cancelled'} ${tasks}.`);
  };
  const title = `${label} all ${subject.filter(Boolean).join(' ')}?`;
  return {
    label: `${label} all`,
    act: () => openDialog({ title, text, confirmLabel: `${label} the tasks`, act }),
  };
}

function taskAction(label: string, path: string, dialog: Omit<DialogSpec, 'act'>): Action {
  const act = () => sendChange(`admin/tasks/${path}`, { method: 'POST' });
  return { label, act: () => openDialog({ ...dialog, act }) };
}
