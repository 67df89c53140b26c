/** Allocates the bytes of new chunks. */
export interface ChunkMemory {
  /** Returns `length` bytes with arbitrary contents, for the caller to fill. */
  take(length: number): Uint8Array;
}

/** Gives each chunk its own buffer, which is freed with the chunk. */
export const ownMemory: ChunkMemory = { take: (length) => new Uint8Array(length) };

/** The size of one allocation, in bytes. A larger chunk gets its own buffer. */
const BLOCK_BYTES = 256 * 1024;

/**
 * A reusable arena for chunks, for callers that store each step's chunks before taking the next step. A large state has hundreds of
 * thousands of chunks. Separate buffers would be off-heap, and about every 64 MiB of them would trigger a full garbage collection.
 */
export class ReusedChunkMemory implements ChunkMemory {
  readonly #blocks: Uint8Array[] = [];
  /** The number of full blocks, and the bytes used in the next block. */
  #full = 0;
  #used = 0;

  take(length: number): Uint8Array {
    if (length > BLOCK_BYTES) return ownMemory.take(length);
    if (this.#used + length > BLOCK_BYTES) {
      this.#full += 1;
      this.#used = 0;
    }
    this.#blocks[this.#full] ??= new Uint8Array(BLOCK_BYTES);
    const from = this.#used;
    this.#used += length;
    return (this.#blocks[this.#full] as Uint8Array).subarray(from, this.#used);
  }

  /** Makes the memory available again. The caller must not read any array returned by an earlier `take`. */
  reuse(): void {
    this.#full = 0;
    this.#used = 0;
  }
}
