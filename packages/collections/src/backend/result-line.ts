import type { Changes } from '@smalti/keyspace/internal/wire';
import type { Observer } from './observer.ts';

/** The observers of some jobs of one queue. A change wakes only those whose jobs it concerns. */
export class ResultLine {
  readonly #changes: Changes;
  readonly #keys: readonly string[];
  readonly #wakesById = new Map<string, Set<() => void>>();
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
    const all = this.#wakesById;
    for (const id of ids) all.set(id, (all.get(id) ?? new Set<() => void>()).add(wake));
    return {
      placeholder: () => null,
      close() {
        for (const id of ids) if (all.get(id)?.delete(wake) && all.get(id)?.size === 0) all.delete(id);
      },
    };
  }

  /** Must be called after each change of the keys. */
  changed(): void {
    const ids = this.#changedIds() ?? this.#wakesById.keys();
    this.#cursor = this.#changes.place;
    for (const wake of new Set([...ids].flatMap((id) => [...(this.#wakesById.get(id) ?? [])]))) wake();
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
