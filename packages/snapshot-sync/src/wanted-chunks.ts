import type { ChunkName } from '@smalti/core';

/** The queue of chunks that have not been requested yet. */
export class WantedChunks {
  /** Retries go first, because a reader that streams the checkpoint is blocked on them. */
  readonly #retries = new Set<ChunkName>();
  readonly #neverRequested = new Set<ChunkName>();

  get size(): number {
    return this.#retries.size + this.#neverRequested.size;
  }

  add(name: ChunkName): void {
    if (!this.#retries.has(name)) this.#neverRequested.add(name);
  }

  /** Requeues a chunk whose request failed. */
  requeue(name: ChunkName): void {
    this.#neverRequested.delete(name);
    this.#retries.add(name);
  }

  delete(name: ChunkName): void {
    this.#retries.delete(name);
    this.#neverRequested.delete(name);
  }

  clear(): void {
    this.#retries.clear();
    this.#neverRequested.clear();
  }

  *[Symbol.iterator](): IterableIterator<ChunkName> {
    yield* this.#retries;
    yield* this.#neverRequested;
  }
}
