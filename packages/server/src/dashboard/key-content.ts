import { resolveShortCursor, toShortCursor } from '@smalti/core-internal';
import type { KvMachine, KvQuery } from '@smalti/keyspace';
import { decodeStreamEntry, type KvPage, MAX_STREAM_ID, streamId } from '@smalti/keyspace/internal';
import type { EntryView, KeyContent, KeyType } from '@smalti/node/internal/view';
import { MAX_NAME_BYTES, summarizeKey } from './key-pages.ts';

/** The number of entries per page. */
const ENTRIES_PER_PAGE = 50;
/**
 * The number of bytes shown of a string value. The next constant is the number shown of each value in a
 * collection.
 */
const MAX_STRING_BYTES = 64 * 1024;
const MAX_VALUE_BYTES = 1_024;

type Entries = Pick<KeyContent, 'entries' | 'next'>;

/**
 * Returns a key's value, or one page of a collection's entries. Returns null if the key does not exist.
 *
 * @param from `next` of the previous page of a collection of the same type, or null for the first page.
 */
export function keyContent(
  machine: KvMachine,
  now: number,
  key: string,
  from: string | null,
): KeyContent | null {
  const summary = summarizeKey(machine, now, key);
  if (summary === null) return null;
  if (summary.type !== 'string') {
    return { ...summary, value: null, ...readEntries(machine, key, summary.type, summary.size, from) };
  }
  const found = machine.query({ op: 'getrange', key, from: 0, to: MAX_STRING_BYTES - 1 });
  return { ...summary, value: found.kind === 'value' ? found.value : null, entries: [], next: null };
}

function readEntries(
  machine: KvMachine,
  key: string,
  type: Exclude<KeyType, 'string'>,
  size: number,
  from: string | null,
): Entries {
  // Lists and sorted sets are paged by position; the other types by the last member shown.
  if (type === 'stream') return streamEntries(machine, key, from);
  if (type === 'hash' || type === 'set') return namedEntries(machine, key, type, from);
  const place = /^\d{1,15}$/.test(from ?? '') ? Number(from) : 0;
  const entries = type === 'list' ? listEntries(machine, key, place) : sortedSetEntries(machine, key, place);
  const end = place + entries.length;
  return { entries, next: end < size ? String(end) : null };
}

function namedEntries(machine: KvMachine, key: string, type: 'hash' | 'set', cursor: string | null): Entries {
  const readNames = (after: string | null): string[] =>
    queryValues(machine, { op: 'members', key, type, after, count: ENTRIES_PER_PAGE + 1 }).map(
      (name) => name ?? '',
    );
  function* namesAfter(start: string): Generator<string, undefined> {
    for (let page = readNames(start); page.length > 0; page = readNames(page.at(-1) as string)) yield* page;
  }
  const names = readNames(cursor === null ? null : resolveShortCursor(cursor, namesAfter));
  const shown = limitNameBytes(names.slice(0, ENTRIES_PER_PAGE).map((name) => toEntry(name, null))).map(
    ({ name }) => name,
  );
  const next = names.length > shown.length ? toShortCursor(shown.at(-1) ?? '') : null;
  const values = type === 'set' ? [] : queryValues(machine, { op: 'hget', key, fields: shown });
  return { entries: shown.map((name, at) => toEntry(name, values[at] ?? null)), next };
}

/** Shows the newest entries first, each with its fields as `name=value`. */
function streamEntries(machine: KvMachine, key: string, before: string | null): Entries {
  const [, milliseconds, sequence = '0'] = /^(\d{1,20})-(\d{1,20})$/.exec(before ?? '') ?? [];
  const to =
    milliseconds === undefined ? MAX_STREAM_ID : streamId(BigInt(milliseconds), BigInt(sequence)) - 1n;
  const [, ...tokens] = queryValues(machine, {
    op: 'xrange',
    key,
    from: 0n,
    to,
    backwards: true,
    count: ENTRIES_PER_PAGE + 1,
  });
  const entries = tokens.slice(0, ENTRIES_PER_PAGE).map((token) => {
    const { id, fields } = decodeStreamEntry(token ?? '');
    return toEntry(id, fields.map((each, at) => (at === 0 ? '' : at % 2 === 1 ? '=' : ' ') + each).join(''));
  });
  return { entries, next: tokens.length > ENTRIES_PER_PAGE ? (entries.at(-1)?.name ?? null) : null };
}

function listEntries(machine: KvMachine, key: string, from: number): EntryView[] {
  const values = queryValues(machine, { op: 'lrange', key, from, to: from + ENTRIES_PER_PAGE - 1 });
  return values.map((value, at) => toEntry(String(from + at), value ?? ''));
}

function sortedSetEntries(machine: KvMachine, key: string, offset: number): EntryView[] {
  const range = { by: 'rank', from: 0, to: -1 } as const;
  const pages = queryPages(machine, {
    op: 'zrange',
    key,
    range,
    direction: 'up',
    offset,
    count: ENTRIES_PER_PAGE,
  });
  const members = pages.flatMap((page) => (page.kind === 'scored' ? page.members : []));
  return limitNameBytes(
    members.flatMap((each) =>
      each === null ? [] : [{ ...toEntry(each.member, each.value), score: String(each.score) }],
    ),
  );
}

/**
 * Returns the result of a query for a few items. Long values are shared with the state, so they cost nothing
 * until they are encoded.
 */
function queryPages(machine: KvMachine, query: KvQuery): readonly KvPage[] {
  const found = machine.read(query);
  if (found.kind !== 'stream') return found.kind === 'values' || found.kind === 'scored' ? [found] : [];
  const pages = [...found.pages()];
  found.release();
  return pages;
}

function queryValues(machine: KvMachine, query: KvQuery): readonly (string | null)[] {
  return queryPages(machine, query).flatMap((page) => (page.kind === 'values' ? page.values : []));
}

/** Ends the page at the entry that brings the total size of the names to `MAX_NAME_BYTES`. */
function limitNameBytes(entries: readonly EntryView[]): EntryView[] {
  let bytes = 0;
  return entries.filter(({ name }) => {
    const fits = bytes < MAX_NAME_BYTES;
    bytes += name.length;
    return fits;
  });
}

function toEntry(name: string, value: string | null): EntryView {
  return { name, value: value?.slice(0, MAX_VALUE_BYTES) ?? null, bytes: value?.length ?? 0, score: null };
}
