import { operations, type Touches, touchesOf } from '@smalti/keyspace/internal';
import { type BatchView, CALENDAR_KEY } from '@smalti/keyspace/internal/wire';
import { queryJson } from '@smalti/node/internal';
import { describe, expect, it, vi } from 'vitest';
import { WorkFixture } from '../support/work-fixture.ts';
import {
  isQuery,
  machineWith,
  NAMES,
  type Operation,
  type Row,
  randomOperations,
  run,
  TYPES,
} from './random-operations.ts';

type Database = Parameters<Row['run']>[0];
type Use = readonly [right: 'read' | 'write' | 'system' | 'all', key: string];

/**
 * The right that each member of `Database` needs on its first arguments. Any other member can reach every
 * key.
 */
const RIGHTS: Readonly<Record<string, readonly ('read' | 'write')[]>> = {
  ...Object.fromEntries(
    ['read', 'text', 'item', 'expiry', 'memoryOf', 'typeOf'].map((name) => [name, ['read']]),
  ),
  ...Object.fromEntries(['change', 'put', 'remove', 'expire'].map((name) => [name, ['write']])),
  ...Object.fromEntries(
    ['number', 'time', 'version', 'activation', 'index', 'mayAnswer', 'mayLook'].map((name) => [name, []]),
  ),
  rename: ['write', 'write'],
  copy: ['read', 'write'],
};
/**
 * The system keys of the fencing token counter, the guards (change detectors for watched keys), the calendar,
 * the indexes of alarms and stored schedules, and the last holders of locks. No result shows their data.
 */
const SHARED_SYSTEM_KEYS = [
  't',
  'w',
  CALENDAR_KEY,
  '#alarms',
  '#schedules',
  '#schedulesweep',
  '#last-holders',
];

function recording(database: Database, uses: Use[], isSystem = false): Database {
  return new Proxy(database, {
    get(target, member: string) {
      if (member === 'system') return recording(target.system, uses, true);
      const value: unknown = Reflect.get(target, member);
      const rights = RIGHTS[member];
      if (rights === undefined) uses.push(['all', member]);
      if (typeof value !== 'function') return value;
      return (...given: string[]) => {
        for (const [at, right] of rights?.entries() ?? [])
          uses.push([isSystem ? 'system' : right, given[at] as string]);
        if (member === 'copy' && given[2] !== undefined) uses.push(['all', 'copy']);
        return Reflect.apply(value, target, given);
      };
    },
  });
}

function covers(touches: Touches, [needed, key]: Use): boolean {
  if (touches === 'all' || (needed === 'system' && SHARED_SYSTEM_KEYS.includes(key))) return true;
  // The keys of batches do not contain their names, so a separate test checks that a name reaches only its
  // own runs.
  if (needed === 'system' && key.startsWith('#batch')) return touches.some(([right]) => right === 'batch');
  return touches.some(([right, name]) =>
    right === 'read' || right === 'write'
      ? name === key && (needed === right || needed === 'read')
      : needed === 'system' && key.endsWith(name),
  );
}

/**
 * These operations reach keys that they do not name. A script's effects cannot be generated randomly, and the
 * gateway never accepts them from a client.
 */
const UNSCOPED = operations.filter(({ op }) => op === 'effects');
const ROWS = operations.filter((row) => !UNSCOPED.includes(row));

it.each(ROWS)('$op uses only the names that its row declares', async (row) => {
  const drawn = await randomOperations(row, 20, [...NAMES, 'k*', '1', '2', '3', 'four', 'five', 'nine']);
  const samples = drawn.filter((each) => touchesOf(each) !== 'all');
  const uses: Use[] = [];
  for (const method of ['run', 'cost', 'list'] as const) {
    const original = row[method] as ((...given: unknown[]) => never) | undefined;
    if (original === undefined) continue;
    vi.spyOn(row as Required<Row>, method).mockImplementation((database: Database, ...more: unknown[]) =>
      original(recording(database, uses), ...more),
    );
  }
  let used = 0;
  for (const type of TYPES) {
    const machine = machineWith(type);
    for (const operation of samples) {
      uses.length = 0;
      run(machine, operation);
      const streamed = isQuery(operation) ? machine.read(operation as never, true) : null;
      if (streamed?.kind === 'stream') streamed.release();
      expect(uses.filter((use) => !covers(touchesOf(operation), use))).toEqual([]);
      used += uses.length;
    }
  }
  vi.restoreAllMocks();
  expect(used > 0).toBe(samples.length > 0);
});

it('the name of a batch does not reach a run of another batch', () => {
  const work = new WorkFixture();
  const { machine } = work.group;
  for (const batch of ['mine', 'other']) work.putLinked('rows', { batch });
  const runs = () =>
    queryJson<[BatchView, BatchView]>(machine, { op: 'listbatches', before: null, count: 9 });
  const [other] = runs();
  const batch = { name: 'mine', run: other.run };
  expect(queryJson(machine, { op: 'getbatch', batch, after: '', count: 1 })).toBeNull();
  work.apply({ op: 'cancelbatch', batch, before: null, running: true });
  work.putLinked('rows', { batch: 'mine', run: other.run });
  work.putLinked('rows', { after: 'mine', run: other.run });
  expect(runs()).toContainEqual(other);
});

describe('touchesOf', () => {
  const get = { op: 'get', key: 'a' } as const;
  const sort = { key: 'a', by: null, get: [], offset: 0, count: null, descending: false, alpha: false };
  const when = (...conditions: object[]) => ({ op: 'transaction', conditions, steps: [] });
  const contended = '\0transaction\0a\0member';

  it.each<[string, object, Touches]>([
    ['the read barrier', { op: 'exists', keys: [] }, []],
    ['a row that yields no name', { op: 'del', keys: [] }, 'all'],
    ['another database', { ...get, db: 1 }, 'all'],
    ['a script', { op: 'eval', keys: ['a'] }, 'all'],
    ['the effects of a script', { op: 'effects' }, 'all'],
    ['a drop of the results of any batch', { op: 'dropresults', runs: [1] }, 'all'],
    ['SORT with constant patterns', { op: 'sort', ...sort, by: 'nosort', get: ['#'] }, [['read', 'a']]],
    ['SORT BY', { op: 'sort', ...sort, by: 'a*' }, 'all'],
    ['SORT GET STORE', { op: 'sortstore', ...sort, get: ['a*->f'], to: 'a' }, 'all'],
    ['a step in another database', { ...when(), steps: [get, { ...get, db: 1 }] }, 'all'],
    ['a step without a key', { ...when(), steps: [get, { op: 'flushall' }] }, 'all'],
    ['a condition on a member', when({ key: 'a', member: 'b', held: null }), [['read', 'a']]],
    ['a condition in another database', when({ key: 'a', held: null, db: 1 }), 'all'],
    ['the token of a lock', when({ key: 'la', member: 'b', token: 1 }), [['lock', 'a']]],
    ['the token of a job', when({ key: 'qa', member: 'b', token: 1 }), [['work', 'a']]],
    ['the token of a guard', when({ key: 'w', member: 'b', token: 1 }), [['read', 'b']]],
    ['any other system key', when({ key: 't', member: '', token: 1 }), 'all'],
    ['the lock of a contended key', { op: 'lock', name: contended }, [['write', 'a']]],
    ['that lock with a long lease', { op: 'acquire', name: contended, ttl: 1_001 }, [['lock', contended]]],
    ['a look at that lock', { op: 'lockturn', name: contended }, [['read', 'a']]],
  ])('handles %s', (_, operation, touches) => {
    expect(touchesOf(operation as Operation)).toEqual(touches);
  });
});
