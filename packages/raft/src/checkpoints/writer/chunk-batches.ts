import type { ChunkName } from '@smalti/core';
import { type ChunkMemory, type CutChunk, ReusedChunkMemory } from '@smalti/core/checkpoint';
import { run, type Steps } from '@smalti/core/steps';

/**
 * Collects new chunks in one batch while the previous batch is being written, so that hashing and disk writes
 * overlap.
 */
export class ChunkBatches implements ChunkMemory {
  readonly #put: (chunks: ReadonlyMap<ChunkName, Uint8Array>) => Steps<void>;
  #chunks = new Map<ChunkName, Uint8Array>();
  #bytes = 0;
  #currentMemory = new ReusedChunkMemory();
  /** The memory of the previous batch, which must stay unchanged until it is written. */
  #previousMemory = new ReusedChunkMemory();
  #isWriting = false;
  #error: Error | null = null;
  #onWritten: () => void = () => {};

  constructor(put: (chunks: ReadonlyMap<ChunkName, Uint8Array>) => Steps<void>) {
    this.#put = put;
  }

  /** The size of the batch that is being filled. */
  get bytes(): number {
    return this.#bytes;
  }

  take(length: number): Uint8Array {
    return this.#currentMemory.take(length);
  }

  add(chunks: readonly CutChunk[]): void {
    for (const { name, bytes } of chunks) {
      this.#chunks.set(name, bytes);
      this.#bytes += bytes.length;
    }
  }

  /**
   * Waits for the previous batch, and then starts to write this one.
   * @throws the error of the previous batch.
   */
  *write(): Steps<void> {
    yield* this.#awaitWrite();
    const chunks = this.#chunks;
    [this.#chunks, this.#bytes] = [new Map(), 0];
    [this.#currentMemory, this.#previousMemory] = [this.#previousMemory, this.#currentMemory];
    this.#currentMemory.reuse();
    this.#isWriting = true;
    run(this.#put(chunks), (error) => {
      this.#isWriting = false;
      this.#error = error;
      this.#onWritten();
    });
  }

  /** Writes the remaining chunks, and waits until all are stored. */
  *finish(): Steps<void> {
    if (this.#bytes > 0) yield* this.write();
    yield* this.#awaitWrite();
  }

  *#awaitWrite(): Steps<void> {
    if (this.#isWriting) {
      yield (resume) => {
        this.#onWritten = () => resume(null, undefined);
      };
      this.#onWritten = () => {};
    }
    if (this.#error !== null) throw this.#error;
  }
}
