import type { DatabaseSync } from 'node:sqlite';
import { crc32 } from 'node:zlib';
import { type Entry, invariant, readFrames, SmaltiError } from '@smalti/core';
import { checkWal } from './wal-check.ts';

/** The application id ("SMLT") and schema version in the database header. */
const APPLICATION_ID = 0x534d4c54;
const SCHEMA_VERSION = 1;

/**
 * `sum` is a checksum of the whole row, because SQLite detects damage to a page's structure but not to its
 * contents.
 */
const TABLES_SQL = `
  CREATE TABLE facts (name TEXT PRIMARY KEY, value NOT NULL, sum INTEGER NOT NULL) WITHOUT ROWID;
  CREATE TABLE entries (
    log INTEGER, place INTEGER, frame BLOB NOT NULL, sum INTEGER NOT NULL, PRIMARY KEY (log, place)
  ) WITHOUT ROWID;
  CREATE TABLE room (bytes BLOB NOT NULL);
`;
const SCHEMA = `BEGIN; ${TABLES_SQL} PRAGMA application_id = ${APPLICATION_ID}; PRAGMA user_version = ${SCHEMA_VERSION}; COMMIT;`;
const TEMPORARY_SCHEMA = TABLES_SQL.replaceAll('CREATE TABLE', 'CREATE TEMP TABLE');

/**
 * The approximate size at which the write-ahead log is checkpointed: 1 MiB. It is small so that an SQLite
 * checkpoint needs little space.
 */
const WAL_CHECKPOINT_PAGES = 256;

/** The largest blob that is written, which stays within SQLite's limit on the length of a value. */
const MAX_BLOB_BYTES = 500_000_000;

/** A named metadata value. */
export type MetadataValue = string | Uint8Array;

/**
 * The tables of a database. This process has exclusive access to the database until it closes it. Entries are
 * keyed by log number and index.
 */
export class LogTables {
  readonly #database: DatabaseSync;
  readonly #statements: ReturnType<typeof prepareStatements>;

