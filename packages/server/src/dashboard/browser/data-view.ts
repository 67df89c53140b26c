/** The keys are at `#data/PREFIX/TYPE`. A further segment selects the key that is open. */
import type { EntryView, KeyContent, KeyPage, KeySummary, Listing } from '@smalti/node/internal/view';
import { type Action, dialogAction, runOnce, showActions } from './action-bar.ts';
import { currentAddress, encode, rewriteAddress } from './address.ts';
import {
  decodeText,
  formatJson,
  formatName,
  hexDump,
  percentEncode,
  shownName,
  toEditableText,
} from './bytes.ts';
import { button, byId, make, setText } from './dom.ts';
import { FilterForm } from './filter-form.ts';
import { count, duration } from './format.ts';
import { formatBytes } from './format-bytes.ts';
import { type Page, reload, showNotices } from './page-loader.ts';
import { fetchJson, RequestError, sendChange } from './requests.ts';

/** The position of the open key among the segments of the address. */
const KEY_SEGMENT = 3;

const filterForm = new FilterForm('search', ['prefix', 'type']);
const keys = byId('keys');
/** These reads end when another key is opened. */
let keyReads = new AbortController();

export function openData(segments: readonly string[]): Page {
  const { prefix, type } = filterForm.open(['data'], segments);
  const path = `page/keys?prefix=${encode(prefix)}&type=${type}`;
  keys.replaceChildren();
  clearContent();
  async function load(signal: AbortSignal): Promise<void> {
    await Promise.all([loadKeys(path, null, signal), loadOpenKey(signal)]);
  }
  return { name: 'data', isStatic: true, load };
}

/** Reads from the node's local state, and shows the notice if that may be stale. */
async function read<Answer>(path: string, signal: AbortSignal): Promise<Answer> {
  const answer = await fetchJson<Answer & Pick<Listing, 'notices'>>(path, { signal });
  showNotices(byId('data-view'), answer.notices);
  return answer;
}

function offerMore(buttonId: string, next: string | null, load: () => Promise<void>): void {
  const control = byId(buttonId);
  control.hidden = next === null;
  control.onclick = () => void runOnce(control, load);
}

async function loadKeys(path: string, after: string | null, signal: AbortSignal): Promise<void> {
  const found = await read<KeyPage>(after === null ? path : `${path}&after=${percentEncode(after)}`, signal);
  if (after === null) keys.replaceChildren();
  keys.append(...found.keys.map((summary) => renderKey(summary, signal)));
  offerMore('more-keys', found.next, () => loadKeys(path, found.next, signal));
  const none =
    keys.children.length === 0 ? (found.next === null ? ' No key matches.' : ' No key matches so far.') : '';
  setText(
    byId('data-state'),
    `${count(found.total)} ${found.total === 1 ? 'key' : 'keys'} on this node.${none}`,
  );
}

function renderKey(summary: KeySummary, signal: AbortSignal): HTMLElement {
  const { key, type } = summary;
  async function openKey(): Promise<void> {
    selectKey(key);
    byId('content-title').focus();
    // If the key is gone, the list is out of date.
    if (signal.aborted || !(await loadOpenKey(signal))) await reload();
  }
  const open = button('', () => void runOnce(open, openKey));
  open.append(
    make('span', { class: 'key' }, formatName(key)),
    make('span', { class: 'quiet' }, `${typeLabel(type)}, ${formatSize(summary)}`),
  );
  return make('li', {}, open);
}

function selectKey(key: string | null): void {
  const [section, prefix = '', type = ''] = currentAddress().segments;
  // A deletion can end after the user has gone to another page.
  if (section !== 'data') return;
  rewriteAddress([section, prefix, type, ...(key === null ? [] : [percentEncode(key)])]);
  clearContent();
}

/** Leaves only the name of the key that the address selects. */
function clearContent(): void {
  const encodedName = currentAddress().segments[KEY_SEGMENT];
  byId('content').hidden = encodedName === undefined;
  setText(byId('content-title'), shownName({ encodedName: encodedName ?? '' }));
  setText(byId('content-facts'), '');
  showActions(byId('content-actions'), []);
  byId('content-value').replaceChildren();
  byId('more-entries').hidden = true;
}

