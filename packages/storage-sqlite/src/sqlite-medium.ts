import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import {
  type Entry,
  fromHex,
  type GroupId,
  type Index,
  invariant,
  NO_HARD_STATE,
  ORIGIN,
  type PeerId,
  readFrames,
  SmaltiError,
  type StoreIdentity,
  toHex,
} from '@smalti/core';
import {
  type KeptLogs,
  type LogChange,
  type LogHead,
  type LogMedium,
  type LogOutline,
  outlineOf,
} from '@smalti/core/storage';
import { LogTables } from './log-tables.ts';
import { removeFile } from './private-file.ts';
import { DiskReserve } from './reserve.ts';
import { isDiskFull, lacksWalIndex, translateError } from './sqlite-errors.ts';
import { checkWal } from './wal-check.ts';

/** A log's metadata, stored as JSON under its group id. */
interface SavedHead extends Omit<LogHead, 'group' | 'configuration'> {
  /** The number that identifies this log in the `entries` table. */
  readonly log: number;
  /** The frame of the configuration entry, in hex. */
  readonly configuration: string | null;
}

/** An index beyond any possible entry. */
const MAX_INDEX = Number.MAX_SAFE_INTEGER;

/** Stores a node's logs in an SQLite database. Its methods block, so it should run in a worker thread. */
export class SqliteMedium implements LogMedium {
  readonly location: string;
  readonly #node: PeerId;
  readonly #connect: (path: string) => DatabaseSync;
  readonly #diskReserve: DiskReserve;
  readonly #heads = new Map<GroupId, SavedHead>();
  #lastLogNumber = 0;
  #openTables: LogTables | null = null;

  /**
   * @param node the node that opens the file. Another node's database is read, but never written.
   * @param connect opens the file for writing; tests use it to get access to the connection.
   */
  constructor(file: string, node: PeerId, connect = (path: string) => new DatabaseSync(path)) {
    this.location = file;
    this.#node = node;
    this.#connect = connect;
    this.#diskReserve = new DiskReserve(`${file}-reserve`);
  }

  async load(): Promise<KeptLogs | null> {
    return this.#translateErrors(() => {
      const inspected = this.#verifyReadOnly();
      if (this.#isForeign(inspected)) return inspected;
      this.#openTables = new LogTables(this.#connect(this.location), this.location, 'write');
      const kept = this.#verify(this.#openTables);
      if (this.#isForeign(kept)) return kept;
      // After a failed sync, a process can read data that is not on the disk. The SQLite checkpoint writes
      // that data to the disk again.
      this.#ignoreDiskFull(() => this.#tables.checkpoint());
      this.#ignoreDiskFull(() => this.#diskReserve.acquire());
      return kept;
    });
  }

  async commit(changes: readonly LogChange[]): Promise<void> {
    try {
      this.#translateErrors(() => this.#writeChanges(changes));
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      if (changes.every(({ kind }) => kind !== 'append')) this.#diskReserve.release();
      // An SQLite checkpoint may fit into the database's free pages, which makes the write-ahead log's space
      // reusable.
      this.#ignoreDiskFull(() => this.#tables.checkpoint());
      this.#translateErrors(() => this.#writeChanges(changes));
    }
  }

  async read(group: GroupId, first: Index, last: Index): Promise<readonly Entry[]> {
    return this.#translateErrors(() => [...this.#tables.read(this.#headOf(group).log, first, last)]);
  }

  async makeRoom(bytes: number): Promise<void> {
    this.#ignoreDiskFull(() => this.#tables.checkpoint());
    this.#translateErrors(() => this.#tables.preallocate(bytes));
    this.#ignoreDiskFull(() => this.#diskReserve.acquire());
  }

  async close(): Promise<void> {
    this.#openTables?.close();
    this.#openTables = null;
  }

  get #tables(): LogTables {
    if (this.#openTables === null) throw new SmaltiError('STORAGE_CLOSED', `${this.location} is not open`);
    return this.#openTables;
  }

