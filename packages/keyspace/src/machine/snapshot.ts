import {
  DecodeError,
  type ItemCursor,
  type Snapshot,
  type SnapshotItem,
  type SnapshotSpan,
} from '@smalti/core';
import { LOSSLESS } from '@smalti/core-internal';
import { SINCE } from '../operation/versions.ts';
import { CollectionLoader } from '../storage/items/collection-loader.ts';
import { DeadlineLoader } from '../storage/items/deadline-loader.ts';
import {
  databaseOf,
  holdsStrings,
  laterSections,
  MAIN_COLLECTIONS,
  MAIN_STRINGS,
  type Section,
  SYSTEM_SECTION,
  stringSection,
  TIME_SECTION,
} from '../storage/items/sections.ts';
import { currentSection, currentValue, unsortedError } from '../storage/items/value.ts';
import { emptyState, type StateContent } from '../storage/state.ts';
import { Latin1Reader, Latin1Writer } from '../storage/values/latin1-bytes.ts';
import { TextRunWriter } from '../storage/values/text-run.ts';
import { isDatabase, type KvContent } from './databases.ts';
import { itemCursor } from './list-cursor.ts';

/** The database whose items are being appended, and the loader for the expiries of its keys. */
interface LoadTarget {
  readonly database: StateContent;
  readonly keyExpiries: DeadlineLoader;
}

/**
 * The state as snapshot items: one for the group time (omitted if it is 0) and one per string. Each
 * collection has a header item and one item per entry. Expired data that is not removed yet is part of the
 * state.
 */
export class KvSnapshot implements Snapshot {
  readonly [LOSSLESS]: Snapshot = this;
  readonly #version: number;
  readonly #runs: TextRunWriter;
  #content: KvContent;
  /** Null until items are read, and again after items were appended. */
  #sections: readonly Section[] | null = null;
  /** The section of the last item that was appended. */
  #section = TIME_SECTION;
  /** The loader for the database whose collections are being appended. */
  #collectionLoader: CollectionLoader | null = null;
  #loadTarget: LoadTarget | null = null;
  /** The loaders of all expiry indexes so far. */
  #expiryLoaders: DeadlineLoader[] = [];

  /**
   * @param content the state to expose, or, for an empty snapshot, the version of the items that will be
   * appended.
   * @param spareHeap lets appended values stay undecoded: see `TextRunWriter`.
   */
  constructor(content: KvContent | number, spareHeap = 0) {
    this.#runs = new TextRunWriter(spareHeap);
    this.#version = typeof content === 'number' ? content : SINCE.databases;
    this.#content = typeof content === 'number' ? emptyContent() : content;
  }

  /** @throws DecodeError if the items are incomplete. */
  get content(): KvContent {
    this.#endSection();
    while (!this.finishAppending());
    return this.#content;
  }

