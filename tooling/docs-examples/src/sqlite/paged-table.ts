import { rmSync } from 'node:fs';
import { DatabaseSync, type StatementSync } from 'node:sqlite';
import { isDeepStrictEqual } from 'node:util';
import {
  type CheckpointView,
  jsonCodec,
  PagedStore,
  type Snapshot,
  type SnapshotItem,
  textCodec,
} from 'smalti';

/**
 * An install blocks the event loop while it writes its changes. With more than this many, the table is
 * rebuilt in time slices.
 */
const MAX_CHANGES = 100_000;
/** Above this many changes, the table is also rebuilt if more than half of its rows differ. */
const FEW_CHANGES = 5_000;
const MAX_RESULT_ROWS = 10_000;
/** No checkpoint has this root, so `changesSince` returns null for it. */
const UNKNOWN_ROOT = 'unknown';

/** The values of a row, in the order of its columns, without the id. */
export type Values = readonly (string | number | null)[];
export type Row = Record<string, unknown>;
type Incoming = Snapshot & { install(): void };

// Keys have a fixed width, so that their bytes sort as the ids do.
const keyOf = (id: number) => textCodec.encode(String(id).padStart(16, '0'));
const idOf = (key: Uint8Array) => Number(textCodec.decode(key));
const values = jsonCodec<Values>();

/**
 * An SQLite table that follows a state machine's checkpoints. Every transaction keeps one invariant: the
 * table equals the checkpoint whose root is in `base`, except for the ids in `written`. So the database may
 * be ahead of the log, or behind it.
 */
export class PagedTable {
  /** Has the same items as the table, and tells a checkpoint which of them have changed. */
  readonly #store = new PagedStore();
  readonly #file: string;
  readonly #name: string;
  readonly #columns: string;
  readonly #db: DatabaseSync;
  readonly #readOnly: DatabaseSync;
  readonly #statements = new Map<string, StatementSync>();
  #serial = 0;

