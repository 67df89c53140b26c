import type { Cursor, Index } from '@smalti/core';

/** A caller that waits for an index to be applied. */
export interface Watcher {
  /** Called once, right after exactly that index was applied. */
  reached(at: Cursor): void;
  /** Called once instead of `reached`, if installing the checkpoint at `at` jumped past the awaited index. */
  skipped(at: Cursor): void;
}

/** The watchers, by the index that they wait for. */
export class Watches {
  /** No watcher waits for a lower index than this. */
  lowestIndex = Number.POSITIVE_INFINITY;
  readonly #watchers = new Map<Index, Watcher[]>();

  /** @returns a function that cancels the watch. */
  add(index: Index, watcher: Watcher): () => void {
    const watchers = this.#watchers.get(index) ?? [];
    watchers.push(watcher);
    this.#watchers.set(index, watchers);
    if (index < this.lowestIndex) this.lowestIndex = index;
    return () => {
      const left = (this.#watchers.get(index) ?? []).filter((other) => other !== watcher);
      if (left.length > 0) this.#watchers.set(index, left);
      else this.#watchers.delete(index);
    };
  }

  /**
   * Notifies the watchers of an applied index. The caller may omit other indices, but must call this method
   * for the index {@link lowestIndex}.
   */
  reached(at: Cursor): void {
    const watchers = this.#take(at.index);
    this.lowestIndex = this.#watchers.size === 0 ? Number.POSITIVE_INFINITY : at.index + 1;
    for (const watcher of watchers) watcher.reached(at);
  }

  /** Notifies watchers after a checkpoint install, which skipped all earlier indices. */
  installed(at: Cursor): void {
    for (const index of [...this.#watchers.keys()]) {
      if (index < at.index) for (const watcher of this.#take(index)) watcher.skipped(at);
    }
    this.reached(at);
  }

  #take(index: Index): readonly Watcher[] {
    const watchers = this.#watchers.get(index) ?? [];
    this.#watchers.delete(index);
    return watchers;
  }
}
