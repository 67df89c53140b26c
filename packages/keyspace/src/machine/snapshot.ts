import { DecodeError, type Snapshot, type SnapshotItem } from '@smalti/core';
import { CollectionStore } from '../entries/collection-store.ts';
import { CollectionLoader } from '../items/collection-loader.ts';
import { CollectionWalk, MAIN, SYSTEM } from '../items/collection-walk.ts';
import { LASTS } from '../items/value.ts';
import { type ItemReader, PackedMap } from '../packed/index.ts';
import { Latin1Reader, Latin1Writer, latin1Of } from './latin1-bytes.ts';
import { deadlineSet } from './ordered-map.ts';
import type { StateContent } from './state.ts';

/** The first byte of an item's key. Group time comes first, then the strings in key order, then the collections. */
const TIME = 0;
const KEY = 1;

/** The machine version that introduced collections. */
const WITH_COLLECTIONS = 3;

/** The state in a snapshot. The snapshot takes ownership of it. */
export interface KvContent {
  readonly main: StateContent;
  readonly system: StateContent;
  /** Group time of the last entry that was applied. */
  readonly time: number;
}

/**
 * The state as snapshot items: the group time unless it is 0, one item per string, and for each collection a head item and one item per
 * entry. Expired data that is not removed yet is part of the state.
 */
export class KvSnapshot implements Snapshot {
  readonly #version: number;
  #content: KvContent;
  /** These iterators resume where the last range ended, because ranges are usually read in sequence. */
  #strings: ItemReader | null = null;
  #collections: CollectionWalk | null = null;
  #last: string | null = null;
  /** The loader for the database whose collections are being appended. */
  #collectionLoader: CollectionLoader | null = null;

  /** @param content the state to expose, or, for an empty snapshot, the version of the items that will be appended. */
  constructor(content: KvContent | number) {
    this.#version = typeof content === 'number' ? content : WITH_COLLECTIONS;
    this.#content = typeof content === 'number' ? emptyContent() : content;
  }

  /** @throws DecodeError if the items are incomplete. */
  get content(): KvContent {
    const content = this.#settled();
    if (this.#collectionLoader?.lacksEntries) throw new DecodeError('a collection without entries', 0);
    return content;
  }

  get length(): number {
    const { main, system } = this.#settled();
    const begun = this.#collectionLoader?.lacksEntries ? 1 : 0;
    return this.#before + main.items.size + main.collections.length + system.collections.length + begun;
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const found: SnapshotItem[] = [];
    const { time, main } = this.#settled();
    if (from === 0 && to > 0 && this.#before === 1) found.push(timeItem(time));
    const firstCollection = this.#before + main.items.size;
    this.#addStrings(found, Math.max(0, from - this.#before), Math.min(to, firstCollection) - this.#before);
    this.#addCollections(found, Math.max(0, from - firstCollection), to - firstCollection);
    return found;
  }

  /** @throws DecodeError if the items are invalid for this machine, or out of order. */
  append(items: readonly SnapshotItem[]): void {
    this.#strings = null;
    this.#collections = null;
    for (const item of items) {
      const { key, value } = item;
      const kind = key[0] ?? -1;
      if (kind === KEY) {
        this.#appendString(item);
      } else if (kind > KEY && this.#version >= WITH_COLLECTIONS) {
        this.#appendCollection(key, value);
      } else {
        // Group time appears once, before all keys.
        if (this.#last !== null || this.#content.time !== 0) throw disorder();
        this.#content = { ...this.#content, time: decodeTime(key, value) };
      }
    }
  }

  release(): void {
    this.#strings = null;
    this.#collections = null;
    this.#collectionLoader = null;
    this.#content.main.items.release();
    this.#content.system.items.release();
    this.#content = emptyContent();
  }

  /** The number of items that precede those of the keys. */
  get #before(): number {
    return this.#content.time === 0 ? 0 : 1;
  }

  /** Returns the content, including everything appended so far. */
  #settled(): KvContent {
    this.#collectionLoader?.settle();
    return this.#content;
  }

  #appendString(item: SnapshotItem): void {
    const { items, deadlines } = this.#content.main;
    if (this.#collectionLoader !== null || !items.append(item)) throw disorder();
    this.#last = '';
    if (item.value[0] === LASTS) return;
    const key = latin1Of(item.key, 1);
    const at = items.expiry(key) ?? null;
    if (at !== null) deadlines.set({ at, key }, undefined);
  }

  #appendCollection(key: Uint8Array, value: Uint8Array): void {
    const text = latin1Of(key, 0);
    const database = text.slice(0, 1);
    if (database !== MAIN && database !== SYSTEM) throw new DecodeError('an item of no database', 0);
    const before = this.#collectionLoader === null ? '' : (this.#last ?? '');
    if (text <= before) throw disorder();
    if (before.slice(0, 1) !== database) {
      const { main, system } = this.#settled();
      if (this.#collectionLoader?.lacksEntries) throw new DecodeError('a collection without entries', 0);
      this.#collectionLoader = new CollectionLoader(database === MAIN ? main : system);
    }
    this.#last = text;
    this.#collectionLoader?.add(text, key, value);
  }

  #addStrings(found: SnapshotItem[], from: number, to: number): void {
    if (from >= to) return;
    if (this.#strings?.at !== from) this.#strings = this.#content.main.items.reader(from);
    this.#strings.read(to - from, found);
  }

  #addCollections(found: SnapshotItem[], from: number, to: number): void {
    if (from >= to) return;
    if (this.#collections === null || this.#collections.at > from) {
      this.#collections = new CollectionWalk(
        this.#content.main.collections,
        this.#content.system.collections,
      );
    }
    const walk = this.#collections;
    walk.skip(from - walk.at);
    while (walk.at < to) {
      const item = walk.next();
      if (item === null) break;
      found.push(item);
    }
  }
}

function emptyContent(): KvContent {
  return { main: emptyState(), system: emptyState(), time: 0 };
}

function emptyState(): StateContent {
  return { items: new PackedMap(), deadlines: deadlineSet(), collections: new CollectionStore() };
}

function disorder(): DecodeError {
  return new DecodeError('items that are not in order', 0);
}

function timeItem(time: number): SnapshotItem {
  return { key: Uint8Array.of(TIME), value: new Latin1Writer(8).i64(BigInt(time)).finish() };
}

function decodeTime(key: Uint8Array, value: Uint8Array): number {
  if (key.length !== 1 || key[0] !== TIME)
    throw new DecodeError('an item that is none of the key-value machine', 0);
  const reader = new Latin1Reader(value);
  const time = Number(reader.i64());
  reader.end();
  if (!Number.isSafeInteger(time) || time <= 0) throw new DecodeError('a group time that is none', 0);
  return time;
}
