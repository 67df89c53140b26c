import type { PartName } from '@smalti/core';

/** The queue of chunks that have not been requested yet. */
export class WantedParts {
  /** Retries go first, because a reader that streams the checkpoint is blocked on them. */
  readonly #again = new Set<PartName>();
  readonly #fresh = new Set<PartName>();

  get size(): number {
    return this.#again.size + this.#fresh.size;
  }

  add(name: PartName): void {
    if (!this.#again.has(name)) this.#fresh.add(name);
  }

  /** Requeues a chunk whose request failed. */
  back(name: PartName): void {
    this.#fresh.delete(name);
    this.#again.add(name);
  }

  delete(name: PartName): void {
    this.#again.delete(name);
    this.#fresh.delete(name);
  }

  clear(): void {
    this.#again.clear();
    this.#fresh.clear();
  }

  *[Symbol.iterator](): IterableIterator<PartName> {
    yield* this.#again;
    yield* this.#fresh;
  }
}
