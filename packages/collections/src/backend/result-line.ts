import type { Changes } from '@smalti/keyspace/internal/wire';
import type { Observer } from './observer.ts';

interface JobObserver {
  readonly changedIds: Set<string>;
  readonly wake: () => void;
}

/** The observers of some jobs of one queue. A change wakes only those whose jobs it concerns. */
export class ResultLine {
  readonly #changes: Changes;
  readonly #keys: readonly string[];
  readonly #observersById = new Map<string, Set<JobObserver>>();
  #cursor: number;

  /**
   * @param keys the queue's collections whose members are job ids, and whose changes concern the observers.
   */
  constructor(changes: Changes, keys: readonly string[]) {
    this.#changes = changes;
    this.#keys = keys;
    this.#cursor = changes.place;
  }

  join(ids: readonly string[], wake: () => void): Observer {
    const all = this.#observersById;
    const observer = { changedIds: new Set(ids), wake };
    for (const id of ids) all.set(id, (all.get(id) ?? new Set<JobObserver>()).add(observer));
    return {
      changedIds: observer.changedIds,
      placeholder: () => null,
      close() {
        for (const id of ids) if (all.get(id)?.delete(observer) && all.get(id)?.size === 0) all.delete(id);
      },
    };
  }

  /** Must be called after each change of the keys. */
  changed(): void {
    const ids = this.#changedIds() ?? this.#observersById.keys();
    this.#cursor = this.#changes.place;
    const woken = new Set<JobObserver>();
    for (const id of ids) {
      for (const observer of this.#observersById.get(id) ?? []) {
        observer.changedIds.add(id);
        woken.add(observer);
      }
    }
    for (const { wake } of woken) wake();
  }

  /** Returns null if any job may have changed. */
  #changedIds(): string[] | null {
    const ids: string[] = [];
    for (const key of this.#keys) {
      for (let place = this.#cursor; ;) {
        const change = this.#changes.next(key, place);
        if (change === null) break;
        if (change === 'lost' || change.member === null) return null;
        ids.push(change.member);
        place = change.place;
      }
    }
    return ids;
  }
}
