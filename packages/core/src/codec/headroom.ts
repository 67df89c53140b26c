import { sharedState } from '../vocabulary/shared-state.ts';

/**
 * The maximum size of the headers prepended to an outgoing message. Those headers identify the message's sync
 * strategy and its group.
 */
export const HEADROOM_BYTES = 160;

/** The arrays whose headroom is still unused. */
const arraysWithHeadroom = sharedState('arraysWithHeadroom', new WeakSet<Uint8Array>());

/**
 * Allocates an array for a large message, with headroom in front of it. Lower layers can then prepend their
 * headers without copying the message.
 */
export function allocateWithHeadroom(length: number): Uint8Array {
  return viewWithHeadroom(new ArrayBuffer(HEADROOM_BYTES + length), length);
}

/** Returns the `length` bytes after the headroom of a buffer that has no other user. */
export function viewWithHeadroom(buffer: ArrayBuffer, length: number): Uint8Array {
  const bytes = new Uint8Array(buffer, HEADROOM_BYTES, length);
  arraysWithHeadroom.add(bytes);
  return bytes;
}

/**
 * Returns true if `bytes` has enough unused headroom that {@link prependHeader} can prepend a header without
 * copying.
 */
export function hasHeadroom(head: number, bytes: Uint8Array): boolean {
  return bytes.byteOffset >= head && arraysWithHeadroom.has(bytes);
}

/**
 * Returns `head` followed by `bytes` in one array. If `bytes` has headroom, the result uses that headroom and
 * shares memory with `bytes`, whose contents do not change. Headroom is used only once, so a second call with
 * the same array makes a copy.
 */
export function prependHeader(head: Uint8Array, bytes: Uint8Array): Uint8Array {
  const length = head.length + bytes.length;
  const isFree = hasHeadroom(head.length, bytes) && arraysWithHeadroom.delete(bytes);
  const whole = isFree
    ? new Uint8Array(bytes.buffer, bytes.byteOffset - head.length, length)
    : new Uint8Array(length);
  whole.set(head);
  if (isFree) arraysWithHeadroom.add(whole);
  else whole.set(bytes, head.length);
  return whole;
}
