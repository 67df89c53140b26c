import { KEY_BYTES_PER_STEP } from '../tree/index.ts';
import { compareHashed, type HashedKey, ScanOrder } from './scan-order.ts';

/** How long the index is kept after the last scan, in milliseconds of group time. */
const IDLE_TTL_MS = 600_000;

/** The keys of a database, including those that have expired and are not removed yet. */
export interface StoredKeys {
  /** Iterates in byte order, starting at `key` or at the first. */
  from(key: string | null): Iterable<string>;
  has(key: string): boolean;
}

/** The index of the database from which a fork was made. */
interface ForkOrigin {
  readonly index: KeyIndex;
  /** The origin's count of changes when the fork was made. */
  readonly changes: number;
  /** The keys that the fork has added since its last scan. */
  readonly added: Set<string>;
}

/**
 * The scan index of a database's keys. It exists only while clients scan, because it is costly to build and
 * slows down adding and removing keys. It is built incrementally, in key order. A fork indexes only the keys
 * that it adds, and uses the origin's index for the others.
 */
export class KeyIndex {
  readonly #storedKeys: StoredKeys;
  #order: ScanOrder | null = null;
  /** The last key that {@link prepare} has indexed. Writes maintain the index only up to this key. */
  #indexedUpTo: string | null = null;
  #isComplete = false;
  #usedAt = 0;
  #changeCount = 0;
  #origin: ForkOrigin | null = null;
  /** The keys that the current transaction has added or removed; null if a rollback must drop the index. */
  #keysToUndo: string[] | null = null;

  constructor(stored: StoredKeys) {
    this.#storedKeys = stored;
  }

  /** Makes this the index of a new fork of the database that `index` belongs to. */
  forkFrom(index: KeyIndex): void {
    this.#origin = { index, changes: index.#changeCount, added: new Set() };
  }

  /** Records that a key was added. */
  add(key: string): void {
    this.#changeCount++;
    if (this.#origin !== null) this.#origin.added.add(key);
    else if (this.#covers(key)) this.#order?.add(key);
    this.#keysToUndo?.push(key);
  }

  /** Records that a key was removed. */
  remove(key: string): void {
    this.#changeCount++;
    if (this.#covers(key)) this.#order?.remove(key);
    this.#keysToUndo?.push(key);
  }

  /** Records that all keys were replaced. */
  reset(): void {
    this.#changeCount++;
    this.#drop();
  }

  /** Records the start of a transaction. */
  begin(): void {
    this.#keysToUndo = this.#order !== null && this.#origin === null ? [] : null;
  }

  /** Records the end of a transaction. After a rollback, the keys must have been restored already. */
  end(isCommitted: boolean): void {
    const undo = this.#keysToUndo;
    this.#keysToUndo = null;
    if (isCommitted) return;
    if (undo === null) this.reset();
    for (const key of undo ?? []) {
      this.remove(key);
      if (this.#storedKeys.has(key)) this.add(key);
    }
  }

  /** Drops the index if it has not been used for a while. */
  expire(time: number): void {
    if (this.#order !== null && time > this.#usedAt + IDLE_TTL_MS) this.#drop();
  }

  /** Indexes up to `max` more keys, or fewer if they are long. Returns true once the index is complete. */
  prepare(max: number, time: number): boolean {
    this.#usedAt = time;
    const origin = this.#validOrigin();
    if (origin !== null) return origin.index.prepare(max, time);
    if (this.#isComplete) return true;
    this.#order ??= new ScanOrder();
    let left = max;
    for (const key of this.#storedKeys.from(this.#indexedUpTo)) {
      if (key === this.#indexedUpTo) continue;
      if (left <= 0) return false;
      left -= 1 + Math.floor(key.length / KEY_BYTES_PER_STEP);
      this.#indexedUpTo = key;
      this.#order.add(key);
    }
    this.#isComplete = true;
    return true;
  }

  /**
   * Iterates from the hash `from`, or returns null if the index is not complete. A fork also yields keys that
   * it has removed.
   */
  entries(from: number): IterableIterator<HashedKey> | null {
    const origin = this.#validOrigin();
    if (origin === null) return this.#isComplete ? (this.#order?.entries(from) ?? null) : null;
    const inherited = origin.index.entries(from);
    if (inherited === null) return null;
    this.#order ??= new ScanOrder();
    for (const key of origin.added) {
      this.#order.remove(key);
      this.#order.add(key);
    }
    origin.added.clear();
    return union(inherited, this.#order.entries(from));
  }

  /**
   * Once the origin has changed, its index may lack keys of the fork, which then needs an index of its own.
   */
  #validOrigin(): ForkOrigin | null {
    if (this.#origin !== null && this.#origin.changes !== this.#origin.index.#changeCount) this.#drop();
    return this.#origin;
  }

  #covers(key: string): boolean {
    return this.#isComplete || (this.#indexedUpTo !== null && key <= this.#indexedUpTo);
  }

  #drop(): void {
    this.#order = null;
    this.#indexedUpTo = null;
    this.#isComplete = false;
    this.#origin = null;
    this.#keysToUndo = null;
  }
}

/** Merges two sorted iterators, and yields an entry that is in both only once. */
function* union(a: Iterator<HashedKey>, b: Iterator<HashedKey>): IterableIterator<HashedKey> {
  let [first, second] = [a.next(), b.next()];
  while (first.done !== true || second.done !== true) {
    const order = first.done ? 1 : second.done ? -1 : compareHashed(first.value, second.value);
    yield order <= 0 ? first.value : second.value;
    if (order <= 0) first = a.next();
    if (order >= 0) second = b.next();
  }
}