  /**
   * Verifies a database that has a write-ahead log, over a read-only connection. Closing a writable
   * connection would merge the log into the database and delete it, together with the evidence of any damage.
   * Without a write-ahead log, closing changes nothing.
   */
  #verifyReadOnly(): KeptLogs | null {
    const file = this.location;
    if (!existsSync(`${file}-wal`)) return null;
    const hadIndex = existsSync(`${file}-shm`);
    try {
      const tables = new LogTables(new DatabaseSync(file, { readOnly: true }), file, 'inspect');
      try {
        return this.#verify(tables);
      } finally {
        tables.close();
      }
    } catch (error) {
      if (!lacksWalIndex(error)) throw error;
      // The database must open even on a full disk. The writable connection needs no `-shm` index file, and
      // verifies the rest.
      checkWal(`${file}-wal`);
      return null;
    } finally {
      // A read-only connection leaves its `-shm` file (the index of the write-ahead log) behind, so remove
      // it.
      if (!hadIndex) removeFile(`${file}-shm`);
    }
  }

  /** Reads and verifies every row. Returns null if the database has no identity yet. */
  #verify(tables: LogTables): KeptLogs | null {
    let identity: StoreIdentity | null = null;
    let record: Uint8Array = new Uint8Array(0);
    this.#heads.clear();
    for (const [name, fact] of tables.readMetadata()) {
      if (name === 'identity') identity = JSON.parse(String(fact)) as StoreIdentity;
      else if (name === 'record') record = fact as Uint8Array;
      else this.#heads.set(name as GroupId, JSON.parse(String(fact)) as SavedHead);
    }
    for (const { log } of this.#heads.values()) this.#lastLogNumber = Math.max(this.#lastLogNumber, log);
    const logs = [...this.#heads].map((head) => readOutline(tables, ...head));
    const entries = logs.reduce((sum, { lengths }) => sum + lengths.length, 0);
    invariant(entries === tables.countEntries(), 'some entries belong to no log');
    return identity && { identity, record, logs };
  }

  /** True if `storeOver` will refuse these logs as another node's. */
  #isForeign(kept: KeptLogs | null): boolean {
    return kept !== null && kept.identity.node !== this.#node;
  }

  #writeChanges(changes: readonly LogChange[]): void {
    const heads = new Map<GroupId, SavedHead>();
    this.#tables.transaction(() => {
      for (const change of changes) this.#apply(change, heads);
      for (const [group, head] of heads) this.#tables.writeMetadata(group, JSON.stringify(head));
    });
    for (const [group, head] of heads) this.#heads.set(group, head);
  }

  #apply(change: LogChange, heads: Map<GroupId, SavedHead>): void {
    const tables = this.#tables;
    if (change.kind === 'identity') {
      tables.writeMetadata('identity', JSON.stringify(change.identity));
      return;
    }
    if (change.kind === 'record') {
      tables.writeMetadata('record', change.bytes);
      return;
    }
    const { group } = change;
    const head = heads.get(group) ?? this.#headOf(group);
    switch (change.kind) {
      case 'append':
        tables.append(head.log, change.entries);
        break;
      case 'truncate':
        tables.remove(head.log, change.from, MAX_INDEX);
        break;
      case 'base': {
        const { base, configuration } = change;
        tables.remove(head.log, 0, base.index);
        heads.set(group, { ...head, base, configuration: configuration && toHex(configuration.frame) });
        break;
      }
      case 'hard-state':
        heads.set(group, { ...head, hardState: change.hardState });
    }
  }

  #headOf(group: GroupId): SavedHead {
    const fresh = { base: ORIGIN, configuration: null, hardState: NO_HARD_STATE };
    return this.#heads.get(group) ?? { log: ++this.#lastLogNumber, ...fresh };
  }

  /** Runs work that can be postponed, and ignores a full disk. */
  #ignoreDiskFull(work: () => void): void {
    try {
      this.#translateErrors(work);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
    }
  }

  #translateErrors<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      throw translateError(error, this.location);
    }
  }
}

function readOutline(
  tables: LogTables,
  group: GroupId,
  { log, configuration, ...head }: SavedHead,
): LogOutline {
  const [inForce = null] = readFrames(fromHex(configuration ?? ''));
  return outlineOf({ ...head, group, configuration: inForce }, tables.read(log, 0, MAX_INDEX));
}