  /**
   * Verifies a database that was just opened, and closes it if that fails. If `purpose` is `write`, it also
   * locks the database, and creates the tables if the database is empty. If `purpose` is `inspect`, the
   * connection must be read-only.
   */
  constructor(database: DatabaseSync, file: string, purpose: 'write' | 'inspect') {
    this.#database = database;
    try {
      // The first transaction takes the lock and reads the write-ahead log. On macOS only fullfsync flushes
      // the drive's cache.
      this.#database.exec(
        purpose === 'write'
          ? 'PRAGMA locking_mode = EXCLUSIVE; PRAGMA fullfsync = ON; BEGIN IMMEDIATE; COMMIT'
          : 'BEGIN; PRAGMA schema_version',
      );
      checkWal(`${file}-wal`);
      const isNew = this.#isNew(file);
      if (purpose === 'write') {
        // A transaction is durable with one sync of the write-ahead log; a rollback journal needs three.
        this.#database.exec(
          `PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA wal_autocheckpoint = ${WAL_CHECKPOINT_PAGES}`,
        );
      }
      // Temporary tables let an empty database be read like any other.
      if (isNew) this.#database.exec(purpose === 'write' ? SCHEMA : TEMPORARY_SCHEMA);
      const damage = this.#queryValue('PRAGMA quick_check(1)');
      invariant(damage === 'ok', String(damage));
      this.#statements = prepareStatements(this.#database);
    } catch (error) {
      this.#database.close();
      throw error;
    }
  }

  /** Runs `work` in one atomic, durable transaction. */
  transaction(work: () => void): void {
    this.#database.exec('BEGIN IMMEDIATE');
    try {
      work();
      this.#database.exec('COMMIT');
    } catch (error) {
      this.#rollBack();
      throw error;
    }
  }

  /** Returns all metadata values by name. */
  readMetadata(): ReadonlyMap<string, MetadataValue> {
    const facts = new Map<string, MetadataValue>();
    for (const { name, value, sum } of this.#statements.facts.iterate()) {
      const fact = value as MetadataValue;
      invariant(metadataChecksum(String(name), fact) === sum, `checksum mismatch in ${name}`);
      facts.set(String(name), fact);
    }
    return facts;
  }

  writeMetadata(name: string, value: MetadataValue): void {
    this.#statements.keepFact.run(name, value, metadataChecksum(name, value));
  }

  /** Returns the total number of entries in all logs. */
  countEntries(): number {
    return Number(this.#queryValue('SELECT count(*) FROM entries'));
  }

  /** Yields entries `first` to `last`, inclusive. */
  *read(log: number, first: number, last: number): Iterable<Entry> {
    for (const { place, frame, sum } of this.#statements.read.iterate(log, first, last)) {
      const bytes = frame as Uint8Array;
      const [entry] = crc32(bytes, log) === sum ? readFrames(bytes) : [];
      invariant(entry?.index === place, `checksum mismatch in entry ${place}`);
      yield entry as Entry;
    }
  }

  append(log: number, entries: readonly Entry[]): void {
    for (const { index, frame } of entries) this.#statements.append.run(log, index, frame, crc32(frame, log));
  }

  /** Removes entries `first` to `last`, inclusive. */
  remove(log: number, first: number, last: number): void {
    this.#statements.remove.run(log, first, last);
  }

  /** Merges the write-ahead log into the database. The log is then reused from its start. */
  checkpoint(): void {
    this.#database.exec('PRAGMA wal_checkpoint(RESTART)');
  }

  /** Inserts and deletes a blob of `bytes` bytes, which leaves free pages in the file for later writes. */
  preallocate(bytes: number): void {
    const { insertFiller, deleteFiller } = this.#statements;
    this.transaction(() => insertFiller.run(Math.min(bytes, MAX_BLOB_BYTES)));
    this.transaction(() => deleteFiller.run());
  }

  close(): void {
    this.#database.close();
  }

  /** Rolls back, ignoring failure: after some errors SQLite has already rolled back. */
  #rollBack(): void {
    try {
      this.#database.exec('ROLLBACK');
    } catch {}
  }

  /**
   * Returns true if the database is empty.
   * @throws SmaltiError if it belongs to another program or has another format version.
   */
  #isNew(file: string): boolean {
    const [application, version, tables] = [
      this.#queryValue('PRAGMA application_id'),
      this.#queryValue('PRAGMA user_version'),
      this.#queryValue('SELECT count(*) FROM sqlite_schema'),
    ];
    if (application === 0 && tables === 0) return true;
    if (application !== APPLICATION_ID) {
      const text = `${file} is the database of another program: give the node a file of its own`;
      throw new SmaltiError('STORAGE_FOREIGN', text, { details: { file } });
    }
    if (version === SCHEMA_VERSION) return false;
    const text = `${file} has format ${version}, but this version of @smalti/storage-sqlite supports ${SCHEMA_VERSION}: upgrade the package`;
    throw new SmaltiError('STORAGE_VERSION', text, { details: { file, version } });
  }

  /** Runs a query that returns a single value. */
  #queryValue(query: string): unknown {
    return Object.values(this.#database.prepare(query).get() ?? {})[0];
  }
}

function metadataChecksum(name: string, value: MetadataValue): number {
  return crc32(value, crc32(name));
}

function prepareStatements(database: DatabaseSync) {
  return {
    facts: database.prepare('SELECT name, value, sum FROM facts'),
    keepFact: database.prepare('REPLACE INTO facts (name, value, sum) VALUES (?, ?, ?)'),
    read: database.prepare(
      'SELECT place, frame, sum FROM entries WHERE log = ? AND place BETWEEN ? AND ? ORDER BY place',
    ),
    append: database.prepare('INSERT INTO entries (log, place, frame, sum) VALUES (?, ?, ?, ?)'),
    remove: database.prepare('DELETE FROM entries WHERE log = ? AND place BETWEEN ? AND ?'),
    insertFiller: database.prepare('INSERT INTO room (bytes) VALUES (zeroblob(?))'),
    deleteFiller: database.prepare('DELETE FROM room'),
  };
}
