import type { EntryView, KeyContent, KeyPage, KeySummary } from '@smalti/node/view';
import type { Action } from './actions.ts';
import { draftOf, dumpOf, jsonOf, latin1Of, nameOf, percentOf, textOf } from './bytes.ts';
import { openDialog } from './confirm-dialog.ts';
import { button, byId, make, setText } from './dom.ts';
import { bytes, count, duration } from './format.ts';
import { showActions } from './node-row.ts';
import { ask, knownToken } from './requests.ts';

const search = byId<HTMLFormElement>('search');
const keys = byId('keys');
const moreKeys = byId<HTMLButtonElement>('more-keys');
const moreEntries = byId<HTMLButtonElement>('more-entries');
/** The cursors for loading the next page of keys and the next page of entries. */
let next: { keys: string | null; entries: string | null } = { keys: null, entries: null };
let shown: string | null = null;

search.addEventListener('submit', (event) => {
  event.preventDefault();
  void showKeys();
});
moreKeys.addEventListener('click', () => void addKeys(next.keys));
moreEntries.addEventListener('click', () => {
  if (shown !== null) void addEntries(shown, next.entries);
});

/** Reloads the key list from the start, with the current search fields. */
export async function showKeys(): Promise<void> {
  keys.replaceChildren();
  await addKeys(null);
}

async function addKeys(after: string | null): Promise<void> {
  const fields = new FormData(search);
  const prefix = percentOf(latin1Of(String(fields.get('prefix') ?? '')));
  const rest = after === null ? '' : `&after=${percentOf(after)}`;
  const found = await ask<KeyPage>(`page/keys?prefix=${prefix}&type=${fields.get('type')}${rest}`);
  keys.append(...found.keys.map(lineOf));
  next = { ...next, keys: found.next };
  moreKeys.hidden = found.next === null;
  const none =
    keys.children.length === 0 ? (found.next === null ? ' No key matches.' : ' No key matches so far.') : '';
  setText(
    byId('data-state'),
    `${count(found.total)} ${found.total === 1 ? 'key' : 'keys'} on this node.${none}`,
  );
}

function lineOf(summary: KeySummary): HTMLElement {
  const { key, type } = summary;
  const open = button('', () => void showContent(key));
  open.append(
    make('span', { class: 'key' }, nameOf(key)),
    make('span', { class: 'quiet' }, `${named(type)}, ${sizeOf(summary)}`),
  );
  return make('li', {}, open);
}

async function showContent(key: string): Promise<void> {
  shown = key;
  byId('content-value').replaceChildren();
  showActions(byId('content-actions'), [], '');
  byId('content').hidden = false;
  setText(byId('content-title'), nameOf(key));
  const content = await addEntries(key, null);
  if (shown !== key) return;
  byId('content-title').focus();
  showActions(byId('content-actions'), knownToken() === null ? [] : actionsOf(content), nameOf(key));
}

async function addEntries(key: string, from: string | null): Promise<KeyContent> {
  const rest = from === null ? '' : `&from=${percentOf(from)}`;
  const content = await ask<KeyContent>(`page/key?key=${percentOf(key)}${rest}`);
  // Another key was opened while this key was loading.
  if (shown !== key) return content;
  const { type, value, entries, expiresMs } = content;
  const expiry = expiresMs === null ? 'never expires' : `expires in ${duration(expiresMs)}`;
  setText(byId('content-facts'), `${named(type)}, ${sizeOf(content)}, ${expiry}`);
  next = { ...next, entries: content.next };
  moreEntries.hidden = content.next === null;
  const place = byId('content-value');
  if (value !== null) place.replaceChildren(shownValue(value, content.size));
  else if (from === null) place.replaceChildren(tableOf(content));
  else place.querySelector('tbody')?.append(...entries.map((entry) => rowOf(entry, type)));
  return content;
}

/** Renders a string as JSON or text if it looks like one. A byte view is always available. */
function shownValue(value: string, size: number): HTMLElement {
  const text = textOf(value);
  const json = text === null || value.length < size ? null : jsonOf(text);
  const rest = size > value.length ? `\n… and ${bytes(size - value.length)} more` : '';
  const forms = new Map([
    ...(json === null ? [] : [['JSON', json] as const]),
    ...(text === null ? [] : [['Text', text + rest] as const]),
    ['Bytes', dumpOf(value.slice(0, 4_096)) + (value.length > 4_096 ? '\n…' : '')] as const,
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

function tableOf({ type, entries }: KeyContent): HTMLElement {
  const names: Readonly<Record<string, readonly string[]>> = {
    hash: ['Field', 'Value'],
    list: ['Place', 'Value'],
    set: ['Member'],
    zset: ['Score', 'Member'],
    stream: ['ID', 'Fields'],
  };
  const head = (names[type] ?? []).map((name) => make('th', { scope: 'col' }, name));
  const rows = entries.map((entry) => rowOf(entry, type));
  return make('table', {}, make('thead', {}, make('tr', {}, ...head)), make('tbody', {}, ...rows));
}

function rowOf({ name, value, bytes: size, score }: EntryView, type: string): HTMLElement {
  const rest = value !== null && size > value.length ? ` … ${bytes(size - value.length)} more` : '';
  const texts =
    type === 'zset'
      ? [score ?? '', nameOf(name)]
      : [nameOf(name), ...(value === null ? [] : [nameOf(value) + rest])];
  return make('tr', {}, ...texts.map((text) => make('td', {}, text)));
}

function actionsOf({ key, type, value, size, expiresMs, etag }: KeyContent): Action[] {
  // Browsers resolve `.` and `..` in a path even when they are encoded, so the request would reach another key.
  if (key === '.' || key === '..') return [];
  const name = nameOf(key);
  const path = `kv/${percentOf(key)}`;
  const text = value === null || value.length < size ? null : textOf(value);
  const remove = {
    title: `Delete ${name}?`,
    text:
      type === 'string'
        ? 'The key and its value will be deleted on all nodes.'
        : `All ${count(size)} entries will be deleted on all nodes.`,
    confirmLabel: 'Delete key',
    act: async () => {
      await ask(path, { method: 'DELETE' });
      byId('content').hidden = true;
      await showKeys();
    },
  };
  const draft = draftOf(text ?? '');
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
        await ask(path, { method: 'PUT', body, headers: { 'if-match': etag ?? '' } });
      }
      await showContent(key);
    },
  };
  const actions = [{ label: 'Delete', act: () => openDialog(remove) }];
  return text === null ? actions : [{ label: 'Change', act: () => openDialog(write) }, ...actions];
}

function named(type: string): string {
  return type === 'zset' ? 'sorted set' : type;
}

function sizeOf({ type, size }: KeySummary): string {
  if (type === 'string') return bytes(size);
  return `${count(size)} ${size === 1 ? 'entry' : 'entries'}`;
}
