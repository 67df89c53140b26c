import type { Database } from '../operation/database.ts';
import { KEY_TOO_LONG, type KvError, type KvResult, OK, WRONG_TYPE } from '../operation/result.ts';
import { KvCapture } from '../storage/capture.ts';
import { collectionMemory } from '../storage/entries/collection.ts';
import type { Content, Draft, Type } from '../storage/entries/types.ts';
import { DATABASE_COUNT, MAX_COLLECTION_KEY_BYTES } from '../storage/limits.ts';
import type { KeyPage, KvState } from '../storage/state.ts';
import type { KvInteger } from '../storage/values/integer.ts';
import { expiryOf, type KvItem, memoryOf, textOf } from '../storage/values/item.ts';
import { guardsKey } from '../types/keys/guards.ts';
import { type Databases, SWAPS_KEY } from './databases.ts';
import type { EntryBudget } from './entry-budget.ts';
import type { KeyWatches } from './key-watch.ts';

/**
 * The views of all databases for one `EntryBudget`, which belongs to the log entry being applied or the query
 * being answered.
 */
export class LiveDatabases {
  readonly databases: Databases;
  readonly entry: EntryBudget;
  readonly system: LiveDatabase;
  /** Set while the keyspace notifications of a step are recorded. */
  onWrite: ((db: number, key: string) => void) | null = null;
  /** Counts the writes of keys. The count is local, so only differences mean something. */
  writes = 0;
  readonly #numbered: LiveDatabase[] = [];

  constructor(databases: Databases, entry: EntryBudget) {
    this.databases = databases;
    this.entry = entry;
    this.system = new LiveDatabase(this, null);
  }

  at(db = 0): LiveDatabase {
    this.#numbered[db] ??= new LiveDatabase(this, db);
    return this.#numbered[db];
  }
}

/** Presents a `KvState` to operations as a `Database`. */
export class LiveDatabase implements Database {
  readonly number: number;
  readonly system: Database;
  readonly #databases: LiveDatabases;
  readonly #state: KvState;
  readonly #entryBudget: EntryBudget;
  /** Null in the system database, whose keys cannot be watched. */
  readonly #watches: KeyWatches | null;
  readonly #guardsKey: string;

  /** @param db is null for the system database. */
  constructor(all: LiveDatabases, db: number | null) {
    const { databases } = all;
    this.number = db ?? 0;
    this.system = db === null ? this : all.system;
    this.#databases = all;
    this.#state = db === null ? databases.system : databases.at(db);
    this.#entryBudget = all.entry;
    this.#watches = db === null ? null : databases.watchesAt(db);
    this.#guardsKey = guardsKey(this.number);
  }

  get time(): number {
    return this.#state.time;
  }

  get version(): number {
    return this.#entryBudget.version;
  }

  get activation(): number {
    return this.#entryBudget.activation;
  }

  get index(): number {
    return this.#entryBudget.index;
  }

