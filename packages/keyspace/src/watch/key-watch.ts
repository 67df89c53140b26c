import type { KvResult } from '../machine/result.ts';
import type { KvCondition } from '../machine/types.ts';
import { guardConditions } from './guards.ts';

/** The watches of one node, by key. They are not part of the replicated state. */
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

  /** Reports a write to all watches. */
  allWritten(): void {
    for (const key of this.#listeners.keys()) this.written(key);
  }
}

interface WatchedState {
  conditionOn(key: string): KvCondition;
  holds(condition: KvCondition): boolean;
}

/**
 * The keys that one client watches, as with Redis's `WATCH`: any write counts as a change, even if it is undone.
 *
 * A collection has a revision, which a transaction can have as its condition. Strings and absent keys have none, so two mechanisms cover the
 * time between them. This node tracks their writes until it has applied a `guard` command for {@link unversionedKeys}, and the replicated
 * guards cover the entries from there to the transaction.
 */
export class KeyWatch {
  readonly #watches: KeyWatches;
  readonly #state: WatchedState;
  readonly #conditions = new Map<string, KvCondition>();
  #written = false;
  readonly #onWrite = (): void => {
    this.#written = true;
  };

  constructor(watches: KeyWatches, state: WatchedState) {
    this.#watches = watches;
    this.#state = state;
  }

  /** True if a key was written, or has expired, in the entries that this node has applied. */
  get changed(): boolean {
    return this.#written || !this.conditions.every((each) => this.#state.holds(each));
  }

  /** The conditions that the keys still hold what they held. Alone, they miss a string that was changed and changed back. */
  get conditions(): readonly KvCondition[] {
    return [...this.#conditions.values()];
  }

  /** The watched keys that held a string or nothing. */
  get unversionedKeys(): readonly string[] {
    return this.conditions.filter((each) => !hasRevision(each)).map(({ key }) => key);
  }

  /** Starts to watch the key, and returns its condition; null if the key is watched already. */
  add(key: string): KvCondition | null {
    if (this.#conditions.has(key)) return null;
    const condition = this.#state.conditionOn(key);
    this.#conditions.set(key, condition);
    if (!hasRevision(condition)) this.#watches.add(key, this.#onWrite);
    return condition;
  }

  /** Returns conditions that detect every later write. @param guarded is the result of a `guard` command for {@link unversionedKeys}. */
  guardedConditions(guarded: KvResult): readonly KvCondition[] {
    return [...this.conditions.filter(hasRevision), ...guardConditions(this.unversionedKeys, guarded)];
  }

  /** Stops tracking writes. */
  release(): void {
    for (const key of this.#conditions.keys()) this.#watches.delete(key, this.#onWrite);
  }
}

function hasRevision(condition: KvCondition): boolean {
  return 'revision' in condition;
}
