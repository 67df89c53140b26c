import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Documents } from './documents.ts';
import type { OpenEngine } from './engine.ts';
import { runCall, type Table, type Tables } from './operations.ts';

/** SQLite gets a cache as large as Smalti's default one. */
const CACHE_KIB = 64 * 1024;

function openTable<V>(database: DatabaseSync, name: keyof Tables, layout = ''): Table<V> {
  database.exec(`CREATE TABLE IF NOT EXISTS ${name} (k TEXT PRIMARY KEY, v TEXT) ${layout}`);
  const select = database.prepare(`SELECT v FROM ${name} WHERE k = ?`);
  const upsert = database.prepare(
    `INSERT INTO ${name} VALUES (?, ?) ON CONFLICT DO UPDATE SET v = excluded.v`,
  );
  const remove = database.prepare(`DELETE FROM ${name} WHERE k = ?`);
  const range = database.prepare(`SELECT k, v FROM ${name} WHERE k >= ? AND k < ? ORDER BY k`);
  return {
    get(key) {
      const row = select.get(key);
      return row && JSON.parse(row.v as string);
    },
    set: (key, value) => upsert.run(key, JSON.stringify(value)),
    delete: (key) => remove.run(key),
    *entries({ prefix = '', from = prefix }) {
      for (const { k, v } of range.iterate(from, `${prefix}~`)) yield [k as string, JSON.parse(v as string)];
    },
  };
}

function fill(tables: Tables, documents: Documents): void {
  for (let i = 0; i < documents.indexedCount; i++) tables.byOwner.set(documents.indexKey(i), 1);
  for (let i = 0; i < documents.count; i++) tables.documents.set(documents.id(i), documents.document(i));
}

export const openSqlite: OpenEngine = async ({ directory, seeds }, documents) => {
  const database = new DatabaseSync(join(directory, 'documents.db'));
  const tables: Tables = {
    documents: openTable(database, 'documents'),
    byOwner: openTable(database, 'byOwner', 'WITHOUT ROWID'),
    jobs: openTable(database, 'jobs'),
  };
  const transact = (work: () => void): void => {
    database.exec('BEGIN');
    work();
    database.exec('COMMIT');
  };
  // The write-ahead log is turned on afterwards, because it would hold a second copy of all documents.
  if (seeds) transact(() => fill(tables, documents));
  database.exec(`PRAGMA journal_mode=WAL; PRAGMA synchronous=FULL; PRAGMA cache_size=-${CACHE_KIB}`);
  return {
    call: async (call) => transact(() => runCall(tables, call)),
    checkpoint: async () => database.exec('PRAGMA wal_checkpoint(TRUNCATE)'),
    status: () => null,
  };
};
