import type { EntryView, KeyContent, KeyPage, KeySummary } from '@smalti/node/view';
import type { Action } from './actions.ts';
import {
  decodeText,
  formatJson,
  formatName,
  hexDump,
  percentEncode,
  toEditableText,
  toLatin1,
} from './bytes.ts';
import { openDialog } from './confirm-dialog.ts';
import { button, byId, make, setText } from './dom.ts';
import { bytes, count, duration } from './format.ts';
import { showActions } from './node-row.ts';
import { fetchJson, knownToken } from './requests.ts';

const searchForm = byId<HTMLFormElement>('search');
const keys = byId('keys');
const moreKeysButton = byId<HTMLButtonElement>('more-keys');
const moreEntriesButton = byId<HTMLButtonElement>('more-entries');
/** The cursors for loading the next page of keys and the next page of entries. */
let nextCursors: { keys: string | null; entries: string | null } = { keys: null, entries: null };
let shownKey: string | null = null;

searchForm.addEventListener('submit', (event) => {
  event.preventDefault();
  void showKeys();
});
moreKeysButton.addEventListener('click', () => void loadMoreKeys(nextCursors.keys));
moreEntriesButton.addEventListener('click', () => {
  if (shownKey !== null) void loadMoreEntries(shownKey, nextCursors.entries);
});

/** Reloads the key list from the start, with the current search fields. */
export async function showKeys(): Promise<void> {
  keys.replaceChildren();
  await loadMoreKeys(null);
}

async function loadMoreKeys(after: string | null): Promise<void> {
  const fields = new FormData(searchForm);
  const prefix = percentEncode(toLatin1(String(fields.get('prefix') ?? '')));
  const rest = after === null ? '' : `&after=${percentEncode(after)}`;
  const found = await fetchJson<KeyPage>(`page/keys?prefix=${prefix}&type=${fields.get('type')}${rest}`);
  keys.append(...found.keys.map(renderKey));
  nextCursors = { ...nextCursors, keys: found.next };
  moreKeysButton.hidden = found.next === null;
  const none =
    keys.children.length === 0 ? (found.next === null ? ' No key matches.' : ' No key matches so far.') : '';
  setText(
    byId('data-state'),
    `${count(found.total)} ${found.total === 1 ? 'key' : 'keys'} on this node.${none}`,
  );
}

function renderKey(summary: KeySummary): HTMLElement {
  const { key, type } = summary;
  const open = button('', () => void showContent(key));
  open.append(
    make('span', { class: 'key' }, formatName(key)),
    make('span', { class: 'quiet' }, `${typeLabel(type)}, ${formatSize(summary)}`),
  );
  return make('li', {}, open);
}

async function showContent(key: string): Promise<void> {
  shownKey = key;
  byId('content-value').replaceChildren();
  showActions(byId('content-actions'), [], '');
  byId('content').hidden = false;
  setText(byId('content-title'), formatName(key));
  const content = await loadMoreEntries(key, null);
  if (shownKey !== key) return;
  byId('content-title').focus();
  showActions(byId('content-actions'), knownToken() === null ? [] : keyActions(content), formatName(key));
}

async function loadMoreEntries(key: string, from: string | null): Promise<KeyContent> {
  const rest = from === null ? '' : `&from=${percentEncode(from)}`;
  const content = await fetchJson<KeyContent>(`page/key?key=${percentEncode(key)}${rest}`);
  // Another key was opened while this key was loading.
  if (shownKey !== key) return content;
  const { type, value, entries, expiresMs } = content;
  const expiry = expiresMs === null ? 'never expires' : `expires in ${duration(expiresMs)}`;
  setText(byId('content-facts'), `${typeLabel(type)}, ${formatSize(content)}, ${expiry}`);
  nextCursors = { ...nextCursors, entries: content.next };
  moreEntriesButton.hidden = content.next === null;
  const place = byId('content-value');
  if (value !== null) place.replaceChildren(renderValue(value, content.size));
  else if (from === null) place.replaceChildren(renderTable(content));
  else place.querySelector('tbody')?.append(...entries.map((entry) => renderRow(entry, type)));
  return content;
}

