import { DATABASE_COUNT } from '../storage/limits.ts';
import { emptyState, KvState, type StateContent } from '../storage/state.ts';
import { textOf } from '../storage/values/item.ts';
import { KeyWatches } from './key-watch.ts';

/**
 * The key of a hash in the system database. For each database, the hash stores the index of the last log
 * entry that swapped that database.
 */
export const SWAPS_KEY = '#swaps';

/**
 * Receives an estimate of the memory that a write leaves to earlier snapshots. A null key stands for all keys
 * of the database.
 */
export type ReplacedListener = (db: number, key: string | null, bytes: number) => void;

/** The data of all databases at one moment. Code that receives this object takes ownership of it. */
export interface KvContent {
  /** Database 0. */
  readonly main: StateContent;
  readonly system: StateContent;
  /** Databases 1 to 15, in ascending order. An empty one may be absent. */
  readonly others: Map<number, StateContent>;
  /** Group time of the last entry that was applied. */
  readonly time: number;
}

/**
 * The numbered databases and the system database, which share one group time. Databases 1 to 15 are created
 * on first use, even by a local read, so nothing that is replicated may depend on which of them exist.
 */
export class Databases {
  /** Database 0, which the typed API and HTTP use. */
  readonly main = this.#newState(0);
  /** Holds locks and job queues. Client commands cannot name it. */
  readonly system = new KvState();
  /** Called when an expired key of a numbered database is removed or overwritten. */
  onExpired: ((db: number, key: string) => void) | null = null;
  /** See `KvMachine.reportReplacedTo`. */
  onReplaced: ReplacedListener | null = null;
  /** Databases 1 to 15, in ascending order of their numbers. */
  #others = new Map<number, KvState>();
  readonly #watches: KeyWatches[] = [];
  #inTransaction = false;

  /** @throws RangeError if there is no such database. */
  at(db = 0): KvState {
    return db === 0 ? this.main : (this.#others.get(db) ?? this.#create(db));
  }

  /** The numbered databases that exist, in ascending order. */
  get numbered(): readonly (readonly [db: number, state: KvState])[] {
    return [[0, this.main], ...this.#others];
  }

  /**
   * Returns this node's watches of a database. The watches stay with the database number when databases are
   * swapped.
   */
  watchesAt(db = 0): KeyWatches {
    this.#watches[db] ??= new KeyWatches();
    return this.#watches[db];
  }

  /** Returns the index of the last entry that swapped the database, or 0. */
  swappedAt(db = 0): number {
    const swaps = this.system.collection(SWAPS_KEY);
    return swaps === undefined ? 0 : Number(textOf(this.system.open('hash', swaps).get(String(db)) ?? ''));
  }

  /** Returns the sum of a count over the numbered databases. */
  total(count: 'size' | 'expiring'): number {
    let sum = this.main[count];
    for (const state of this.#others.values()) sum += state[count];
    return sum;
  }

  /** The estimated memory of all databases, including the system database, in bytes. */
  get memory(): number {
    let sum = this.main.memory + this.system.memory;
    if (this.#others.size > 0) for (const state of this.#others.values()) sum += state.memory;
    return sum;
  }

  /** The group time at which the first key or field expires, or null. */
  get deadline(): number | null {
    let first = earlierDeadline(this.main.deadline, this.system.deadline);
    for (const state of this.#others.values()) first = earlierDeadline(first, state.deadline);
    return first;
  }

  /**
   * Advances group time. The numbered databases together remove up to `max` expired keys and fields, and the
   * system database removes up to `max` more.
   */
  advanceTime(time: number, max: number): void {
    let left = this.main.moveTo(time, max);
    this.system.moveTo(time, max);
    if (this.#others.size > 0) for (const state of this.#others.values()) left = state.moveTo(time, left);
  }

  /** Begins a transaction in all databases. */
  begin(): void {
    this.#inTransaction = true;
    for (const state of this.#allStates) state.begin();
  }

  /** @param counts true to commit, false to roll back to the state at `begin`. */
  end(counts: boolean): void {
    this.#inTransaction = false;
    for (const state of this.#allStates) state.end(counts);
  }

  /** Returns a copy of all data in O(1). */
  content(): KvContent {
    const others = new Map([...this.#others].map(([db, state]) => [db, state.content()]));
    return { main: this.main.content(), system: this.system.content(), others, time: this.main.time };
  }

  /** Replaces all data in O(1). Later changes do not affect `content`. */
  replace({ main, system, others, time }: KvContent): void {
    this.main.replace(main, time);
    this.system.replace(system, time);
    for (const db of others.keys()) this.at(db);
    for (const [db, state] of this.#others) state.replace(others.get(db) ?? emptyState(), time);
    // The new content stands in for log entries that this node did not apply. Those entries may have written
    // any key.
    for (const watches of this.#watches) watches?.allWritten();
  }

  get #allStates(): readonly KvState[] {
    return [this.main, this.system, ...this.#others.values()];
  }

  #newState(db: number): KvState {
    return new KvState(
      (key) => this.onExpired?.(db, key),
      (key, bytes) => this.onReplaced?.(db, key, bytes),
    );
  }

  #create(db: number): KvState {
    if (!isDatabase(db))
      throw new RangeError(`database ${db} does not exist: use 0 to ${DATABASE_COUNT - 1}`);
    const state = this.#newState(db);
    state.moveTo(this.main.time, 0);
    if (this.#inTransaction) state.begin();
    this.#others = new Map([...this.#others, [db, state] as const].sort(([a], [b]) => a - b));
    return state;
  }
}

/** Returns true for the number of a database. */
export function isDatabase(db: number): boolean {
  return Number.isInteger(db) && db >= 0 && db < DATABASE_COUNT;
}

/** Returns the earlier of two deadlines, of which null means never. */
export function earlierDeadline(a: number | null, b: number | null): number | null {
  return a === null || b === null ? (a ?? b) : Math.min(a, b);
}
