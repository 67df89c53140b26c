import { allocatePooled, latin1Of, writeText } from '../../storage/values/latin1-bytes.ts';

/*
 * V8 concatenates strings lazily, and allocates the result in the heap when it is first read. A node would
 * then count too little memory, accept more writes, and run out of memory during the next checkpoint. These
 * functions allocate long results at once.
 */

/**
 * When Node.js decodes a string of at least this length from bytes, it stores the string outside the heap.
 */
const MIN_OFF_HEAP_BYTES = 1_000_000;
const MAX_REMEMBERED_LENGTHS = 256;

/**
 * The lengths of long strings that {@link appendText} returned recently. Those strings are in the heap
 * already, so they are not copied again.
 */
const appendedLengths = new Set<number>();

/**
 * Returns `before` with `value` written at `offset`. If `before` is shorter than `offset`, it is first padded
 * with zero bytes.
 */
export function overwriteText(before: string, offset: number, value: string): string {
  const bytes = allocatePooled(Math.max(before.length, offset + value.length));
  bytes.fill(0, before.length);
  writeText(bytes, before, 0);
  writeText(bytes, value, offset);
  return latin1Of(bytes, 0);
}

/** Returns `before + value`. Repeated short appends take O(1) each. */
export function appendText(before: string, value: string): string {
  const text = before + value;
  if (text.length < MIN_OFF_HEAP_BYTES) return text;
  // Converting a string to a number makes V8 flatten it.
  if (!appendedLengths.delete(before.length) || value.length >= MIN_OFF_HEAP_BYTES) Number(text);
  if (appendedLengths.size >= MAX_REMEMBERED_LENGTHS) appendedLengths.clear();
  appendedLengths.add(text.length);
  return text;
}
