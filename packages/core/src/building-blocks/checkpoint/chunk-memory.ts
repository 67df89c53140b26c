/** Allocates the bytes of new chunks. */
export interface ChunkMemory {
  /** Returns `length` bytes with arbitrary contents, for the caller to fill. */
  take(length: number): Uint8Array;
}

/** Gives each chunk its own buffer, which is freed with the chunk. */
export const unpooledMemory: ChunkMemory = { take: (length) => new Uint8Array(length) };

/** The size of one allocation, in bytes. A larger chunk gets its own buffer. */
const BLOCK_BYTES = 256 * 1024;

/**
 * A reusable arena for chunks, for callers that store each step's chunks before taking the next step. A large
 * state has hundreds of thousands of chunks. Separate buffers would be off-heap, and about every 64 MiB of
 * them would trigger a full garbage collection.
 */
export class ReusedChunkMemory implements ChunkMemory {
  readonly #blocks: Uint8Array[] = [];
  /** The number of full blocks, and the bytes used in the next block. */
  #fullBlocks = 0;
  #usedBytes = 0;

  take(length: number): Uint8Array {
    if (length > BLOCK_BYTES) return unpooledMemory.take(length);
    if (this.#usedBytes + length > BLOCK_BYTES) {
      this.#fullBlocks += 1;
      this.#usedBytes = 0;
    }
    this.#blocks[this.#fullBlocks] ??= new Uint8Array(BLOCK_BYTES);
    const from = this.#usedBytes;
    this.#usedBytes += length;
    return (this.#blocks[this.#fullBlocks] as Uint8Array).subarray(from, this.#usedBytes);
  }

  /**
   * Makes the memory available again. Afterwards, the caller must not read any array that `take` returned
   * before this call.
   */
  reuse(): void {
    this.#fullBlocks = 0;
    this.#usedBytes = 0;
  }
}
