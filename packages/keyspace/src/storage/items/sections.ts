import type { SnapshotItem, SnapshotSpan } from '@smalti/core';
import type { CollectionStore } from '../entries/collection-store.ts';
import type { ItemReader, PackedMap } from '../packed/index.ts';
import type { StateContent } from '../state.ts';
import { collectionSpans } from './collection-spans.ts';
import { CollectionWalk } from './collection-walk.ts';

/*
 * The first byte of an item's key names its section: 0 is group time, 1 and 2 are the strings and the
 * collections of database 0, and 3 is the system database. From state machine version 4 on, 2n + 2 and 2n + 3
 * are the strings and the collections of database n.
 */
export const TIME_SECTION = 0;
export const MAIN_STRINGS = 1;
export const MAIN_COLLECTIONS = 2;
export const SYSTEM_SECTION = 3;

/**
 * Consecutive snapshot items with the same first byte. Reading is fastest if each range starts at or after
 * the end of the previously read range.
 */
export interface Section {
  readonly length: number;
  /** Appends the items from `from` up to, but excluding, `to`. */
  read(from: number, to: number, found: SnapshotItem[]): void;
  spans(): Iterable<SnapshotSpan>;
}

/** Returns the database that a section above {@link SYSTEM_SECTION} belongs to. */
export function databaseOf(section: number): number {
  return (section >> 1) - 1;
}

/** Returns true if the section holds strings. */
export function holdsStrings(section: number): boolean {
  return section === MAIN_STRINGS || (section > SYSTEM_SECTION && section % 2 === 0);
}

export function stringSection(section: number, strings: PackedMap): Section {
  let reader: ItemReader | null = null;
  return {
    length: strings.size,
    spans: () => strings.spans(section),
    read(from, to, found) {
      if (reader === null || reader.at > from) reader = strings.reader();
      reader.skip(from - reader.at);
      const first = found.length;
      reader.read(to - from, found);
      // Every database stores its keys with the section byte of database 0. The items are copies, so that
      // byte can be overwritten here.
      if (section !== MAIN_STRINGS) for (const { key } of found.slice(first)) key[0] = section;
    },
  };
}

export function collectionSection(section: number, collections: CollectionStore): Section {
  let walk: CollectionWalk | null = null;
  return {
    length: collections.length,
    spans: () => collectionSpans(section, collections),
    read(from, to, found) {
      if (walk === null || walk.at > from)
        walk = new CollectionWalk(String.fromCharCode(section), collections);
      walk.skip(from - walk.at);
      while (walk.at < to) {
        const item = walk.next();
        if (item === null) break;
        found.push(item);
      }
    },
  };
}

/** Returns the sections that follow the strings of database 0, in order. */
export function laterSections(
  main: CollectionStore,
  system: CollectionStore,
  others: ReadonlyMap<number, StateContent>,
): Section[] {
  const sections = [collectionSection(MAIN_COLLECTIONS, main), collectionSection(SYSTEM_SECTION, system)];
  for (const [db, { items, collections }] of others)
    sections.push(stringSection(2 * db + 2, items), collectionSection(2 * db + 3, collections));
  return sections;
}
