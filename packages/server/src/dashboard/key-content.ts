import type { KvMachine } from '@smalti/keyspace';
import type { EntryView, KeyContent, KeyType } from '@smalti/node/view';
import { summaryOf } from './key-pages.ts';

/** Entries of a page. */
const ENTRIES = 50;
/** What is shown of a string, and of a value in a collection, in bytes. */
const STRING_BYTES = 64 * 1024;
const VALUE_BYTES = 1_024;

type Entries = Pick<KeyContent, 'entries' | 'next'>;

/**
 * What a key holds; of a collection the entries from one on. Null if there is nothing.
 *
 * @param from what the page before gave as `next`, of a collection of that type; null for the first.
 */
export function keyContent(
  machine: KvMachine,
  now: number,
  key: string,
  from: string | null,
): KeyContent | null {
  const summary = summaryOf(machine, now, key);
  if (summary === null) return null;
  if (summary.type !== 'string') {
    return { ...summary, value: null, ...entriesOf(machine, key, summary.type, summary.size, from) };
  }
  const found = machine.query({ op: 'getrange', key, from: 0, to: STRING_BYTES - 1 });
  return { ...summary, value: found.kind === 'value' ? found.value : null, entries: [], next: null };
}

function entriesOf(
  machine: KvMachine,
  key: string,
  type: Exclude<KeyType, 'string'>,
  size: number,
  from: string | null,
): Entries {
  // Places are numbers; the members of a hash or a set follow the last one that was shown.
  if (type === 'hash' || type === 'set') return namedEntries(machine, key, type, from);
  const place = /^\d{1,15}$/.test(from ?? '') ? Number(from) : 0;
  const entries = type === 'list' ? elements(machine, key, place) : scores(machine, key, place);
  const end = place + ENTRIES;
  return { entries, next: end < size ? String(end) : null };
}

function namedEntries(machine: KvMachine, key: string, type: 'hash' | 'set', after: string | null): Entries {
  const found = machine.query({ op: 'members', key, type, after, count: ENTRIES + 1 });
  const names = found.kind === 'values' ? found.values.filter((each) => each !== null) : [];
  const shown = names.slice(0, ENTRIES);
  const next = names.length > ENTRIES ? (shown.at(-1) ?? null) : null;
  if (type === 'set') return { entries: shown.map((name) => entry(name, null)), next };
  const values = machine.query({ op: 'hget', key, fields: shown });
  const valueAt = (at: number): string | null =>
    values.kind === 'values' ? (values.values[at] ?? null) : null;
  return { entries: shown.map((name, at) => entry(name, valueAt(at))), next };
}

function elements(machine: KvMachine, key: string, from: number): EntryView[] {
  const found = machine.query({ op: 'lrange', key, from, to: from + ENTRIES - 1 });
  if (found.kind !== 'values') return [];
  return found.values.map((value, at) => entry(String(from + at), value ?? ''));
}

function scores(machine: KvMachine, key: string, offset: number): EntryView[] {
  const range = { by: 'rank', from: 0, to: -1 } as const;
  const found = machine.query({ op: 'zrange', key, range, direction: 'up', offset, count: ENTRIES });
  if (found.kind !== 'scored') return [];
  return found.members.flatMap((each) => {
    return each === null ? [] : [{ ...entry(each.member, each.value), score: each.score }];
  });
}

function entry(name: string, value: string | null): EntryView {
  return { name, value: value?.slice(0, VALUE_BYTES) ?? null, bytes: value?.length ?? 0, score: null };
}
