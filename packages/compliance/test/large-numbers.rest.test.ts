import {
  type Entry,
  type GroupId,
  NO_HARD_STATE,
  SmaltiError,
  type StoreIdentity,
  type Term,
} from '@smalti/core';
import { type LogChange, type LogHead, type LogMedium, outlineOf, storeOver } from '@smalti/core/storage';
import { describe, expect, it } from 'vitest';
import { failuresOf, logStoreSuite, simulatedLogStore } from '../src/index.ts';

/** The limits of a database that a medium overlooks. */
interface Limits {
  readonly loadedRows?: number;
  readonly writtenRows?: number;
  readonly removedRows?: number;
  readonly valueBytes?: number;
}

/**
 * Returns a medium that keeps entries under sorted keys, as LevelDB does, and passes the terms of its hard
 * states through `termOf`.
 */
function sortedMedium(
  keyOf: (index: number) => string,
  termOf: (term: number) => number,
  limits: Limits,
): LogMedium {
  let identity: StoreIdentity | null = null;
  const heads = new Map<GroupId, LogHead>();
  const tables = new Map<GroupId, Map<string, Entry>>();
  const rows = (group: GroupId, isWanted = (_key: string) => true) =>
    [...(tables.get(group) ?? [])].filter(([key]) => isWanted(key)).sort(([a], [b]) => (a < b ? -1 : 1));
  const entries = (...range: Parameters<typeof rows>) => rows(...range).map(([, entry]) => entry);

  function apply(change: LogChange): void {
    if (change.kind === 'identity') identity = change.identity;
    if (!('group' in change)) return;
    const { group } = change;
    const head = heads.get(group) as LogHead;
    const keep = (isKept: (key: string) => boolean) => {
      for (const [key] of rows(group, (each) => !isKept(each)).slice(0, limits.removedRows))
        tables.get(group)?.delete(key);
      if (!tables.has(group)) tables.set(group, new Map());
    };
    if (change.kind === 'append') {
      if (change.entries.length > (limits.writtenRows ?? Number.POSITIVE_INFINITY))
        throw new Error('too many variables');
      for (const entry of change.entries)
        tables
          .get(group)
          ?.set(keyOf(entry.index), { ...entry, frame: entry.frame.subarray(0, limits.valueBytes) });
    } else if (change.kind === 'truncate') keep((key) => key < keyOf(change.from));
    else if (change.kind === 'hard-state') {
      heads.set(group, {
        ...head,
        hardState: { ...change.hardState, term: termOf(change.hardState.term) as Term },
      });
    } else {
      heads.set(group, { ...change, hardState: head?.hardState ?? NO_HARD_STATE });
      keep((key) => key > keyOf(change.base.index));
    }
  }

  return {
    location: 'the table',
    async load() {
      const logs = [...heads.values()].map((head) =>
        outlineOf(head, entries(head.group).slice(0, limits.loadedRows)),
      );
      return identity && { identity, record: new Uint8Array(0), logs };
    },
    commit: async (changes) => changes.forEach(apply),
    read: async (group, first, last) => entries(group, (key) => key >= keyOf(first) && key <= keyOf(last)),
    async makeRoom() {},
    async close() {},
  };
}

async function failure(
  id: string,
  keyOf: (index: number) => string,
  { termOf = (term: number) => term, maxLogs = Number.POSITIVE_INFINITY, limits = {} as Limits } = {},
) {
  const medium = sortedMedium(keyOf, termOf, limits);
  const plugin = { name: 'sorted', version: '1.0.0' };
  const factory = simulatedLogStore({
    async open(ports, node) {
      const store = await storeOver(medium, { ...ports, node, plugin });
      const openGroup = store.openGroup.bind(store);
      store.openGroup = (group, done) => {
        if (store.groups.length < maxLogs || store.groups.includes(group)) openGroup(group, done);
        else queueMicrotask(() => done(new SmaltiError('STORAGE_RANGE', 'too many logs'), null as never));
      };
      return store;
    },
  });
  const cases = logStoreSuite(factory).filter((each) => each.id === `log-store/${id}`);
  expect(cases).toHaveLength(1);
  const [failed] = await failuresOf(cases);
  return failed === undefined ? null : String(failed.error);
}

const decimalKey = (count: number) => (index: number) => String(index).padStart(count, '0');
const truncatedKey = (count: number) => (index: number) =>
  (index % 2 ** count).toString(16).padStart(16, '0');
const littleEndian = (index: number) => Buffer.from(truncatedKey(64)(index), 'hex').reverse().toString('hex');

describe('the log store suite', () => {
  it('passes a store whose keys sort like its indices', async () => {
    expect(await failure('large-indices', decimalKey(16))).toBeNull();
    expect(await failure('large-indices', truncatedKey(64))).toBeNull();
    expect(await failure('large-terms', decimalKey(16))).toBeNull();
  });

  it.each([
    ['unpadded decimal text', decimalKey(0), 10],
    ['4 decimal digits', decimalKey(4), 10_000],
    ['10 decimal digits', decimalKey(10), 10 ** 10],
    ['16 bits', truncatedKey(16), 2 ** 16],
    ['32 bits', truncatedKey(32), 2 ** 32],
    ['little-endian', littleEndian, 256],
  ])('names the index at which keys of %s go wrong', async (_, keyOf, index) => {
    expect(await failure('large-indices', keyOf)).toContain(`around index ${index}:`);
  });

  it('crosses all boundaries in a store that holds only two logs', async () => {
    expect(await failure('large-indices', decimalKey(16), { maxLogs: 2 })).toBeNull();
    expect(await failure('large-terms', decimalKey(16), { maxLogs: 2 })).toBeNull();
    expect(await failure('large-indices', decimalKey(15), { maxLogs: 2 })).toContain(`index ${10 ** 15}:`);
  });

  it.each<[Limits, string, string]>([
    [{ loadedRows: 10_000 }, 'many-entries', 'beyond one page of a query. After a restart'],
    [{ writtenRows: 999 }, 'many-entries', 'cannot write or read 16384 entries at once'],
    [{ removedRows: 1000 }, 'many-entries', 'cannot truncate thousands of entries at once'],
    [{ removedRows: 10_000 }, 'many-entries', 'cannot compact thousands of entries at once'],
    [{ valueBytes: 2 ** 20 }, 'large-entries', 'cannot hold an entry of 4194304 bytes'],
  ])('names the cause in a store with the limit %j', async (limits, id, cause) => {
    expect(await failure(id, decimalKey(16), { limits })).toContain(cause);
  });

  it.each([16, 32])('detects a store that keeps %d bits of a term', async (count) => {
    const why = await failure('large-terms', decimalKey(16), { termOf: (term) => term % 2 ** count });
    expect(why).toContain(`around term ${2 ** count}, after reopening`);
  });
});
