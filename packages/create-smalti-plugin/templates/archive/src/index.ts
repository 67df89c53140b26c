import type { DatabaseSync, SQLInputValue } from 'node:sqlite';
import { type ArchiveObject, type CheckpointArchive, SmaltiError } from '@smalti/core';

/** Creates an archive that keeps each object in a row of the table `objects`. */
export function tableArchive(database: DatabaseSync): CheckpointArchive {
  const location = 'sqlite:objects';
  database.exec('CREATE TABLE IF NOT EXISTS objects (key TEXT PRIMARY KEY, content BLOB NOT NULL)');

  function query<Row>(signal: AbortSignal, sql: string, ...values: SQLInputValue[]): Row[] {
    signal.throwIfAborted();
    try {
      return database.prepare(sql).all(...values) as Row[];
    } catch (cause) {
      // A failure must throw: a missing object or an empty listing would look like a lost backup.
      throw new SmaltiError('ARCHIVE_FAILED', `${location}: ${cause}`, { retryable: true, cause });
    }
  }

  return {
    descriptor: {
      name: 'table-archive',
      version: '0.1.0',
      contract: 'checkpoint-archive',
      contractVersion: 1,
    },
    location,
    async put(key, bytes, signal) {
      query(signal, 'REPLACE INTO objects VALUES (?, ?)', key, bytes);
    },
    async get(key, range, signal) {
      const [row] = query<{ content: Uint8Array }>(signal, 'SELECT content FROM objects WHERE key = ?', key);
      if (row === undefined) return null;
      return range === null ? row.content : row.content.subarray(range.offset, range.offset + range.length);
    },
    async *list(prefix, signal) {
      const sql = 'SELECT key, length(content) AS bytes FROM objects WHERE key GLOB ? ORDER BY key';
      yield* query<ArchiveObject>(signal, sql, `${prefix}*`);
    },
    async delete(key, signal) {
      query(signal, 'DELETE FROM objects WHERE key = ?', key);
    },
  };
}
