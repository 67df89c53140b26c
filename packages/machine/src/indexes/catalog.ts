// This file defines the hidden rows of a service's indexes. The *catalog* lists them, so that every leader
// maintains each index, whatever its own code declares. Each index has one *entry* for each row of its map.
// Logs, checkpoints and dumps hold these rows, so later releases must be able to read them.

import { HIDDEN_PREFIX } from '../declaration/handler-table.ts';
import type { IndexDeclaration } from '../declaration/map-declarations.ts';
import { INDEX_ROWS_PREFIX } from '../formats/index-stamp.ts';
import { PREFIX_END } from '../maps/machine-map.ts';
import type { AnyStore } from '../store/writes.ts';
import { binaryToBytes, encodeText, fromCharCodes } from '../values/binary-string.ts';
import { decodeStored, encodeStored } from '../values/value-codec.ts';
import { encodeParts, type Field, parseField } from './entry-keys.ts';

/** This row is never deleted, so no id is used twice. */
export const CATALOG_KEY = `${INDEX_ROWS_PREFIX}catalog`;

/**
 * An index is unusable while it is `building`. It is `checking` while a scan looks for rows that had the same
 * values before it became unique.
 */
export const PHASES = ['building', 'checking', 'ready'] as const;

/** An upper bound on the bytes of a command that deletes one row, besides its keys. */
const DELETION_FRAMING_BYTES = 160;

/** The map and the fields identify an index. */
export interface Definition {
  readonly map: string;
  readonly fields: readonly string[];
}

export interface StoredIndex extends Definition {
  /** A rebuild takes a new id, and so starts without entries. */
  readonly id: number;
  readonly isUnique: boolean;
  readonly phase: (typeof PHASES)[number];
}

export interface StoredCatalog {
  readonly lastId: number;
  readonly indexes: readonly StoredIndex[];
  /** The ids whose entries must still be deleted. */
  readonly garbage: readonly number[];
}

/** A definition, in the form that reads and writes need. */
export interface Layout extends Definition {
  readonly identity: string;
  readonly parsedFields: readonly Field[];
  /** The keys of the map's rows start with this prefix. */
  readonly mapPrefix: string;
}

export interface Index extends StoredIndex, Layout {
  /** The key of an entry is this prefix and its row's position. Its value is the length of the parts. */
  readonly prefix: string;
}

export type DeclaredIndex = IndexDeclaration & Layout;

/** The state of a backfill or a scan. After a scan, the row remains only if it has found duplicates. */
export interface Progress {
  /** The next row key of a backfill, or the next position of a scan, as a binary string. */
  readonly from: string;
  /** It is set if the next row's entry exceeds the free `memory`, or the `size` limit of a command. */
  readonly obstacle: 'memory' | 'size' | null;
  /** The number of rows that have the values of the row before them. */
  readonly duplicates: number;
  /** The parts of the first of those rows, as a binary string, or nothing. */
  readonly duplicateParts: string;
}

/** These fields are stored as bytes, because they need not be valid text. */
type BinaryField = 'from' | 'duplicateParts';

export const NO_PROGRESS: Progress = { from: '', obstacle: null, duplicates: 0, duplicateParts: '' };

export function layoutOf({ map, fields }: Definition): Layout {
  const identity = JSON.stringify([map, ...fields]);
  return { map, fields, identity, parsedFields: fields.map(parseField), mapPrefix: `${encodeText(map)}\0` };
}

export function entryPrefixOf(id: number): string {
  return `${HIDDEN_PREFIX}i${id}\0`;
}

export function progressKeyOf(id: number): string {
  return `${INDEX_ROWS_PREFIX}progress/${id}`;
}

export function readProgress(store: AnyStore, id: number): Progress {
  const stored = store.get(progressKeyOf(id));
  if (stored === undefined) return NO_PROGRESS;
  const row = decodeStored(stored) as Omit<Progress, BinaryField> & Record<BinaryField, Uint8Array>;
  return { ...row, from: fromCharCodes(row.from), duplicateParts: fromCharCodes(row.duplicateParts) };
}

