/**
 * The paged lists of a service: the rows of a map, at `#service/rows/MAP`, and the tasks, at `#service/tasks`
 * and `#service/tasks/failed`.
 */
import type { RowListing, TaskHold, TaskListing } from '@smalti/node/view';
import { type Action, sendChange } from './actions.ts';
import { percentEncode, shownName, toLatin1 } from './bytes.ts';
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, dateTime, pluralize, relativeTime } from './format.ts';
import { showActions } from './node-row.ts';
import { Pager } from './pager.ts';
import { knownToken } from './requests.ts';

/** A browser takes seconds to lay out a much longer text. */
const MAX_VALUE_CHARACTERS = 100_000;
const MAX_PREVIEW_CHARACTERS = 200;

const rowPager = new Pager<RowListing>('rows-list', showRows);
const prefixInput = byId<HTMLInputElement>('row-prefix');
/** The map and the key prefix that are shown, percent-encoded. */
let target = { map: '', prefix: '' };
let rowItems = new Map<string, HTMLElement>();

byId('find-rows').addEventListener('submit', (event) => {
  event.preventDefault();
  target.prefix = percentEncode(toLatin1(prefixInput.value));
  void loadRows(target.map);
});

export async function loadRows(map: string): Promise<void> {
  const isLocked = knownToken() === null;
  if (map !== target.map || isLocked) {
    target = { map, prefix: '' };
    prefixInput.value = '';
    rowItems.clear();
    byId('rows').replaceChildren();
  }
  setText(byId('rows-title'), `Rows of ${shownName({ encodedName: map })}`);
  // This page does not poll the hold, so its banner would go out of date.
  showHold(null);
  byId('rows-locked').hidden = !isLocked;
  byId('rows-list').hidden = isLocked;
  if (!isLocked) await rowPager.load(`admin/rows?map=${map}&prefix=${target.prefix}&`);
}

/** Formats a row's value or a call's result. */
export function formatValue(value: unknown): string {
  const text = JSON.stringify(value, null, 2);
  const more = text.length - MAX_VALUE_CHARACTERS;
  if (more <= 0) return text;
  return `${text.slice(0, MAX_VALUE_CHARACTERS)}\n… and ${count(more)} more characters, which the command line prints`;
}

function showRows({ rows }: RowListing): void {
  rowItems = new Map(
    rows.map(({ encodedKey, value }) => {
      const item = rowItems.get(encodedKey) ?? createRowItem(encodedKey);
      setText(item.querySelector('.gist') as Element, JSON.stringify(value).slice(0, MAX_PREVIEW_CHARACTERS));
      setText(item.querySelector('pre') as Element, formatValue(value));
      return [encodedKey, item];
    }),
  );
  setChildren(byId('rows'), [...rowItems.values()]);
  byId('no-rows').hidden = rows.length > 0;
}

function createRowItem(encodedName: string): HTMLElement {
  const key = make('span', { class: 'key' }, shownName({ encodedName }));
  const summary = make('summary', {}, key, make('span', { class: 'gist quiet' }));
  const value = make('div', { class: 'job' }, make('pre', { tabindex: '0' }));
  return make('li', { class: 'item' }, make('details', {}, summary, value));
}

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

const taskPager = new Pager<TaskListing>('tasks-view', showTasks);
let taskItems = new Map<string, HTMLElement>();

export async function loadTasks(onlyFailed: boolean): Promise<void> {
  setText(byId('tasks-title'), onlyFailed ? 'Failed tasks' : 'Tasks');
  await taskPager.load(onlyFailed ? 'tasks?state=failed&' : 'tasks?');
}

/** Shows the banner of a hold, and the buttons that set or release it. */
export function showHold(hold: TaskHold | null = null): void {
  byId('task-hold').hidden = hold === null;
  if (hold !== null) {
    const state = `Tasks have been held since ${dateTime(hold.since)}. None starts until you release them`;
    setText(byId('task-hold'), `${[state, ...hold.warnings].join('. Warning: ')}.`);
  }
  const actions = knownToken() === null ? [] : [hold === null ? HOLD_ACTION : RELEASE_ACTION];
  for (const id of ['service-actions', 'tasks-actions']) showActions(byId(id), actions, '');
}

function showTasks({ tasks, time, taskHold }: TaskListing): void {
  showHold(taskHold);
  taskItems = new Map(
    tasks.map(({ encodedKey, name, state, dueAt, nextAt, mayBeRunning, attempts, error }) => {
      const key = shownName({ encodedName: encodedKey });
      const item = taskItems.get(encodedKey) ?? createTaskItem(key);
      const facts = [name, state, `due ${relativeTime(dueAt, time)}`, pluralize(attempts, 'attempt')];
      if (mayBeRunning) facts.push('may be running');
      if (nextAt != null && nextAt !== dueAt) facts.push(`next attempt ${relativeTime(nextAt, time)}`);
      setText(item.querySelector('.quiet') as Element, facts.join(' · '));
      setText(item.querySelector('.problem') as Element, error ?? '');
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

function taskAction(label: string, path: string, dialog: Omit<DialogSpec, 'act'>): Action {
  const act = () => sendChange(`admin/tasks/${path}`, { method: 'POST' });
  return { label, act: () => openDialog({ ...dialog, act }) };
}