  get length(): number {
    const { main, system, others, time } = this.#flushedContent();
    let length = (time === 0 ? 0 : 1) + (this.#collectionLoader?.lacksEntries ? 1 : 0);
    for (const { items, collections } of [main, system, ...others.values()])
      length += items.size + collections.length;
    return length;
  }

  items(from: number, to: number): readonly SnapshotItem[] {
    const found: SnapshotItem[] = [];
    const { time } = this.#content;
    let start = time === 0 ? 0 : 1;
    if (from === 0 && to > 0 && start === 1) found.push(timeItem(time));
    for (const section of this.#allSections()) {
      const [first, end] = [Math.max(0, from - start), Math.min(to - start, section.length)];
      if (first < end) section.read(first, end, found);
      start += section.length;
    }
    return found;
  }

  *spans(): Generator<SnapshotSpan, void> {
    if (this.#content.time !== 0) yield { length: 1 };
    for (const section of this.#allSections()) yield* section.spans();
  }

  /** @throws DecodeError if the items are invalid for this machine, or out of order. */
  append(items: readonly SnapshotItem[]): void {
    this.appendFrom(itemCursor(items));
  }

  /** @throws DecodeError like {@link append}. */
  appendFrom(item: ItemCursor): void {
    this.#sections = null;
    for (let hasMore = item.next(); hasMore;) {
      const section = currentSection(item);
      if (section === TIME_SECTION || (section > MAIN_STRINGS && this.#version < SINCE.collections)) {
        // Group time appears once, before all keys.
        if (this.#section !== TIME_SECTION || this.#content.time !== 0) throw unsortedError();
        this.#content = { ...this.#content, time: decodeTime(item) };
        hasMore = item.next();
        continue;
      }
      const { database, keyExpiries } =
        (section === this.#section && this.#loadTarget) || this.#enterSection(section);
      if (this.#collectionLoader === null) {
        if (!database.items.precedes(item)) throw unsortedError();
        hasMore = database.items.appendFrom(item, keyExpiries, this.#runs);
      } else {
        hasMore = this.#collectionLoader.addFrom(item);
      }
    }
  }

  /** Builds the expiry indexes, which are ordered by time and so need all items first. */
  finishAppending(): boolean {
    this.#collectionLoader?.flush();
    return this.#expiryLoaders.every((loader) => loader.finish());
  }

  release(): void {
    const { main, system, others } = this.#content;
    for (const { items } of [main, system, ...others.values()]) items.release();
    this.#sections = null;
    this.#collectionLoader = null;
    this.#loadTarget = null;
    this.#expiryLoaders = [];
    this.#content = emptyContent();
  }

  #allSections(): readonly Section[] {
    const { main, system, others } = this.#flushedContent();
    this.#sections ??= [
      stringSection(MAIN_STRINGS, main.items),
      ...laterSections(main.collections, system.collections, others),
    ];
    return this.#sections;
  }

  /** Returns the content, including all items appended so far. Its expiry indexes may be incomplete. */
  #flushedContent(): KvContent {
    this.#collectionLoader?.flush();
    return this.#content;
  }

  /** @throws DecodeError if the last collection is incomplete. */
  #endSection(): void {
    this.#collectionLoader?.flush();
    this.#runs.flush();
    if (this.#collectionLoader?.lacksEntries) throw new DecodeError('a collection without entries', 0);
  }

  /** Ends the current section, and begins a later one. */
  #enterSection(section: number): LoadTarget {
    if (section > SYSTEM_SECTION && (this.#version < SINCE.databases || !isDatabase(databaseOf(section))))
      throw new DecodeError('an item of an unknown database', 0);
    if (section < this.#section) throw unsortedError();
    this.#endSection();
    this.#section = section;
    const { main, system, others } = this.#content;
    if (section > SYSTEM_SECTION && !others.has(databaseOf(section)))
      others.set(databaseOf(section), emptyState());
    const database = section <= MAIN_COLLECTIONS ? main : (others.get(databaseOf(section)) ?? system);
    // The strings and the collections of a database share one index.
    if (this.#loadTarget?.database !== database) {
      this.#loadTarget = { database, keyExpiries: new DeadlineLoader(database.deadlines) };
      this.#expiryLoaders.push(this.#loadTarget.keyExpiries);
    }
    this.#collectionLoader = null;
    if (!holdsStrings(section)) {
      const fieldExpiries = database.collections.fieldExpiryLoader();
      this.#expiryLoaders.push(fieldExpiries);
      this.#collectionLoader = new CollectionLoader(
        database,
        this.#version,
        this.#loadTarget.keyExpiries,
        fieldExpiries,
        this.#runs,
      );
    }
    return this.#loadTarget;
  }
}

function emptyContent(): KvContent {
  return { main: emptyState(), system: emptyState(), others: new Map(), time: 0 };
}

function timeItem(time: number): SnapshotItem {
  return { key: Uint8Array.of(TIME_SECTION), value: new Latin1Writer(8).i64(BigInt(time)).finish() };
}

function decodeTime(item: ItemCursor): number {
  if (item.keyTo - item.keyFrom !== 1 || item.keyBytes[item.keyFrom] !== TIME_SECTION)
    throw new DecodeError('an item does not belong to the key-value machine', 0);
  const reader = new Latin1Reader(currentValue(item));
  const time = Number(reader.i64());
  reader.end();
  if (!Number.isSafeInteger(time) || time <= 0) throw new DecodeError('invalid group time', 0);
  return time;
}
