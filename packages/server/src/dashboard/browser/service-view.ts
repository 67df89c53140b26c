/**
 * The page of a service shows its calls, maps, indexes and scheduled tasks, and has a form that calls a
 * handler. The list of its tasks is at `#service/tasks/STATE/NAME/PREFIX`, where each of the three filters
 * may be empty or absent.
 */
import type { ServiceStats } from '@smalti/core/internal';
import type { IndexReport, JobsChanged, ServiceOutline, TaskListing } from '@smalti/node/view';
import { type Action, BULK_TIMEOUT_MS, CHANGE_TIMEOUT_MS, sendChange, TIMEOUT_MARGIN_MS } from './actions.ts';
import { shownName } from './bytes.ts';
import { type DialogSpec, openDialog } from './confirm-dialog.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, dateTime, pluralize, relativeTime } from './format.ts';
import { type Column, LiveTable } from './live-table.ts';
import { showActions } from './node-row.ts';
import { Pager } from './pager.ts';
import { fetchJson, knownToken } from './requests.ts';
import { encode, formatCell, formatValue, indexLink, mapLink } from './rows-view.ts';

type Row<List extends 'calls' | 'maps' | 'scheduled' | 'failedTasks'> = ServiceStats[List][number] & {
  readonly encodedName: string;
};

function countColumn<Of>(title: string, read: (row: Of) => number, tone?: 'bad'): Column<Of> {
  return {
    title,
    isNumeric: true,
    cell: (row) => ({ text: count(read(row)), tone: read(row) ? tone : 'quiet' }),
  };
}

const callTable = new LiveTable<Row<'calls'>>(byId('service-calls'), [
  { title: 'Name', cell: ({ name }) => ({ text: name }) },
  { title: 'Kind', cell: ({ kind }) => ({ text: kind }) },
  countColumn('Succeeded', ({ outcomes }) => outcomes.ok ?? 0),
  countColumn('Rejected', ({ outcomes }) => outcomes.rejected ?? 0),
  {
    title: 'Errors',
    isNumeric: true,
    cell({ outcomes }) {
      const errors = Object.entries(outcomes).filter(
        ([name, calls]) => calls > 0 && name !== 'ok' && name !== 'rejected',
      );
      return {
        text: count(errors.reduce((sum, [, calls]) => sum + calls, 0)),
        detail: errors.map(([name, calls]) => `${name}: ${count(calls)}`).join('\n'),
        tone: errors.length > 0 ? 'bad' : 'quiet',
      };
    },
  },
]);

const mapTable = new LiveTable<Row<'maps'>>(byId('service-maps'), [
  { title: 'Map', cell: ({ name }) => ({ text: name, href: mapLink(name) }) },
  countColumn('Keys', ({ keys }) => keys),
]);

const indexTable = new LiveTable<
  IndexReport & { readonly encodedName: string; readonly href: string | undefined }
>(byId('service-index-table'), [
  { title: 'Index', cell: ({ names, href }) => ({ text: names.join(', ') || '(undeclared)', href }) },
  { title: 'Map', cell: ({ map }) => ({ text: map }) },
  {
    title: 'Fields',
    cell: ({ fields, isUnique }) => ({ text: fields.join(', '), detail: isUnique ? 'unique' : '' }),
  },
  {
    title: 'State',
    cell: ({ state, obstacle }) => ({
      text: state,
      tone: state === 'stale' || obstacle !== null ? 'bad' : undefined,
    }),
  },
  {
    title: 'Rows',
    isNumeric: true,
    cell: ({ state, rows, rowsDone }) => ({
      text: state === 'ready' ? count(rows) : `${count(rowsDone)} of ${count(rows)}`,
    }),
  },
]);

const taskTable = new LiveTable<Row<'scheduled'> & { readonly time: number }>(byId('service-tasks'), [
  { title: 'Name', cell: ({ name }) => ({ text: name }) },
  {
    title: 'Next attempt',
    cell: ({ nextAt, time }) => ({ text: nextAt === null ? '–' : relativeTime(nextAt, time) }),
  },
  countColumn('Pending', ({ pending }) => pending),
  countColumn('Failed', ({ failed }) => failed, 'bad'),
]);

const failedTable = new LiveTable<Row<'failedTasks'>>(byId('service-failed'), [
  { title: 'Key', cell: ({ key }) => ({ text: key }) },
  { title: 'Name', cell: ({ name }) => ({ text: name }) },
  { title: 'Error', cell: ({ error }) => ({ text: error ?? '', tone: 'bad' }) },
  countColumn('Attempts', ({ attempts }) => attempts),
]);