/** Returns false if no key is open, or if it does not exist. */
async function loadOpenKey(pageSignal: AbortSignal): Promise<boolean> {
  keyReads.abort();
  keyReads = new AbortController();
  const encodedKey = currentAddress().segments[KEY_SEGMENT];
  if (encodedKey === undefined) return false;
  const signal = AbortSignal.any([pageSignal, keyReads.signal]);
  try {
    await loadEntries(`page/key?key=${encodedKey}`, null, signal);
    return true;
  } catch (error) {
    if (signal.aborted) return true;
    if (!(error instanceof RequestError && error.status === 404)) throw error;
    clearContent();
    setText(byId('content-facts'), 'This key does not exist. It may have been deleted, or have expired.');
    return false;
  }
}

async function loadEntries(path: string, from: string | null, signal: AbortSignal): Promise<void> {
  const content = await read<KeyContent>(
    from === null ? path : `${path}&from=${percentEncode(from)}`,
    signal,
  );
  const { key, type, value, entries, expiresMs } = content;
  const expiry = expiresMs === null ? 'never expires' : `expires in ${duration(expiresMs)}`;
  setText(byId('content-facts'), `${typeLabel(type)}, ${formatSize(content)}, ${expiry}`);
  showActions(byId('content-actions'), keyActions(content), formatName(key));
  offerMore('more-entries', content.next, () => loadEntries(path, content.next, signal));
  const place = byId('content-value');
  if (value !== null) place.replaceChildren(renderValue(value, content.size));
  else if (from === null) place.replaceChildren(renderTable(content));
  else place.querySelector('tbody')?.append(...entries.map((entry) => renderRow(entry, type)));
}

/** Renders a string as JSON or text if it looks like one. A byte view is always available. */
function renderValue(value: string, size: number): HTMLElement {
  const text = decodeText(value);
  const json = text === null || value.length < size ? null : formatJson(text);
  const rest = size > value.length ? `\n… and ${formatBytes(size - value.length)} more` : '';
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
  const rest = value !== null && size > value.length ? ` … ${formatBytes(size - value.length)} more` : '';
  const texts =
    type === 'zset'
      ? [score ?? '', formatName(name)]
      : [formatName(name), ...(value === null ? [] : [formatName(value) + rest])];
  return make('tr', {}, ...texts.map((text) => make('td', {}, text)));
}

function keyActions(content: KeyContent): Action[] {
  const { key, type, value, size, expiresMs, etag } = content;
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
        : `The key and its ${formatSize(content)} will be deleted on all nodes.`,
    confirmLabel: 'Delete key',
    act: async () => {
      if (etag === undefined) await refuseIfGrown(content);
      await sendChange(path, { method: 'DELETE', headers: etag === undefined ? {} : { 'if-match': etag } });
      selectKey(null);
      return `Deleted ${name}.`;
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
      if (given === draft.text) return '';
      const body = new TextEncoder().encode(draft.restore(given));
      await sendChange(path, { method: 'PUT', body, headers: { 'if-match': etag ?? '' } });
      return `Saved ${name}.`;
    },
  };
  return [...(text === null ? [] : [dialogAction(write, 'Change')]), dialogAction(remove, 'Delete')];
}

/** Only a whole string has an ETag, so other values are compared by their type and size. */
async function refuseIfGrown({ key, type, size }: KeySummary): Promise<void> {
  const now = await fetchJson<KeyContent>(`page/key?key=${percentEncode(key)}`);
  if (now.type !== type || now.size > size)
    throw new Error(
      `The key is now a ${typeLabel(now.type)} of ${formatSize(now)}, so it was not deleted. Open the key again.`,
    );
}

function typeLabel(type: string): string {
  return type === 'zset' ? 'sorted set' : type;
}

function formatSize({ type, size }: KeySummary): string {
  if (type === 'string') return formatBytes(size);
  return `${count(size)} ${size === 1 ? 'entry' : 'entries'}`;
}
