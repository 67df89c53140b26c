/** A growing writer that returns a copy of its contents, such as the writer of protobufjs. */
export interface ReusableWriter {
  /** Returns a copy of the bytes written. */
  finish(): Uint8Array;
  /** Discards the contents and keeps the memory. */
  reset(): unknown;
}

/** A writer is not reused after a message larger than this, in bytes. */
const MAX_REUSED_BYTES = 2 * 1024 * 1024;

/**
 * Reuses one writer to encode many messages. A new writer per message grows by doubling, and so allocates
 * several times the message size off-heap, which triggers full garbage collections.
 *
 * @param create creates a writer.
 * @returns a function that runs its callback on the writer and returns the bytes.
 */
export function reusedWriter<W extends ReusableWriter>(
  create: () => W,
): (write: (writer: W) => unknown) => Uint8Array {
  let kept: W | null = null;
  return (write) => {
    const writer = kept ?? create();
    // If `write` throws in the middle of a message, the writer must not be reused.
    kept = null;
    write(writer);
    const bytes = writer.finish();
    writer.reset();
    if (bytes.length <= MAX_REUSED_BYTES) kept = writer;
    return bytes;
  };
}