export async function loadService(): Promise<void> {
  const service = await fetchJson<
    Omit<ServiceStats, 'indexes' | 'unhandledTasks'> &
      Pick<TaskListing, 'taskHold' | 'unhandledTasks'> &
      Partial<ServiceOutline> & {
        readonly indexes: readonly IndexReport[];
        readonly time: number;
        readonly online: boolean;
      }
  >('page/service');
  const { time, online, calls, maps, scheduled, failedTasks, liveQueries } = service;
  showTaskWarnings(service);
  showCallForm(service);
  showIndexes(service.indexes);
  const tasks = scheduled.filter(({ pending, failed }) => pending + failed > 0);
  callTable.show(calls.map((row) => ({ ...row, encodedName: `${row.kind} ${row.name}` })));
  mapTable.show(maps.map((row) => ({ ...row, encodedName: row.name })));
  taskTable.show(tasks.map((row) => ({ ...row, time, encodedName: row.name })));
  failedTable.show(failedTasks.map((row) => ({ ...row, encodedName: row.key })));
  byId('service-failed').hidden = failedTasks.length === 0;
  byId('service-offline').hidden = online;
  const pending = pluralize(
    tasks.reduce((sum, row) => sum + row.pending, 0),
    'pending task',
  );
  setText(
    byId('service-state'),
    `The service has ${pending}. Live queries on this node: ${count(liveQueries)}.`,
  );
}

function showIndexes(indexes: readonly IndexReport[]): void {
  byId('service-indexes').hidden = indexes.length === 0;
  indexTable.show(
    indexes.map((index) => ({
      ...index,
      encodedName: JSON.stringify([index.map, index.fields]),
      href: indexLink(index, indexes),
    })),
  );
  const list = byId('service-index-warnings');
  const items = indexes
    .flatMap(({ warnings }) => warnings)
    .map((warning, at) => {
      const item = list.children[at] ?? make('li');
      setText(item, `${warning.charAt(0).toUpperCase()}${warning.slice(1)}`);
      return item;
    });
  setChildren(list, items);
}

const nameSelect = byId<HTMLSelectElement>('call-name');
const resultBlock = byId('call-result');
const submitButton = byId<HTMLButtonElement>('call-submit');
let shownNames = '';

byId('call-form').addEventListener('submit', (event) => {
  event.preventDefault();
  // The text is sent as it was typed, because parsing it here would round large integers.
  const [path, body] = [nameSelect.value, byId<HTMLTextAreaElement>('call-input').value];
  if (path.startsWith('queries/')) return void sendCall(path, body);
  openDialog({
    title: `Run ${nameSelect.selectedOptions[0]?.text}?`,
    text: 'The command changes the data on all nodes. It runs without a caller, and is recorded in the audit log.',
    confirmLabel: 'Run the command',
    act: () => sendCall(path, body),
  });
});

function showCallForm({ commands = [], queries = [] }: Partial<ServiceOutline>): void {
  const isLocked = knownToken() === null;
  byId('call-form').hidden = isLocked;
  byId('call-locked').hidden = !isLocked;
  if (isLocked) setText(resultBlock, '');
  const names = JSON.stringify([commands, queries]);
  if (names === shownNames) return;
  shownNames = names;
  const groups = Object.entries({ queries, commands }).map(([label, handlers]) => {
    const options = handlers.map((name) =>
      make('option', { value: `${label}/${encodeURIComponent(name)}` }, name),
    );
    return make('optgroup', { label }, ...options);
  });
  nameSelect.replaceChildren(...groups);
}

/** Shows a failure in place of the result, because the dialog would offer to send the command again. */
async function sendCall(path: string, body: string): Promise<void> {
  const isCommand = path.startsWith('commands/');
  setText(resultBlock, '');
  resultBlock.className = '';
  submitButton.disabled = true;
  try {
    const headers = isCommand ? await openSession() : {};
    const { result, index } = await fetchJson<{ result: unknown; index: number }>(`admin/${path}`, {
      method: 'POST',
      body,
      headers,
      timeoutMs: CHANGE_TIMEOUT_MS,
    });
    const hasNoResult = isCommand && JSON.stringify(result) === '{"$undefined":true}';
    setText(resultBlock, hasNoResult ? `The command was applied at index ${index}.` : formatValue(result));
  } catch (error) {
    const { message, cause } = error as Error & { cause?: { outcome?: string } };
    const isUnknown = isCommand && cause?.outcome !== 'not-applied';
    resultBlock.className = 'problem';
    setText(
      resultBlock,
      isUnknown ? `${message} The command may have been applied: check before you repeat it.` : message,
    );
  } finally {
    submitButton.disabled = false;
  }
}

/**
 * Returns the headers with which a command is applied once. A browser resends a request by itself if its
 * connection closes early.
 */
async function openSession(): Promise<Record<string, string>> {
  try {
    const { session } = await fetchJson<{ session: string }>('page/session', {
      method: 'POST',
      timeoutMs: CHANGE_TIMEOUT_MS,
    });
    return { 'smalti-session': session, 'smalti-number': '1' };
  } catch (error) {
    throw new Error((error as Error).message, { cause: { outcome: 'not-applied' } });
  }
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
