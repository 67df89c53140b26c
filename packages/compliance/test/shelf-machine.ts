import {
  type ApplyContext,
  ByteReader,
  ByteWriter,
  type Codec,
  DecodeError,
  RejectCommand,
  type Snapshot,
  type SnapshotItem,
  type SnapshotStateMachine,
  textCodec,
} from '@smalti/core';

/**
 * Puts bytes on a shelf, or takes them off. Taking from an empty shelf is rejected. A take has empty `bytes`.
 */
export interface ShelfCommand {
  readonly op: 'put' | 'take';
  readonly shelf: string;
  readonly bytes: Uint8Array;
}

/** The bugs that can be planted in the shelf state machine. */
export interface Bugs {
  readonly ownRandomness?: boolean;
  readonly wallClock?: boolean;
  /** Counts in a variable that all state machine instances in the process share. */
  readonly shared?: boolean;
  /** Snapshot items come in the order in which shelves were filled. */
  readonly leaksOrder?: boolean;
  /** Changes its state before rejecting a command. */
  readonly changesOnReject?: boolean;
  /** Keeps its commands' bytes without copying them. */
  readonly keepsBytes?: boolean;
  /** Counts the queries in its state, so a query changes the state. */
  readonly countsQueries?: boolean;
  /** Stops a batch at the first rejected command. */
  readonly batchesStop?: boolean;
  readonly readsAnything?: boolean;
  /** Throws an error other than RejectCommand. */
  readonly throwsOtherError?: boolean;
  /** Returns the live state as its snapshot. */
  readonly snapshotsMove?: boolean;
  /** Installs a snapshot without clearing the old state. */
  readonly installsOver?: boolean;
  /** Keeps views of a cursor's bytes without copying them. */
  readonly keepsCursorBytes?: boolean;
  /** Reads a cursor's bytes from the start of their buffer. */
  readonly ignoresByteOffset?: boolean;
  /** The count of puts is not in the snapshot. */
  readonly forgetsCount?: boolean;
  /** The snapshot has only ten bits of the count of puts. */
  readonly narrowsCount?: boolean;
  /** The results are random after 1,000 puts. */
  readonly driftsLate?: boolean;
}

const OPS = ['put', 'take'] as const;

const strictCommandCodec: Codec<ShelfCommand> = {
  encode: ({ op, shelf, bytes }) =>
    new ByteWriter()
      .u8(OPS.indexOf(op) + 1)
      .text(shelf)
      .bytes(bytes)
      .finish(),
  decode(encoded) {
    const reader = new ByteReader(encoded);
    const op = OPS[reader.u8() - 1];
    const [shelf, bytes] = [reader.text(), reader.bytes()];
    reader.end();
    if (op === undefined || (op === 'take' && bytes.length > 0)) throw new DecodeError('no command', 0);
    return { op, shelf, bytes };
  },
};

const looseCommandCodec: Codec<ShelfCommand> = {
  encode: strictCommandCodec.encode,
  decode(encoded) {
    try {
      return strictCommandCodec.decode(encoded);
    } catch {
      return { op: 'take', shelf: '?', bytes: new Uint8Array(0) };
    }
  },
};

let globalApplyCount = 0;

class ShelfSnapshot implements Snapshot {
  readonly #items: SnapshotItem[];

  constructor(items: SnapshotItem[]) {
    this.#items = items;
  }

  get length(): number {
    return this.#items.length;
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    return this.#items.slice(from, to);
  }

  append(items: readonly SnapshotItem[]): void {
    this.#items.push(...items);
  }

  release(): void {}
}

/** A state machine that stores bytes on named shelves. */
export class ShelfMachine implements SnapshotStateMachine<ShelfCommand, string, string> {
  readonly descriptor = {
    name: 'shelves',
    version: '1.0.0',
    contract: 'state-machine',
    contractVersion: 1,
  } as const;
  readonly signature: string = 'test/shelves/1';
  readonly commands: Codec<ShelfCommand>;
  readonly queries = textCodec;
  readonly results = textCodec;
  readonly #bugs: Bugs;
  #shelves = new Map<string, Uint8Array>();
  #putCount = 0;
  readonly #sharedSnapshotItems: SnapshotItem[] = [];

