import { ByteWriter } from '@smalti/core';

/** The largest writer that is kept for reuse. It fits a batch of 4 MiB plus one more chunk. */
const MAX_SPARE_BYTES = 5 * 1024 * 1024;

/**
 * All stores in a process share one spare `ByteWriter`: there may be thousands of stores, but few write at
 * the same time.
 */
let spareWriter: ByteWriter | null = null;

/**
 * Returns a writer for a batch, reusing the previous writer's buffer if that buffer is free. New buffers
 * would be allocated off-heap, and V8 runs a full garbage collection for about every 64 MiB of such memory.
 */
export function takeWriter(): ByteWriter {
  const writer = spareWriter ?? new ByteWriter();
  spareWriter = null;
  return writer;
}

/**
 * Offers a writer for reuse once its bytes are no longer needed. Do not call this function after an error:
 * the write may still be in flight.
 */
export function returnWriter(writer: ByteWriter): void {
  if (writer.length <= MAX_SPARE_BYTES) spareWriter = writer;
}

/** Gives up the spare writer after a series of batches, so that an idle process does not keep its buffer. */
export function dropSpareWriter(): void {
  spareWriter = null;
}
