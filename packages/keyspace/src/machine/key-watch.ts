import { type KvResult, NONE } from '../operation/result.ts';
import { guardsKey } from '../types/keys/guards.ts';
import type { KvCondition } from './types.ts';

/** The watches of one node in one database, by key. They are not part of the replicated state. */
export class KeyWatches {
  readonly #listeners = new Map<string, Set<() => void>>();

  add(key: string, onWrite: () => void): void {
    this.#listeners.set(key, (this.#listeners.get(key) ?? new Set()).add(onWrite));
  }

  delete(key: string, onWrite: () => void): void {
    const listeners = this.#listeners.get(key);
    if (listeners?.delete(onWrite) && listeners.size === 0) this.#listeners.delete(key);
  }

  /** Reports a write to the watches of the key. */
  written(key: string): void {
    if (this.#listeners.size === 0) return;
    for (const onWrite of this.#listeners.get(key) ?? []) onWrite();
  }

  /** Reports a write to the watches of all keys, or of those that `matches` accepts. */
  allWritten(matches?: (key: string) => boolean): void {
    for (const key of this.#listeners.keys()) if (matches?.(key) ?? true) this.written(key);
  }
}

interface WatchedState {
  conditionOn(key: string, member: undefined, db: number): KvCondition;
  holds(condition: KvCondition): boolean;
}

/**
 * The keys that one client watches, as with Redis's `WATCH`: any write counts as a change, even if it is
 * undone.
 *
 * A collection has a revision, which a transaction can use as its condition. Strings and absent keys have no
 * revision, so two mechanisms together detect writes to them. This node tracks their writes until it has
 * applied the {@link guards} commands, and the replicated guards detect writes from then until the
 * transaction.
 */
export class KeyWatch {
  readonly #watchesAt: (db?: number) => KeyWatches;
  readonly #state: WatchedState;
  readonly #conditions = new Map<string, KvCondition>();
  #wasWritten = false;
  readonly #onWrite = (): void => {
    this.#wasWritten = true;
  };

  constructor(watchesAt: (db?: number) => KeyWatches, state: WatchedState) {
    this.#watchesAt = watchesAt;
    this.#state = state;
  }

  /** True if a key was written, or has expired, in the entries that this node has applied. */
  get changed(): boolean {
    return this.#wasWritten || !this.conditions.every((each) => this.#state.holds(each));
  }

  /**
   * Transaction conditions that require each key to have the same value as when it was first watched. Without
   * guards, these conditions miss a string that was changed and changed back.
   */
  get conditions(): readonly KvCondition[] {
    return [...this.#conditions.values()];
  }

  /**
   * The `guard` commands for the watched keys that held a string or were absent. There is one command for
   * each database that has such keys.
   */
  get guards(): readonly { readonly op: 'guard'; readonly keys: readonly string[]; readonly db: number }[] {
    const keysByDatabase = new Map<number, string[]>();
    for (const { key, db = 0 } of this.conditions.filter((each) => !hasRevision(each))) {
      const keys = keysByDatabase.get(db) ?? [];
      keys.push(key);
      keysByDatabase.set(db, keys);
    }
    return [...keysByDatabase].map(([db, keys]) => ({ op: 'guard', keys, db }));
  }

  /** Starts to watch the key, and returns its condition; null if the key is watched already. */
  add(key: string, db = 0): KvCondition | null {
    const name = `${db} ${key}`;
    if (this.#conditions.has(name)) return null;
    const condition = this.#state.conditionOn(key, undefined, db);
    this.#conditions.set(name, condition);
    if (!hasRevision(condition)) this.#watchesAt(db).add(key, this.#onWrite);
    return condition;
  }

  /**
   * Returns conditions that detect every later write.
   * @param results are the results of the {@link guards} commands.
   */
  guardedConditions(results: readonly KvResult[]): readonly KvCondition[] {
    const guarded = this.guards.flatMap(({ keys, db }, at) => guardConditions(keys, results[at] ?? NONE, db));
    return [...this.conditions.filter(hasRevision), ...guarded];
  }

  /** Stops tracking writes. */
  release(): void {
    for (const { key, db } of this.#conditions.values()) this.#watchesAt(db).delete(key, this.#onWrite);
  }
}

/**
 * Returns transaction conditions that hold while the guards still exist.
 * @param result is the result of a `guard` command for these keys.
 */
export function guardConditions(keys: readonly string[], result: KvResult, db = 0): KvCondition[] {
  const tokens = result.kind === 'values' ? result.values : [];
  // A condition with the token 0 is never true.
  return keys.map((member, at) => ({ key: guardsKey(db), member, token: Number(tokens[at] ?? 0) }));
}

function hasRevision(condition: KvCondition): boolean {
  return 'revision' in condition;
}
