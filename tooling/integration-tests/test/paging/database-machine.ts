import {
  type CheckpointView,
  type ChunkName,
  jsonCodec,
  RejectCommand,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  textCodec,
} from '@smalti/core';
import { PagedStore } from '@smalti/machine';

/** Adds to the counters `from`, inclusive, to `to`, exclusive, or deletes them if `amount` is 0. */
export type Addition = readonly [from: number, to: number, amount: number];

/**
 * The data that a {@link DatabaseMachine} keeps across restarts. The rows equal the checkpoint `root`, except
 * for the keys in `written`.
 */
export class Database {
  rows = new Map<string, string>();
  written = new Map<string, number>();
  root: ChunkName | null | undefined;
  /** The number of rows that installs have written. */
  installedRows = 0;
  rebuilds = 0;
}

/** The bugs that can be planted in a {@link DatabaseMachine}. */
export type Bug =
  | 'installs in openSnapshot'
  | 'keeps written rows'
  | 'forgets later writes'
  | 'takes null for no changes'
  | 'releases a declined view'
  | 'ignores the view of a rebuild'
  | 'reads live rows';

export const keyOf = (i: number) => `key ${String(i).padStart(5, '0')}`;
export const rowOf = (count: number) => String(count).padEnd(60);
const { encode, decode } = textCodec;

/**
 * A state machine with its own database, which follows the checkpoints through `changesSince`. A query
 * returns the sum of all counters.
 */
export class DatabaseMachine implements SnapshotStateMachine<Addition, null, number> {
  readonly descriptor = {
    name: 'database',
    version: '1.0.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature = 'example.com/database/1';
  readonly commands = jsonCodec<Addition>();
  readonly queries = jsonCodec<null>();
  readonly results = jsonCodec<number>();
  readonly needsPaging = true;
  readonly store = new PagedStore();
  readonly db: Database;
  readonly #bug: Bug | undefined;
  #writeSerial = 0;

  constructor(db = new Database(), bug?: Bug) {
    this.db = db;
    this.#bug = bug;
  }

  get overlayBytes(): number {
    return this.store.overlayBytes;
  }

  apply(command: Addition): number {
    if (!Array.isArray(command) || command.length !== 3 || !command.every((n) => n === (n & 0x3ff)))
      throw new RejectCommand('INVALID', 'not an addition');
    const [from, to, amount] = command;
    for (let i = from; i < to; i++) {
      const key = keyOf(i);
      const row = amount === 0 ? undefined : encode(rowOf(Number(this.db.rows.get(key) ?? 0) + amount));
      if (row === undefined) this.store.delete(encode(key));
      else this.store.set(encode(key), row);
      this.db.written.set(key, ++this.#writeSerial);
      put(this.db.rows, key, row);
    }
    return this.query();
  }

  query(): number {
    return [...this.db.rows.values()].reduce((sum, row) => sum + Number(row), 0);
  }

  createSnapshot(): Snapshot {
    const [captured, serial] = [this.store.capture(), this.#writeSerial];
    const rows = this.#bug === 'reads live rows' ? this.db.rows : new Map(this.db.rows);
    const keys = [...rows.keys()].sort();
    return {
      length: captured.length,
      items: (from, to) =>
        keys.slice(from, to).map((key) => ({ key: encode(key), value: encode(rows.get(key) ?? '') })),
      spans: () => captured.spans(),
      stored: (view) => {
        captured.stored(view);
        this.#rebase(view.root, this.#bug === 'forgets later writes' ? undefined : serial);
      },
      append() {},
      release: () => captured.release(),
    };
  }

  /** The changes are read in `installSnapshot`. */
  openSnapshot(view: CheckpointView): Snapshot | null {
    const { db } = this;
    let changes = db.root === undefined ? null : view.changesSince(db.root);
    if (this.#bug === 'takes null for no changes') changes ??= [];
    if (changes === null && this.#bug === 'releases a declined view') view.release();
    if (changes === null) return null;
    const snapshot = PagedStore.snapshotOf(view);
    const install = () => {
      const written = this.#bug === 'keeps written rows' ? [] : [...db.written.keys()];
      // All reads come before the first write, which makes this a transaction.
      const all = [...written.map(encode).map((key) => ({ key, ...view.seek(key) })), ...changes];
      for (const { key, value } of all) put(db.rows, decode(key), value);
      db.installedRows += all.length;
      this.#rebase(view.root);
      this.store.install(snapshot);
    };
    if (this.#bug === 'installs in openSnapshot') install();
    return Object.assign(snapshot, { install });
  }

  emptySnapshot(): Snapshot {
    const { db } = this;
    const rows = new Map<string, string>();
    const snapshot = {
      length: 0,
      items: () => [],
      append(items: readonly SnapshotItem[]) {
        for (const { key, value } of items) put(rows, decode(key), value);
      },
      install: () => {
        db.rows = rows;
        db.installedRows += rows.size;
        db.rebuilds += 1;
        this.#rebase(undefined);
      },
      stored: (view: CheckpointView) => {
        if (this.#bug === 'ignores the view of a rebuild') return;
        const opened = PagedStore.snapshotOf(view);
        this.store.install(opened);
        opened.release();
        this.#rebase(view.root);
      },
      release() {},
    };
    return snapshot;
  }

  installSnapshot(snapshot: Snapshot): void {
    (snapshot as Snapshot & { install(): void }).install();
  }

  #rebase(root: Database['root'], serial = Number.POSITIVE_INFINITY): void {
    this.db.root = root;
    for (const [key, at] of this.db.written) if (at <= serial) this.db.written.delete(key);
  }
}

function put(rows: Map<string, string>, key: string, value: Uint8Array | undefined): void {
  if (value === undefined) rows.delete(key);
  else rows.set(key, decode(value));
}
