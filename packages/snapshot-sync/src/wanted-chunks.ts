import type { ChunkName } from '@smalti/core';

/** The queue of chunks that have not been requested yet. */
export class WantedChunks {
  /** Retries go first, because a reader that streams the checkpoint is blocked on them. */
  readonly #again = new Set<ChunkName>();
  readonly #fresh = new Set<ChunkName>();

  get size(): number {
    return this.#again.size + this.#fresh.size;
  }

  add(name: ChunkName): void {
    if (!this.#again.has(name)) this.#fresh.add(name);
  }

  /** Requeues a chunk whose request failed. */
  back(name: ChunkName): void {
    this.#fresh.delete(name);
    this.#again.add(name);
  }

  delete(name: ChunkName): void {
    this.#again.delete(name);
    this.#fresh.delete(name);
  }

  clear(): void {
    this.#again.clear();
    this.#fresh.clear();
  }

  *[Symbol.iterator](): IterableIterator<ChunkName> {
    yield* this.#again;
    yield* this.#fresh;
  }
}
