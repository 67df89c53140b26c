/**
 * Returns bytes that are safe to retain for a long time. They are copied if they fill less than half of their
 * buffer, because a small view into a large message or buffer pool keeps the whole buffer alive.
 */
export function ownBytes(bytes: Uint8Array): Uint8Array {
  return 2 * bytes.length >= bytes.buffer.byteLength ? bytes : Uint8Array.from(bytes);
}