  read<Result>(key: string, type: Type, visit: (found: Content | null) => Result): Result | KvError {
    const found = this.#state.collection(key);
    if (found === undefined) return this.#state.hasText(key) ? WRONG_TYPE : visit(null);
    return found.type === type ? visit(this.#state.open(type, found)) : WRONG_TYPE;
  }

  change(key: string, type: Type, work: (draft: Draft) => KvResult): KvResult {
    const found = this.#state.collection(key);
    if (found === undefined ? this.#state.hasText(key) : found.type !== type) return WRONG_TYPE;
    const draft = this.#state.open(type, found ?? null);
    const result = work(draft);
    if (!draft.written) return result;
    if (found === undefined && key.length > MAX_COLLECTION_KEY_BYTES)
      return draft.size === 0 ? result : KEY_TOO_LONG;
    this.#state.close(key, draft, this.index, found?.at ?? null);
    this.#onKeyWritten(key);
    return result;
  }

  text(key: string, visit: (found: KvItem | undefined) => KvResult): KvResult {
    const item = this.#state.get(key);
    return item === undefined && this.#state.collection(key) !== undefined ? WRONG_TYPE : visit(item);
  }

  put(key: string, value: string, at: KvInteger | null): void {
    this.#state.set(key, value, at);
    this.#onKeyWritten(key);
  }

  remove(key: string): boolean {
    const found = this.#state.delete(key);
    if (found) this.#onKeyWritten(key);
    return found;
  }

  item(key: string): KvItem | undefined {
    return this.#state.get(key);
  }

  expiry(key: string): KvInteger | null | undefined {
    return this.#state.expiry(key);
  }

  memoryOf(key: string): number | null {
    const item = this.#state.get(key);
    if (item !== undefined) return memoryOf(key.length, textOf(item).length, expiryOf(item) !== null);
    const found = this.#state.collection(key);
    return found === undefined ? null : collectionMemory(key, found);
  }

  get size(): number {
    return this.#state.size;
  }

  page(after: string | null, count: number): KeyPage {
    return this.#state.page(after, count);
  }

  capture(): KvCapture {
    const { items, collections } = this.#state.content();
    return new KvCapture(items, this.time, collections);
  }

  clear(): void {
    this.#state.clear();
    this.system.remove(this.#guardsKey);
  }

  clearAll(): void {
    for (const [, state] of this.#databases.databases.numbered) state.clear();
    // A database that this process has not created can still have guards: a checkpoint stores those, but not
    // an empty database.
    for (let db = 0; db < DATABASE_COUNT; db++) this.system.remove(guardsKey(db));
  }

  sibling(db: number): Database {
    return this.#databases.at(db);
  }

  swapWith(db: number): void {
    const other = this.#databases.at(db);
    const [mine, theirs] = [this.#state.content(), other.#state.content()];
    // Change feeds, blocked clients and watches stay with the number of their database.
    this.#state.replace(theirs, this.time);
    other.#state.replace(mine, this.time);
    mine.items.release();
    theirs.items.release();
    for (const each of [this, other]) {
      each.#watches?.allWritten((key) => this.#state.has(key) || other.#state.has(key));
      this.system.remove(each.#guardsKey);
      this.system.change(SWAPS_KEY, 'hash', (swaps) => {
        swaps.set(String(each.number), String(this.index));
        return OK;
      });
    }
  }

  typeOf(key: string): Type | 'string' | null {
    if (this.#state.hasText(key)) return 'string';
    return this.#state.collection(key)?.type ?? null;
  }

  expire(key: string, at: KvInteger | null): void {
    if (at !== null || this.#state.expiry(key) !== null) this.#onKeyWritten(key);
    this.#state.expire(key, at, this.index);
  }

  rename(from: string, to: string): KvResult | null {
    const item = this.#state.get(from);
    const found = item === undefined ? this.#state.collection(from) : undefined;
    if (found !== undefined && to.length > MAX_COLLECTION_KEY_BYTES) return KEY_TOO_LONG;
    if (from === to) return null;
    this.remove(from);
    this.#state.delete(to);
    this.#onKeyWritten(to);
    if (item !== undefined) this.#state.set(to, textOf(item), expiryOf(item));
    else if (found !== undefined) this.#state.put(to, { ...found, revision: this.index });
    return null;
  }

  copy(from: string, to: string, target?: number): KvResult | null {
    const item = this.#state.get(from);
    const found = item === undefined ? this.#state.collection(from) : undefined;
    if (found !== undefined && to.length > MAX_COLLECTION_KEY_BYTES) return KEY_TOO_LONG;
    const other = target === undefined ? this : this.#databases.at(target);
    other.#state.delete(to);
    other.#onKeyWritten(to);
    if (item !== undefined) other.#state.set(to, textOf(item), expiryOf(item));
    if (found === undefined) return null;
    // The copy shares its trees with the original, so neither database may write them in place.
    this.#state.freezeOpenCollections();
    other.#state.copy(to, { ...found, revision: this.index });
    return null;
  }

  mayAnswer(values: number, bytes: number): boolean {
    return this.#entryBudget.mayAnswer(bytes, values);
  }

  mayLook(entries: number): boolean {
    return this.#entryBudget.mayLook(entries);
  }

  /** Called when a command writes a key. Invalidates the key's local watches and its replicated guard. */
  #onKeyWritten(key: string): void {
    this.#databases.writes++;
    if (this.#watches === null) return;
    this.#watches.written(key);
    this.#databases.onWrite?.(this.number, key);
    if (this.#databases.databases.system.collection(this.#guardsKey) === undefined) return;
    this.system.change(this.#guardsKey, 'hash', (guards) => {
      guards.delete(key);
      return OK;
    });
  }
}
