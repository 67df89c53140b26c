/**
 * The page of a service shows its calls, maps, indexes and scheduled tasks, and has a form that calls a
 * handler.
 */
import type { ServiceStats } from '@smalti/core-internal';
import type { IndexReport, ServiceOutline, TaskListing } from '@smalti/node/internal/view';
import { confirmChange, runOnce } from './action-bar.ts';
import { byId, make, setChildren, setText } from './dom.ts';
import { count, pluralize, relativeTime } from './format.ts';
import { type Column, LiveTable } from './live-table.ts';
import { isLocked, onLockChange } from './lock.ts';
import { type Page, showNotices } from './page-loader.ts';
import { askCluster, fetchJson, sendChange } from './requests.ts';
import { formatValue, indexLink, isUndefined, mapLink } from './rows-view.ts';
import { WAITING_TEXT } from './status-line.ts';
import { showTaskWarnings } from './tasks-view.ts';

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

export function openService(): Page {
  return { name: 'service', load: loadService };
}

async function loadService(signal: AbortSignal): Promise<void> {
  const service = await fetchJson<
    Omit<ServiceStats, 'indexes' | 'unhandledTasks'> &
      Pick<TaskListing, 'taskHold' | 'unhandledTasks' | 'time' | 'notices'> &
      Partial<ServiceOutline> & {
        readonly indexes: readonly IndexReport[];
      }
  >('page/service', { signal });
  const { time, notices, calls, maps, scheduled, failedTasks, liveQueries } = service;
  showTaskWarnings(service);
  showCallForm(service);
  showIndexes(service.indexes);
  const tasks = scheduled.filter(({ pending, failed }) => pending + failed > 0);
  callTable.show(calls.map((row) => ({ ...row, encodedName: `${row.kind} ${row.name}` })));
  mapTable.show(maps.map((row) => ({ ...row, encodedName: row.name })));
  taskTable.show(tasks.map((row) => ({ ...row, time, encodedName: row.name })));
  failedTable.show(failedTasks.map((row) => ({ ...row, encodedName: row.key })));
  byId('service-failed').hidden = failedTasks.length === 0;
  showNotices(byId('service-view'), notices);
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
  const confirm = () =>
    confirmChange({
      title: `Run ${nameSelect.selectedOptions[0]?.text}?`,
      text: 'The command changes the data on all nodes. It runs without a caller, and is recorded in the audit log.',
      confirmLabel: 'Run the command',
      act: () => showResult(sendCommand(path, body)).then(() => ''),
    });
  void runOnce(submitButton, path.startsWith('queries/') ? () => showResult(sendQuery(path, body)) : confirm);
});
nameSelect.addEventListener('change', () => setText(resultBlock, ''));
onLockChange(() => setText(resultBlock, ''));

function showCallForm({ commands = [], queries = [] }: Partial<ServiceOutline>): void {
  byId('call-form').hidden = isLocked();
  byId('call-locked').hidden = !isLocked();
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
async function showResult(call: Promise<string>): Promise<void> {
  const name = nameSelect.value;
  setText(resultBlock, WAITING_TEXT);
  resultBlock.className = '';
  const text = await call.catch((error: Error) => {
    resultBlock.className = 'problem';
    return error.message;
  });
  if (!isLocked() && name === nameSelect.value) setText(resultBlock, text);
}

async function sendQuery(path: string, body: string): Promise<string> {
  return formatValue(
    (await askCluster<{ result: unknown }>(`admin/${path}`, { method: 'POST', body })).result,
  );
}

async function sendCommand(path: string, body: string): Promise<string> {
  // In a session, a command is applied once. A browser resends a request if its connection closes early.
  const { session } = await askCluster<{ session: string }>('page/session', { method: 'POST' });
  const headers = { 'smalti-session': session, 'smalti-number': '1' };
  const { result, index } = await sendChange<{ result: unknown; index: number }>(`admin/${path}`, {
    body,
    headers,
  });
  return isUndefined(result) ? `The command was applied at index ${index}.` : formatValue(result);
}
