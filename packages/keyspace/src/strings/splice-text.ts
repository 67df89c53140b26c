import { latin1Of, passingBytes, writeText } from '../machine/latin1-bytes.ts';

/*
 * V8 joins strings lazily, and allocates the result in the heap when it is first read. A node would then count too little memory, accept more
 * writes, and run out during the next checkpoint. These functions allocate long results at once.
 */

/** From this length on, Node.js keeps a string that it decodes from bytes outside the heap. */
const EXTERNAL_BYTES = 1_000_000;
const MAX_REMEMBERED_LENGTHS = 256;

/** The lengths of long strings that {@link appendText} returned recently. These are in the heap already, so they are not copied again. */
const appendedLengths = new Set<number>();

/** Returns `before` with `value` written at `offset`, after zero bytes if `before` is shorter. */
export function overwriteText(before: string, offset: number, value: string): string {
  const bytes = passingBytes(Math.max(before.length, offset + value.length));
  bytes.fill(0, before.length);
  writeText(bytes, before, 0);
  writeText(bytes, value, offset);
  return latin1Of(bytes, 0);
}

/** Returns `before + value`. Repeated short appends take O(1) each. */
export function appendText(before: string, value: string): string {
  const text = before + value;
  if (text.length < EXTERNAL_BYTES) return text;
  // Converting a string to a number makes V8 flatten it.
  if (!appendedLengths.delete(before.length) || value.length >= EXTERNAL_BYTES) Number(text);
  if (appendedLengths.size >= MAX_REMEMBERED_LENGTHS) appendedLengths.clear();
  appendedLengths.add(text.length);
  return text;
}
