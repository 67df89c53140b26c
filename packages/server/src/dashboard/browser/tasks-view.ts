/**
 * The list of a service's tasks is at `#service/tasks/STATE/NAME/PREFIX`. Each of the three filters may be
 * empty or absent.
 */
import type { TaskListing } from '@smalti/node/internal/view';
import { showActions } from './action-bar.ts';
import { shownName } from './bytes.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { FilterForm } from './filter-form.ts';
import { dateTime, pluralize, relativeTime } from './format.ts';
import type { Page } from './page-loader.ts';
import { Pager } from './pager.ts';
import { formatCell, formatValue, isUndefined } from './rows-view.ts';
import {
  bulkActions,
  describeTasks,
  HOLD_ACTION,
  keyActions,
  RELEASE_ACTION,
  TASK_FILTER_FIELDS,
  type TaskFilter,
  toQuery,
} from './task-actions.ts';

const filterForm = new FilterForm('find-tasks', TASK_FILTER_FIELDS);
const pager = new Pager<TaskListing>('tasks-view');
let taskItems = new Map<string, HTMLElement>();

/** @param segments the percent-encoded state, name and prefix. */
export function openTasks(segments: readonly string[]): Page {
  const filter = filterForm.open(['service', 'tasks'], segments);
  setText(byId('tasks-title'), { failed: 'Failed tasks', pending: 'Pending tasks' }[filter.state] ?? 'Tasks');
  setChildren(byId('tasks'), []);
  const path = `tasks?${toQuery(filter)}`;
  return { name: 'tasks', load: async (signal) => showTasks(await pager.load(path, signal), filter) };
}

/** Shows the banners of tasks without a handler and of a hold, and the buttons that set or release a hold. */
export function showTaskWarnings({
  taskHold: hold = null,
  unhandledTasks,
}: Partial<Pick<TaskListing, 'taskHold' | 'unhandledTasks'>>): void {
  const warnings = (unhandledTasks ?? []).map(({ warning }) => warning);
  byId('unhandled-tasks').hidden = warnings.length === 0;
  setText(byId('unhandled-tasks'), warnings.join('\n'));
  byId('task-hold').hidden = hold === null;
  if (hold !== null) {
    const state = `Tasks have been held since ${dateTime(hold.since)}. None starts until you release them.`;
    setText(byId('task-hold'), state);
  }
  const actions = [hold === null ? HOLD_ACTION : RELEASE_ACTION];
  for (const id of ['service-actions', 'tasks-actions']) showActions(byId(id), actions);
}

function showTasks(listing: TaskListing, filter: TaskFilter): void {
  const { tasks, time, taskHold } = listing;
  showTaskWarnings(listing);
  const canChange = tasks.length > 0 || pager.isPaged;
  showActions(byId('tasks-bulk'), canChange ? bulkActions(filter, () => filterForm.applyEdits()) : []);
  taskItems = new Map(
    tasks.map(({ encodedKey, name, state, dueAt, nextAt, mayBeRunning, attempts, error, input }) => {
      const key = shownName({ encodedName: encodedKey });
      const item = taskItems.get(encodedKey) ?? createTaskItem(key);
      const facts = [name, state, `due ${relativeTime(dueAt, time)}`, pluralize(attempts, 'attempt')];
      if (mayBeRunning) facts.push('may be running');
      if (nextAt !== null && nextAt !== dueAt) facts.push(`next attempt ${relativeTime(nextAt, time)}`);
      setText(item.querySelector('.quiet') as Element, facts.join(' · '));
      setText(item.querySelector('.problem') as Element, error ?? '');
      showInput(item, input);
      showActions(
        item.querySelector('.actions') as HTMLElement,
        keyActions(key, encodedKey, taskHold !== null),
        key,
      );
      return [encodedKey, item];
    }),
  );
  setChildren(byId('tasks'), [...taskItems.values()]);
  const none = `There are no ${describeTasks(filter)}${pager.isPaged ? ' on this page' : ''}.`;
  setText(byId('no-tasks'), tasks.length > 0 ? '' : none);
}

function createTaskItem(key: string): HTMLElement {
  const lines = [
    make('p', { class: 'key' }, key),
    make('p', { class: 'quiet' }),
    make('p', { class: 'input' }),
    make('details', {}, make('summary', {}, 'Whole input'), make('pre', { tabindex: '0' })),
    make('p', { class: 'problem' }),
  ];
  return make('li', { class: 'item heading' }, make('div', {}, ...lines), make('p', { class: 'actions' }));
}

/** Shows the start of an input on one line, and offers the whole of a longer one. */
function showInput(item: HTMLElement, input: unknown): void {
  const line = isUndefined(input) ? '' : formatCell(input);
  const isCut = line.endsWith('…');
  setText(item.querySelector('.input') as Element, line && `Input: ${line}`);
  (item.querySelector('details') as HTMLElement).hidden = !isCut;
  setText(item.querySelector('pre') as Element, isCut ? formatValue(input) : '');
}
