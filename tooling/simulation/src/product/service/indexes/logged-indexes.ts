import type { ApplyContext } from '@smalti/core';
import { CATALOG_KEY, SECRET_KEY, STAMP_KEY } from '@smalti/machine/internal/offline';
import type { World } from '../../world.ts';
import type { LoggedCommand } from '../ledger.ts';
import type { Declaration, RawStore } from './cards.ts';
import { CARDS_PREFIX, type Card, conflict, decode, type Fields, hasDuplicate, type Row } from './scan.ts';

const PROGRESS_PREFIX = '@index\0progress/';
/** A scheduled command is deferred after these failures. */
const TEMPORARY_REASONS = ['@index-not-ready', 'not-run', 'out-of-memory'];

export interface Catalog {
  readonly lastId: number;
  readonly indexes: readonly {
    readonly id: number;
    readonly fields: Fields;
    readonly isUnique: boolean;
    readonly phase: string;
  }[];
  readonly garbage: readonly number[];
}

/** Each start of a node draws this part of its code. */
export interface IndexCode {
  readonly declarations: readonly Declaration[];
  /** True if the node behaves like release 0.7.0, which knows no indexes. */
  readonly isOlderRelease: boolean;
}

export type LoggedWrites = LoggedCommand & { readonly ranges?: readonly (readonly [string, string])[] };

/** The state after an entry that has changed the cards, the catalog, the stamp or the secret of cursors. */
export interface Revision {
  readonly rows: readonly Row[];
  readonly catalog: Catalog;
  readonly stampedCluster: string | null;
  readonly storedSecret?: string | undefined;
}

export function readCatalog(store: Pick<RawStore, 'get'>): Catalog {
  const stored = store.get(CATALOG_KEY);
  return stored === undefined ? { lastId: 0, indexes: [], garbage: [] } : decode(stored);
}

/** Follows the cards and the catalog in the committed writes, and checks each leader's changes. */
export class LoggedIndexes {
  /** The code of each term's leader. The terms that a restored cluster replays have none. */
  readonly leaders = new Map<number, IndexCode>();
  /** The number of requests that may still drop an index, or its uniqueness, by {@link dropKey}. */
  readonly pendingDrops = new Map<string, number>();
  /** The last run at each of these positions, as `TERM INDEX`, has written a duplicate. */
  readonly runsWithDuplicates = new Set<string>();
  /** The last run at each of these positions has met no index that may refuse it. */
  readonly runsWithUsableIndexes = new Set<string>();
  current: Revision = { rows: [], catalog: readCatalog(new Map()), stampedCluster: null };
  /** The rows of each revision of this cluster, from the oldest on. */
  readonly history = [this.current.rows];
  readonly #world: World;
  readonly #revisions = new Map<number, Revision>();
  #lastIndex = 0;

  constructor(world: World) {
    this.#world = world;
  }

  get isBuilding(): boolean {
    return this.current.catalog.indexes.some(({ phase }) => phase !== 'ready');
  }

  /** Continues from the state that another cluster had at `index`. */
  restore(original: LoggedIndexes, index: number): void {
    for (const [each, revision] of original.#revisions) if (each <= index) this.current = revision;
    this.history.push(this.current.rows);
    this.#lastIndex = index;
  }

  /** Returns the state after an entry, or undefined if it has changed nothing that concerns an index. */
  revisionAfter(index: number): Revision | undefined {
    return this.#revisions.get(index);
  }

  /** Receives each command that any replica applies, and returns true for its first application. */
  commit(command: LoggedWrites, { index, term }: ApplyContext['at']): boolean {
    if (index <= this.#lastIndex) return false;
    this.#lastIndex = index;
    const [before, after, leader] = [this.current, applyTo(this.current, command), this.leaders.get(term)];
    if (after !== before) this.#revisions.set(index, after);
    if (after.rows !== before.rows) this.history.push(after.rows);
    this.current = after;
    if (before.storedSecret !== undefined && after.storedSecret !== before.storedSecret)
      this.#world.fail(
        'cursors-are-opaque',
        `entry ${index} replaces the secret, so all cursors become invalid`,
      );
    if (leader === undefined) return true;
    this.#countProgress(command);
    if (command.reason !== undefined) this.#checkRejection(command, `${term} ${index}`);
    else if (leader.isOlderRelease) this.#countOlderWrite(before, after);
    else if (after !== before && !isOnlySecret(command, before, after)) {
      this.#checkCatalog(before, after, leader, index);
      this.#checkUniqueness(before, after, leader, index);
    }
    return true;
  }

  #checkRejection({ name, reason = '' }: LoggedWrites, position: string): void {
    const world = this.#world;
    if (name === 'reviewCards' && !TEMPORARY_REASONS.includes(reason))
      world.fail('indexes-recover', `a scheduled command has used an attempt for ${reason}`);
    if (name !== 'editCards') return;
    if (reason === 'index-not-ready' && this.runsWithUsableIndexes.has(position))
      world.fail(
        'indexes-recover',
        `the command at ${position} was rejected although its indexes were usable`,
      );
    if (reason === 'duplicate' && !this.runsWithDuplicates.has(position))
      world.fail('unique-values-stay-unique', `the command at ${position} was rejected without a duplicate`);
    if (reason === 'duplicate') world.count('index rejection of a duplicate');
  }