export function encodeProgress(progress: Progress): string {
  const { from, duplicateParts } = progress;
  return encodeStored({
    ...progress,
    from: binaryToBytes(from),
    duplicateParts: binaryToBytes(duplicateParts),
  });
}

export function countKeys(store: AnyStore, prefix: string): number {
  return store.count(prefix, prefix + PREFIX_END);
}

/** Names an index in messages. */
export function describeIndex({ map, fields }: Definition): string {
  return `the index of ${map} by ${fields.join(', ')}`;
}

/** An immutable catalog. A method that changes nothing returns the same object. */
export class Catalog {
  readonly lastId: number;
  readonly indexes: readonly Index[];
  readonly garbage: readonly number[];

  constructor({ lastId, indexes, garbage }: StoredCatalog) {
    this.lastId = lastId;
    this.indexes = indexes.map((each) => ({ ...each, ...layoutOf(each), prefix: entryPrefixOf(each.id) }));
    this.garbage = garbage;
  }

  find({ identity }: Layout): Index | undefined {
    return this.indexes.find((each) => each.identity === identity);
  }

  /**
   * Returns an upper bound on the command that deletes a row, or 0 for a row that is far too small to
   * reach `maxBytes`. Several entries can together be larger than their row.
   */
  deletionBytes(key: string, value: string, maxBytes: number): number {
    if (4 * (key.length + value.length) * this.indexes.length < maxBytes) return 0;
    return this.indexes
      .filter(({ mapPrefix }) => key.startsWith(mapPrefix))
      .reduce(
        (sum, { prefix, parsedFields }) =>
          sum + prefix.length + encodeParts(value, parsedFields).length + key.length,
        key.length + DELETION_FRAMING_BYTES,
      );
  }

  encode(): string {
    const { lastId, garbage } = this;
    const indexes = this.indexes.map(({ id, map, fields, isUnique, phase }) => ({
      id,
      map,
      fields,
      isUnique,
      phase,
    }));
    return encodeStored({ lastId, indexes, garbage } satisfies StoredCatalog);
  }

  /** Adds the missing indexes, and makes those unique that are declared so. It never removes anything. */
  withDeclared(declared: readonly DeclaredIndex[], store: AnyStore): Catalog {
    let catalog: Catalog = this;
    for (const each of declared) {
      const index = catalog.find(each);
      if (index === undefined) catalog = catalog.#withNew(each, store);
      else if (each.isUnique && !index.isUnique) {
        const phase = index.phase === 'building' ? 'building' : 'checking';
        catalog = catalog.withChanged(index, { isUnique: true, phase });
      }
    }
    return catalog;
  }

  /** Replaces each index with a new one of the same definition. */
  rebuilt(store: AnyStore): Catalog {
    return this.indexes.reduce<Catalog>((catalog, each) => catalog.without(each).#withNew(each, store), this);
  }

  withChanged({ id }: Index, change: Partial<Pick<StoredIndex, 'isUnique' | 'phase'>>): Catalog {
    const indexes = this.indexes.map((each) => (each.id === id ? { ...each, ...change } : each));
    return new Catalog({ ...this, indexes });
  }

  /** Removes an index, and leaves its entries to be deleted. */
  without({ id }: Index): Catalog {
    const indexes = this.indexes.filter((each) => each.id !== id);
    return new Catalog({ ...this, indexes, garbage: [...this.garbage, id] });
  }

  withoutGarbage(id: number): Catalog {
    return new Catalog({ ...this, garbage: this.garbage.filter((each) => each !== id) });
  }

  #withNew({ map, fields, isUnique, mapPrefix }: Layout & { isUnique: boolean }, store: AnyStore): Catalog {
    let id = this.lastId + 1;
    const garbage = [...this.garbage];
    // A state that release 0.7.0 has loaded from a dump without its catalog still has the entries.
    for (; countKeys(store, entryPrefixOf(id)) > 0; id++) garbage.push(id);
    const phase = countKeys(store, mapPrefix) === 0 ? 'ready' : 'building';
    const indexes = [...this.indexes, { id, map, fields, isUnique, phase } as const];
    return new Catalog({ lastId: id, indexes, garbage });
  }
}

export const EMPTY_CATALOG = new Catalog({ lastId: 0, indexes: [], garbage: [] });
