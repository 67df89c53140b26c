import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { registerCases, stateMachineSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import type { ApplyContext, CheckpointView } from 'smalti';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { type Command, shop } from '../src/sqlite/shop.ts';

const home = mkdtempSync(join(tmpdir(), 'smalti-shop-'));
afterAll(() => rmSync(home, { recursive: true }));
const create = (directory = mkdtempSync(join(home, 'n'))) => shop.open({ id: 'n1', directory });

const cases = stateMachineSuite(
  {
    abilities: ['rejects', 'group-commit', 'snapshot'],
    create: () => create(),
    command(random): Command {
      const id = random.pick([0, 1, 2, 9, 10, 11, 255, 256, 70_000, 2 ** 32, Number.MAX_SAFE_INTEGER]);
      const name = random.pick(['tea', '007', "o'clock", '🍵'.repeat(200), 'a\0b', '\ud800']);
      return random.pick<Command>([
        { type: 'put', id, name, stock: random.pick([5, 9, Number.MAX_SAFE_INTEGER]) },
        { type: 'sell', id, count: random.below(4) },
        { type: 'delete', id },
      ]);
    },
    query: (random) => ({ sql: 'SELECT * FROM products WHERE id % 11 = ?', parameters: [random.below(11)] }),
  },
  { seeds: THOROUGH ? 3 : 1 },
);
registerCases(
  { describe, it },
  'the shop',
  cases.filter(({ id }) => THOROUGH || /paging-(changes|rebuild)/.test(id)),
);

function stocked() {
  const directory = mkdtempSync(join(home, 'n'));
  const machine = create(directory);
  onTestFinished(() => void machine.close?.());
  const put = (id: number) => machine.apply({ type: 'put', id, name: 'tea', stock: 1 }, {} as ApplyContext);
  for (const id of [2, 4]) put(id);
  return { directory, machine, put };
}

it('has queries that cannot write, nor change what later queries see', () => {
  const { directory, machine, put } = stocked();
  const other = join(directory, 'other.db');
  const files = readdirSync(directory);
  for (const sql of [
    'DELETE FROM products RETURNING *',
    'WITH one AS (SELECT 1) UPDATE products SET stock = 0',
    'DROP TABLE written',
    'CREATE TEMP TABLE products (id)',
    'PRAGMA journal_mode = OFF',
    'BEGIN',
    `ATTACH '${other}' AS other`,
    `VACUUM INTO '${other}'`,
    'SELECT 1; DELETE FROM products',
  ])
    expect(() => machine.query({ sql }), sql).toThrow(/syntax error|no such table/);
  try {
    machine.query({ sql: 'SELECT 1); DELETE FROM products; --' });
  } catch {
    // Node.js may refuse a second statement, or ignore it.
  }
  put(6);
  expect(machine.query({ sql: 'SELECT id FROM products ORDER BY id DESC -- all' })).toEqual(
    [6, 4, 2].map((id) => ({ id })),
  );
  expect(readdirSync(directory)).toEqual(files);
  const endless = 'WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT i FROM n';
  expect(() => machine.query({ sql: endless })).toThrow('more than 10000 rows');
});

it.each([
  'UPDATE products SET stock = 7 WHERE id = 4',
  'DELETE FROM products WHERE id = 4',
  "INSERT INTO products VALUES (3, 'tea', 1)",
  "INSERT INTO products VALUES (5, 'tea', 1)",
])('has snapshots that notice a foreign %s', (sql) => {
  const { directory, machine } = stocked();
  const db = new DatabaseSync(join(directory, 'shop.db'));
  db.exec(sql);
  db.close();
  const snapshot = machine.createSnapshot(1);
  expect(() => [0, 1].map((at) => snapshot.items(at, at + 1))).toThrow('has a wrong row');
  snapshot.release();
});

it('never gives a command a wrong row of its database', () => {
  const { directory, machine } = stocked();
  const db = new DatabaseSync(join(directory, 'shop.db'));
  db.exec('UPDATE products SET stock = 7 WHERE id = 2; DELETE FROM products WHERE id = 4');
  db.close();
  const sell = (id: number, count: number) => machine.apply({ type: 'sell', id, count }, {} as ApplyContext);
  expect(() => sell(2, 5)).toThrow('fewer than 5');
  expect(sell(4, 1)).toEqual([]);
});

it.each([
  { rows: 10, differing: 5_000, isRebuilt: false },
  { rows: 10, differing: 5_001, isRebuilt: true },
  { rows: 12_000, differing: 6_000, isRebuilt: false },
  { rows: 12_000, differing: 6_001, isRebuilt: true },
  { rows: 10 ** 7, differing: 100_001, isRebuilt: true },
])('with $differing differences in $rows rows, is rebuilt: $isRebuilt', ({ rows, differing, isRebuilt }) => {
  const machine = create();
  onTestFinished(() => void machine.close?.());
  function* changesSince() {
    for (let id = 0; id < differing; id++) yield { key: Buffer.from(String(id)), value: undefined };
  }
  const view = { root: null, length: rows, changesSince, release() {} } as unknown as CheckpointView;
  expect(machine.openSnapshot?.(view, 1) === null).toBe(isRebuilt);
});

it('does not trust its old root if the process ends between the swap of a rebuild and stored', () => {
  const { directory, machine } = stocked();
  const view = {
    root: null,
    length: 0,
    changesSince: (root: unknown) => (root === null ? [] : null),
    release() {},
  };
  const initial = view as unknown as CheckpointView;
  const rebuilt = machine.emptySnapshot(1);
  machine.installSnapshot(rebuilt);
  rebuilt.stored?.(initial);
  expect(machine.openSnapshot?.(initial, 1)).not.toBeNull();
  machine.installSnapshot(machine.emptySnapshot(1));
  const next = create(directory);
  expect(next.openSnapshot?.(initial, 1)).toBeNull();
  next.close?.();
});