  /** @param columns the SQL that defines the columns after `id`, which is a safe integer of at least 0. */
  constructor(file: string, name: string, columns: string) {
    this.#file = file;
    this.#name = name;
    this.#columns = `(id INTEGER PRIMARY KEY, ${columns}) STRICT`;
    const definition = `${name} ${this.#columns}`;
    const isNew = definitionIn(file) !== definition;
    if (isNew) for (const suffix of ['', '-wal', '-shm']) rmSync(file + suffix, { force: true });
    this.#db = new DatabaseSync(file);
    // A power failure may now lose the last transactions, but cannot corrupt the file.
    this.#db.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL');
    if (isNew) {
      this.#transaction(() => {
        this.#db.exec(`CREATE TABLE ${definition};
          CREATE TABLE base (definition TEXT, root TEXT);
          CREATE TABLE written (id INTEGER PRIMARY KEY, serial INTEGER)`);
        this.#sql('INSERT INTO base VALUES (?, ?)').run(definition, UNKNOWN_ROOT);
      });
    }
    this.#readOnly = new DatabaseSync(file, { readOnly: true });
  }

  get overlayBytes(): number {
    return this.#store.overlayBytes;
  }

  begin(): void {
    this.#db.exec('BEGIN');
  }

  commit(): void {
    this.#db.exec('COMMIT');
  }

  /**
   * Reads a row for a command. SQLite has no checksums, so the row comes from the store, whose reads are
   * verified.
   */
  get(id: number): Values | undefined {
    const value = this.#store.get(keyOf(id));
    return value && values.decode(value);
  }

  /** Replaces a row, or deletes it if `row` is undefined. Commands must write through this method alone. */
  write(id: number, row: Values | undefined): void {
    const value = row && values.encode(row);
    if (value === undefined) this.#store.delete(keyOf(id));
    else this.#store.set(keyOf(id), value);
    // This comes before the row, because a batch is also committed after an error.
    this.#sql('REPLACE INTO written VALUES (?, ?)').run(id, ++this.#serial);
    this.#put(this.#name, id, value);
  }

  /**
   * Runs one SELECT statement. As a subquery, `sql` cannot be an ATTACH, BEGIN or VACUUM INTO, which a
   * read-only connection allows.
   */
  select(sql: string, parameters: Values): Row[] {
    const query = this.#readOnly.prepare(`SELECT * FROM (${sql}\n) LIMIT ${MAX_RESULT_ROWS + 1}`);
    const rows = query.all(...parameters);
    if (rows.length <= MAX_RESULT_ROWS) return rows;
    throw new RangeError(`the query returns more than ${MAX_RESULT_ROWS} rows: add a LIMIT`);
  }

  createSnapshot(): Snapshot {
    // From its first read on, a transaction sees the database as it is now.
    const reader = new DatabaseSync(this.#file, { readOnly: true });
    reader.exec('BEGIN; SELECT root FROM base');
    const rowsAfter = reader.prepare(`SELECT * FROM ${this.#name} WHERE id > ? ORDER BY id LIMIT ?`);
    const [captured, serial] = [this.#store.capture(), this.#serial];
    return {
      length: captured.length,
      spans: () => captured.spans(),
      // Queries read the table, so compare the items with it. After an error here, the node has the table
      // rebuilt.
      items: (from, to) => {
        const items = captured.items(Math.max(from - 1, 0), to).slice();
        const after = from === 0 ? -1 : idOf((items.shift() as SnapshotItem).key);
        // At the end, ask for one row more, which must not exist.
        const rows = rowsAfter.all(after, to - from + (to === captured.length ? 1 : 0));
        const expected = items.map(({ key, value }) => [idOf(key), ...values.decode(value)]);
        if (isDeepStrictEqual(rows.map(Object.values), expected)) return items;
        throw new Error(`${this.#file} has a wrong row after the id ${after}`);
      },
      stored: (view, isPrivate) => {
        captured.stored(view);
        if (!isPrivate) this.#transaction(() => this.#rebase(view.root, serial));
      },
      append() {},
      release() {
        captured.release();
        reader.close();
      },
    };
  }

  /** Collects what differs between the table and the view. Returns null if that is unknown, or too much. */
  openSnapshot(view: CheckpointView): Incoming | null {
    const root = this.#sql('SELECT root FROM base').get()?.root as CheckpointView['root'];
    const limit = Math.min(Math.max(view.length >>> 1, FEW_CHANGES), MAX_CHANGES);
    // Every row differs from the empty state, so a new node need not count them.
    if (root === null && view.length > limit) return null;
    const written = this.#sql('SELECT id FROM written LIMIT ?').all(limit + 1);
    const differences = written.length > limit ? null : view.changesSince(root);
    if (differences === null) return null;
    const ids = new Set(written.map(({ id }) => Number(id)));
    for (const { key } of differences) if (ids.add(idOf(key)).size > limit) return null;
    const snapshot = PagedStore.snapshotOf(view);
    const install = () => {
      this.#transaction(() => {
        for (const id of ids) this.#put(this.#name, id, view.seek(keyOf(id)).value);
        this.#rebase(view.root);
      });
      this.#store.install(snapshot);
    };
    return Object.assign(snapshot, { install });
  }

  /**
   * Builds a new table beside the one that queries read. The node calls `append`, `installSnapshot`, `stored`
   * and `release`, in that order.
   */
  emptySnapshot(): Incoming {
    this.#db.exec(`DROP TABLE IF EXISTS incoming; CREATE TABLE incoming ${this.#columns}`);
    return {
      length: 0,
      items: () => [],
      append: (items) =>
        this.#transaction(() => {
          for (const { key, value } of items) this.#put('incoming', idOf(key), value);
        }),
      install: () =>
        this.#transaction(() => {
          this.#db.exec(`DROP TABLE ${this.#name}; ALTER TABLE incoming RENAME TO ${this.#name}`);
          this.#rebase(UNKNOWN_ROOT);
        }),
      stored: (view) => {
        const snapshot = PagedStore.snapshotOf(view);
        this.#store.install(snapshot);
        snapshot.release();
        this.#transaction(() => this.#rebase(view.root));
      },
      release: () => this.#db.exec('DROP TABLE IF EXISTS incoming'),
    };
  }

  installSnapshot(snapshot: Snapshot): void {
    (snapshot as Incoming).install();
  }

  close(): void {
    this.#readOnly.close();
    this.#db.close();
  }

  /**
   * Records that the checkpoint `root` has the writes up to `serial`. By default it has all, also those of
   * earlier processes.
   */
  #rebase(root: string | null, serial = Number.MAX_SAFE_INTEGER): void {
    this.#sql('UPDATE base SET root = ?').run(root);
    this.#sql('DELETE FROM written WHERE serial <= ?').run(serial);
  }

  #put(table: string, id: number, value: Uint8Array | undefined): void {
    const row = value && values.decode(value);
    if (row === undefined) this.#sql(`DELETE FROM ${table} WHERE id = ?`).run(id);
    else this.#sql(`REPLACE INTO ${table} VALUES (?${', ?'.repeat(row.length)})`).run(id, ...row);
  }

  #transaction(work: () => void): void {
    this.begin();
    try {
      work();
      this.commit();
    } catch (error) {
      try {
        this.#db.exec('ROLLBACK');
      } catch {
        // After some errors, such as a full disk, SQLite has already rolled back.
      }
      throw error;
    }
  }

  #sql(text: string): StatementSync {
    const statement = this.#statements.get(text) ?? this.#db.prepare(text);
    this.#statements.set(text, statement);
    return statement;
  }
}

/**
 * Returns the definition of the table in a file, or undefined if the file is missing, unreadable or from
 * another program.
 */
function definitionIn(file: string): unknown {
  let db: DatabaseSync | undefined;
  try {
    db = new DatabaseSync(file);
    return db.prepare('SELECT definition FROM base').get()?.definition;
  } catch {
    return undefined;
  } finally {
    db?.close();
  }
}