  constructor(bugs: Bugs = {}) {
    this.#bugs = bugs;
    this.commands = bugs.readsAnything ? looseCommandCodec : strictCommandCodec;
  }

  apply({ op, shelf, bytes }: ShelfCommand, _context: ApplyContext): string {
    const bugs = this.#bugs;
    globalApplyCount += 1;
    if (op === 'take') return this.#take(shelf);
    this.#putCount += 1;
    this.#shelves.set(shelf, bugs.keepsBytes ? bytes : Uint8Array.from(bytes));
    if (bugs.ownRandomness || (bugs.driftsLate && this.#putCount > 1000)) return String(Math.random() < 0.5);
    if (bugs.wallClock) return String(Math.floor(Date.now() / 86_400_000));
    return bugs.shared ? String(globalApplyCount) : String(this.#putCount);
  }

  applyBatch(commands: readonly ShelfCommand[], contexts: readonly ApplyContext[]): (string | Error)[] {
    const results: (string | Error)[] = [];
    for (const [i, command] of commands.entries()) {
      try {
        const refusedBefore = this.#bugs.batchesStop && results.some((result) => result instanceof Error);
        results.push(refusedBefore ? 'skipped' : this.apply(command, contexts[i] as ApplyContext));
      } catch (error) {
        results.push(error as Error);
      }
    }
    return results;
  }

  query(shelf: string): string {
    if (this.#bugs.countsQueries) this.#putCount += 1;
    return `${this.#shelves.get(shelf) ?? 'nothing'} ${this.#putCount}`;
  }

  createSnapshot(_version?: number): Snapshot {
    const items = [...this.#shelves].map(([shelf, value]) => ({ key: textCodec.encode(`s${shelf}`), value }));
    const puts = this.#bugs.narrowsCount ? this.#putCount % 1024 : this.#putCount;
    const count = { key: textCodec.encode('n'), value: new ByteWriter().varint(puts).finish() };
    const all = this.#bugs.forgetsCount ? items : [count, ...items];
    if (!this.#bugs.leaksOrder) all.sort((a, b) => Buffer.compare(a.key, b.key));
    if (!this.#bugs.snapshotsMove) return new ShelfSnapshot(all);
    this.#sharedSnapshotItems.splice(0, this.#sharedSnapshotItems.length, ...all);
    return new ShelfSnapshot(this.#sharedSnapshotItems);
  }

  emptySnapshot(_version?: number): Snapshot {
    const snapshot: Snapshot = new ShelfSnapshot([]);
    const { keepsCursorBytes, ignoresByteOffset } = this.#bugs;
    if (!keepsCursorBytes && !ignoresByteOffset) return snapshot;
    snapshot.appendFrom = (item) => {
      while (item.next()) {
        const key = item.keyBytes.slice(item.keyFrom, item.keyTo);
        const value = ignoresByteOffset
          ? new Uint8Array(item.valueBytes.buffer).slice(item.valueFrom, item.valueTo)
          : item.valueBytes.subarray(item.valueFrom, item.valueTo);
        snapshot.append([{ key, value }]);
      }
    };
    return snapshot;
  }

  installSnapshot(snapshot: Snapshot): void {
    if (!this.#bugs.installsOver) this.#shelves = new Map();
    if (!this.#bugs.forgetsCount) this.#putCount = 0;
    for (const { key, value } of snapshot.items(0, snapshot.length)) {
      const name = textCodec.decode(key);
      if (name === 'n') this.#putCount = new ByteReader(value).varint();
      else this.#shelves.set(name.slice(1), Uint8Array.from(value));
    }
  }

  #take(shelf: string): string {
    if (this.#bugs.changesOnReject) this.#putCount += 1;
    if (!this.#shelves.delete(shelf)) {
      if (this.#bugs.throwsOtherError) throw new Error('nothing is there');
      throw new RejectCommand('EMPTY', `nothing is on ${shelf.length > 9 ? 'it' : shelf}`);
    }
    return 'taken';
  }
}