/** Renders a string as JSON or text if it looks like one. A byte view is always available. */
function renderValue(value: string, size: number): HTMLElement {
  const text = decodeText(value);
  const json = text === null || value.length < size ? null : formatJson(text);
  const rest = size > value.length ? `\n… and ${bytes(size - value.length)} more` : '';
  const forms = new Map([
    ...(json === null ? [] : [['JSON', json] as const]),
    ...(text === null ? [] : [['Text', text + rest] as const]),
    ['Bytes', hexDump(value.slice(0, 4_096)) + (value.length > 4_096 ? '\n…' : '')] as const,
  ]);
  const [[first = '', content = ''] = []] = [...forms];
  const shownAs = make('pre', { tabindex: '0', 'aria-label': 'Value' }, content);
  const choices = [...forms.keys()].map((form) => {
    const choice = button(form, () => {
      setText(shownAs, forms.get(form) ?? '');
      for (const each of choices) each.setAttribute('aria-pressed', String(each === choice));
    });
    choice.setAttribute('aria-pressed', String(form === first));
    return choice;
  });
  return make(
    'div',
    {},
    make('p', { class: 'forms', role: 'group', 'aria-label': 'Show the value as' }, ...choices),
    shownAs,
  );
}

function renderTable({ type, entries }: KeyContent): HTMLElement {
  const names: Readonly<Record<string, readonly string[]>> = {
    hash: ['Field', 'Value'],
    list: ['Place', 'Value'],
    set: ['Member'],
    zset: ['Score', 'Member'],
    stream: ['ID', 'Fields'],
  };
  const head = (names[type] ?? []).map((name) => make('th', { scope: 'col' }, name));
  const rows = entries.map((entry) => renderRow(entry, type));
  return make('table', {}, make('thead', {}, make('tr', {}, ...head)), make('tbody', {}, ...rows));
}

function renderRow({ name, value, bytes: size, score }: EntryView, type: string): HTMLElement {
  const rest = value !== null && size > value.length ? ` … ${bytes(size - value.length)} more` : '';
  const texts =
    type === 'zset'
      ? [score ?? '', formatName(name)]
      : [formatName(name), ...(value === null ? [] : [formatName(value) + rest])];
  return make('tr', {}, ...texts.map((text) => make('td', {}, text)));
}

function keyActions({ key, type, value, size, expiresMs, etag }: KeyContent): Action[] {
  // Browsers resolve `.` and `..` in a path even when they are encoded, so the request would reach another
  // key.
  if (key === '.' || key === '..') return [];
  const name = formatName(key);
  const path = `kv/${percentEncode(key)}`;
  const text = value === null || value.length < size ? null : decodeText(value);
  const remove = {
    title: `Delete ${name}?`,
    text:
      type === 'string'
        ? 'The key and its value will be deleted on all nodes.'
        : `All ${count(size)} entries will be deleted on all nodes.`,
    confirmLabel: 'Delete key',
    act: async () => {
      await fetchJson(path, { method: 'DELETE' });
      byId('content').hidden = true;
      await showKeys();
    },
  };
  const draft = toEditableText(text ?? '');
  const write = {
    title: `Change ${name}?`,
    text: [
      'The change applies to all nodes.',
      ...(expiresMs === null ? [] : ["Saving removes the key's expiry."]),
      ...(draft.marker === null
        ? []
        : [`The value has mixed line endings: ${draft.marker} stands for a carriage return.`]),
    ].join(' '),
    confirmLabel: 'Save',
    fields: [{ label: 'Value', kind: 'text', value: draft.text } as const],
    act: async ([given = '']: readonly string[]) => {
      if (given !== draft.text) {
        const body = new TextEncoder().encode(draft.restore(given));
        await fetchJson(path, { method: 'PUT', body, headers: { 'if-match': etag ?? '' } });
      }
      await showContent(key);
    },
  };
  const actions = [{ label: 'Delete', act: () => openDialog(remove) }];
  return text === null ? actions : [{ label: 'Change', act: () => openDialog(write) }, ...actions];
}

function typeLabel(type: string): string {
  return type === 'zset' ? 'sorted set' : type;
}

function formatSize({ type, size }: KeySummary): string {
  if (type === 'string') return bytes(size);
  return `${count(size)} ${size === 1 ? 'entry' : 'entries'}`;
}
