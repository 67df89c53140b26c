import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { silentLogger } from '@smalti/core';
import { openSmalti, type SmaltiOptions } from 'smalti';
import { onTestFinished } from 'vitest';
import { shop } from '../src/sqlite/shop.ts';

export type Member = Awaited<ReturnType<typeof openShop>>;

export const TOTALS = { sql: 'SELECT count(*) AS products, sum(stock) AS stock FROM products' };

/** Returns a directory that is removed after the test. */
export function createTempDir(): string {
  const directory = mkdtempSync(join(tmpdir(), 'smalti-shop-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

export function openShop(data: string, options: Partial<Omit<SmaltiOptions, 'machine'>> = {}) {
  return openSmalti({ data, paging: true, logger: silentLogger, ...options, machine: shop });
}

/** Puts the products `from`, inclusive, to `to`, exclusive. */
export async function putProducts(member: Member, from: number, to: number, name = 'tea'): Promise<void> {
  for (let first = from; first < to; first += 500) {
    const ids = Array.from({ length: Math.min(500, to - first) }, (_, i) => first + i);
    await Promise.all(
      ids.map((id) => member.execute({ type: 'put', id, name, stock: 100 }, { timeoutMs: 60_000 })),
    );
  }
}

export const productsOf = (member: Member) => member.query({ sql: 'SELECT * FROM products ORDER BY id' });

/** Calls `listener` after each transaction of a shop's database. */
export function onCommit(listener: (db: DatabaseSync, file: string) => void): void {
  const { exec } = DatabaseSync.prototype;
  DatabaseSync.prototype.exec = function (sql) {
    exec.call(this, sql);
    if (sql === 'COMMIT') listener(this, String(this.prepare('PRAGMA database_list').get()?.file));
  };
  onTestFinished(() => {
    DatabaseSync.prototype.exec = exec;
  });
}

/**
 * Returns SQLite's own counts of the rows written to all tables, in total and in the largest transaction.
 * They start anew whenever the database in `directory` is opened.
 */
export function countWrittenRows(directory: string): { total: number; most: number } {
  const rows = { total: 0, most: 0 };
  let connection: DatabaseSync | undefined;
  onCommit((db, file) => {
    if (!file.includes(join(basename(dirname(directory)), basename(directory)))) return;
    if (db !== connection) Object.assign(rows, { total: 0, most: 0 });
    connection = db;
    const total = Number(db.prepare('SELECT total_changes() AS n').get()?.n);
    Object.assign(rows, { total, most: Math.max(rows.most, total - rows.total) });
  });
  return rows;
}