  #countProgress({ keys = [] }: LoggedWrites): void {
    const stored = keys.find(([key]) => key.startsWith(PROGRESS_PREFIX))?.[1];
    if (stored === undefined) return;
    const { obstacle, from } = decode<{ obstacle: string | null; from: Uint8Array }>(stored);
    if (obstacle === 'memory') this.#world.count('index build that waits for memory');
    const isBackfill = keys.length > 1 && from.length > 0;
    if (isBackfill && keys.length <= this.current.rows.length / 2)
      this.#world.count('index build in several steps');
  }

  #countOlderWrite(before: Revision, after: Revision): void {
    if (after.catalog !== before.catalog || after.stampedCluster !== before.stampedCluster)
      throw new Error('the stand-in for an older release has maintained an index');
    if (after.rows !== before.rows && after.catalog.indexes.length > 0)
      this.#world.count('index bypassed by an older leader');
  }

  #checkCatalog(before: Revision, after: Revision, { declarations }: IndexCode, index: number): void {
    const world = this.#world;
    const fail = (text: string) => world.fail('indexes-recover', `entry ${index} ${text}`);
    const isRestored = before.stampedCluster !== null && after.stampedCluster !== before.stampedCluster;
    for (const { fields, isUnique } of declarations) {
      const stored = findIndex(after.catalog, fields);
      if (stored === undefined || (isUnique && !stored.isUnique)) fail(`lacks the declared index ${fields}`);
      else if (findIndex(before.catalog, fields) === undefined && stored.phase === 'building')
        world.count('index added to a filled map');
    }
    for (const old of before.catalog.indexes) {
      const next = findIndex(after.catalog, old.fields);
      if (next === undefined || (old.isUnique && !next.isUnique)) {
        const key = dropKey(old.fields, next !== undefined);
        const requests = this.pendingDrops.get(key) ?? 0;
        if (requests === 0) fail(`drops ${key} without a request`);
        this.pendingDrops.set(key, requests - 1);
        world.count(next === undefined ? 'index dropped' : 'index without its uniqueness');
      } else if (next.id !== old.id)
        world.count(isRestored ? 'index rebuilt after a restore' : 'index rebuilt');
      else if (isRestored) fail(`keeps the index ${old.fields} of another cluster`);
      else if (next.isUnique && !old.isUnique) world.count('index made unique');
      if (after.rows !== before.rows && findDeclared(declarations, old.fields) === undefined)
        world.count('index kept by a leader that lacks it');
    }
  }

  #checkUniqueness(before: Revision, after: Revision, { declarations }: IndexCode, index: number): void {
    if (after.rows === before.rows) return;
    const previous = new Map(before.rows);
    for (const { fields, phase } of after.catalog.indexes.filter(({ isUnique }) => isUnique)) {
      for (const row of after.rows) {
        const [card, old] = [row[1], previous.get(row[0])];
        const hasNewValues = conflict(fields, card, card) && !(old && conflict(fields, card, old));
        if (!hasNewValues) continue;
        if (hasDuplicate(after.rows, fields, row))
          this.#world.fail(
            'unique-values-stay-unique',
            `entry ${index} gives ${row[0]} the ${fields} of another row, while that index is ${phase}`,
          );
        if (phase === 'building') this.#world.count('index with a new unique value during its build');
        if (!findDeclared(declarations, fields)?.isUnique)
          this.#world.count('index with a uniqueness that its leader lacks');
      }
    }
  }
}

export function dropKey(fields: Fields, isUniqueOnly: boolean): string {
  return `the ${isUniqueOnly ? 'uniqueness' : 'index'} ${fields}`;
}

export function findIndex({ indexes }: Catalog, fields: Fields): Catalog['indexes'][number] | undefined {
  return indexes.find((each) => `${each.fields}` === `${fields}`);
}

export function findDeclared(declarations: readonly Declaration[], fields: Fields): Declaration | undefined {
  return declarations.find((each) => `${each.fields}` === `${fields}`);
}

/**
 * Returns true if an entry with a revision writes no card, no stamp and no catalog. Such an entry need not
 * add its leader's indexes, even if it is the first.
 */
function isOnlySecret({ keys = [] }: LoggedWrites, before: Revision, after: Revision): boolean {
  return after.rows === before.rows && !keys.some(([key]) => key === STAMP_KEY || key === CATALOG_KEY);
}

/** Returns the same object if the writes concern no index. */
function applyTo(revision: Revision, { ranges = [], keys = [] }: LoggedWrites): Revision {
  let next = ranges.some(([from]) => from === CARDS_PREFIX) ? { ...revision, rows: [] } : revision;
  for (const [key, value] of keys) {
    if (key === CATALOG_KEY) next = { ...next, catalog: decode(value as string) };
    else if (key === SECRET_KEY) next = { ...next, storedSecret: value };
    else if (key === STAMP_KEY) next = { ...next, stampedCluster: decode<[string]>(value as string)[0] };
    else if (key.startsWith(CARDS_PREFIX)) {
      const rowKey = key.slice(CARDS_PREFIX.length);
      const rows = next.rows.filter(([each]) => each !== rowKey);
      next = { ...next, rows: value === undefined ? rows : [...rows, [rowKey, decode<Card>(value)]] };
    }
  }
  return next;
}
