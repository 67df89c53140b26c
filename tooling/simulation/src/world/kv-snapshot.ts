import { createRequire } from 'node:module';
import { KvMachine as Keyspace } from '@smalti/collections';
import {
  ByteReader,
  ByteWriter,
  DecodeError,
  type Snapshot,
  type SnapshotItem,
  type SnapshotSpan,
} from '@smalti/core';
import { LOSSLESS } from '@smalti/core-internal';

// The library is CommonJS with an export named `default`. Module loaders differ in how they import such an
// export, but `require` is consistent.
const { default: BTree } = createRequire(import.meta.url)('sorted-btree') as typeof import('sorted-btree');

/** String values in key order. `clone()` is O(1), because copies share unchanged nodes. */
export type Values = InstanceType<typeof BTree<string, string>>;

/** Creates an empty tree. Keys are ASCII, so string order equals byte order. */
export function emptyValues(): Values {
  return new BTree<string, string>(undefined, (a, b) => (a < b ? -1 : a === b ? 0 : 1));
}

/**
 * A digest of a state's history. It is equal on replicas that applied the same commands in the same order.
 */
export interface HistoryDigest {
  /** Index of the last command. */
  readonly last: number;
  /** A sum over the indices and ids of all commands. */
  readonly sum: number;
}

export const EMPTY_HISTORY: HistoryDigest = { last: 0, sum: 0 };

export function extendHistory({ sum }: HistoryDigest, index: number, id: number): HistoryDigest {
  return { last: index, sum: (Math.imul(sum, 0x01000193) ^ (id * 31 + index)) >>> 0 };
}

/** The first byte of an item's key, which identifies the kind of item. */
const HISTORY_TAG = 0;
const VALUE_TAG = 1;
const KEYSPACE_TAG = 2;

const emptyKeyspace = new Keyspace();

/** Padding bytes per item, so that a state of a few hundred keys has many chunks. */
const PADDING_BYTES = 96;

const textEncoder = new TextEncoder();
const textDecoder = new TextDecoder();

/** A point-in-time snapshot of the simulation's state machine. */
export class KvSnapshot implements Snapshot {
  values: Values;
  /**
   * The digest of the command history. While a checkpoint is being loaded, it is null until its item has been
   * appended.
   */
  history: HistoryDigest | null;
  /** The snapshot of the product's own state machine (the keyspace). */
  readonly keyspace: Snapshot;
  /**
   * The state machine's `SnapshotSpan` for each key-value pair, for incremental checkpoints. If null, every
   * checkpoint reads all items.
   */
  valueSpans: Map<string, SnapshotSpan> | null = null;
  /** The position at which the last range read ended, and the iterator that continues from there. */
  #cursor: { at: number; readonly rest: Iterator<[string, string]> } | null = null;
  #lastKey: string | null = null;

  /** @param values the snapshot takes ownership of them. */
  constructor(
    values: Values = emptyValues(),
    history: HistoryDigest | null = null,
    keyspace: Snapshot = emptyKeyspace.emptySnapshot(emptyKeyspace.version),
  ) {
    this.values = values;
    this.history = history;
    this.keyspace = keyspace;
  }

  /** A snapshot with spans stands in for Smalti's own, whose load records the base of the next checkpoint. */
  get [LOSSLESS](): Snapshot | null {
    return this.valueSpans === null ? null : this;
  }

  get length(): number {
    return this.values.size + (this.history === null ? 0 : 1) + this.keyspace.length;
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const { history } = this;
    const found: SnapshotItem[] = [];
    const before = history === null ? 0 : 1;
    if (history !== null && from === 0 && to > 0) {
      const value = new ByteWriter(16).varint(history.last).varint(history.sum).finish();
      found.push({ key: Uint8Array.of(HISTORY_TAG), value });
    }
    const first = before + this.values.size;
    const end = Math.min(to, first) - before;
    const walk = this.#seek(Math.max(0, from - before));
    while (walk.at < end) {
      const next = walk.rest.next();
      if (next.done === true) break;
      walk.at += 1;
      found.push(encodeItem(next.value[0], next.value[1]));
    }
    if (to <= first) return found;
    const others = this.keyspace.items(Math.max(0, from - first), to - first);
    for (const { key, value } of others) found.push({ key: taggedKey(KEYSPACE_TAG, key), value });
    return found;
  }

  *spans(): Generator<SnapshotSpan, void> {
    const known = this.valueSpans;
    if (known === null) {
      yield { length: this.length };
      return;
    }
    if (this.history !== null) yield { length: 1 };
    for (const [key, value] of this.values.entries()) {
      const id = `${key} ${value}`;
      const span = known.get(id) ?? { length: 1 };
      known.set(id, span);
      yield span;
    }
    yield* this.keyspace.spans?.() ?? [];
    // A subclass may add items.
    yield { length: this.length - this.keyspace.length - this.values.size - (this.history === null ? 0 : 1) };
  }

  append(items: readonly SnapshotItem[]): void {
    this.#cursor = null;
    for (const { key, value } of items) {
      if (key[0] === KEYSPACE_TAG) {
        this.keyspace.append([{ key: key.subarray(1), value }]);
        continue;
      }
      const reader = new ByteReader(value);
      const name = textDecoder.decode(key.subarray(1));
      if (key[0] === HISTORY_TAG) this.history = { last: reader.varint(), sum: reader.varint() };
      else if (this.#lastKey !== null && name <= this.#lastKey)
        throw new DecodeError('items are not sorted by key', 0);
      else {
        this.#lastKey = name;
        this.values.set(name, reader.text(1 << 20));
        reader.raw(PADDING_BYTES);
      }
      reader.end();
    }
  }

  release(): void {
    this.keyspace.release();
    this.#cursor = null;
    this.values = emptyValues();
    this.history = null;
  }

  #seek(at: number): { at: number; readonly rest: Iterator<[string, string]> } {
    if (this.#cursor === null || this.#cursor.at > at)
      this.#cursor = { at: 0, rest: this.values.entries(undefined, []) };
    for (; this.#cursor.at < at; this.#cursor.at++) this.#cursor.rest.next();
    return this.#cursor;
  }
}

function taggedKey(kind: number, name: Uint8Array): Uint8Array {
  const key = new Uint8Array(name.length + 1);
  key[0] = kind;
  key.set(name, 1);
  return key;
}

function encodeItem(key: string, text: string): SnapshotItem {
  const name = textEncoder.encode(key);
  // The padding is derived from the key, so that no two items have the same bytes.
  const padding = new Uint8Array(PADDING_BYTES);
  for (let i = 0; i < PADDING_BYTES; i++) padding[i] = (name[i % name.length] ?? 0) ^ i;
  return {
    key: taggedKey(VALUE_TAG, name),
    value: new ByteWriter(128 + text.length).text(text).raw(padding).finish(),
  };
}
