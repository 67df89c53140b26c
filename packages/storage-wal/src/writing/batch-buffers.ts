import { type BufferLoan, BufferPool, type DiskFile, type Hasher, isBorrower } from '@smalti/core';

/** For a smaller batch, a new buffer costs less than a loan. */
const MIN_POOLED_BYTES = 64 * 1024;

/** Reuses the buffers of large batches, which would otherwise cause frequent full garbage collections. */
export class BatchBuffers {
  /** The reference is weak, so that a log keeps no memory once its large writes have ended. */
  #pool: WeakRef<BufferPool> | null = null;

  /**
   * Starts the loan for one batch, to be released once the batch is written. Returns null if the batch needs
   * a new buffer, because it is small, or because the file or the hasher might keep its bytes.
   */
  startLoan(batchBytes: number, file: DiskFile, hasher: Hasher): BufferLoan | null {
    if (batchBytes < MIN_POOLED_BYTES || !isBorrower(file.writeAndSync) || !isBorrower(hasher.crc32))
      return null;
    const pool = this.#pool?.deref() ?? new BufferPool();
    this.#pool = new WeakRef(pool);
    return pool.startLoan();
  }
}
