/*
 * This file has the limits on the shape of a value. They apply only where a call enters, and never to logged
 * entries or stored data. All nodes have the same limits, because a value that one admits reaches the others.
 */

/**
 * The most values that the input of one call may have. A byte of input can decode to 60 bytes of objects, so
 * the limit on its size does not protect the heap. Each array and object counts, and so does each of its
 * members.
 */
export const MAX_INPUT_VALUES = 250_000;
/** A decoded byte array takes as much memory as this many other values, and counts as that many. */
export const VALUES_PER_BYTE_ARRAY = 4;
/**
 * The deepest nesting of a value in JSON or CBOR. Recursive code overflows the stack at about 2,500 levels.
 */
export const MAX_NESTING_DEPTH = 1_000;

/** Completes an error's message after its subject, such as `invalid input for the query list: `. */
export const TOO_MANY_VALUES = `it has more than ${MAX_INPUT_VALUES} values, which is the limit: split it over several calls, or pass bulk data as one string or byte array`;
export const TOO_DEEP = `it is circular or too deeply nested: the limit is ${MAX_NESTING_DEPTH} levels, so flatten it`;

/** Returns true for the error that V8, JavaScriptCore or SpiderMonkey throws when the stack is full. */
export function isStackOverflow(error: unknown): boolean {
  return /^(Maximum call stack size exceeded|too much recursion)/.test(
    (error as Error | null)?.message ?? '',
  );
}

/**
 * Returns true if JSON in UTF-8 has more than {@link MAX_INPUT_VALUES} values. It builds none of them. For
 * invalid JSON, it counts at least the values that a parser builds before it fails.
 */
export function hasTooManyJsonValues(json: Uint8Array): boolean {
  if (json.length < MAX_INPUT_VALUES) return false;
  let count = 1;
  let isAfterOpening = false;
  for (let at = 0; at < json.length && count <= MAX_INPUT_VALUES; at++) {
    const byte = json[at] as number;
    if (byte <= Char.space) continue;
    // Each member but the first follows a comma.
    if (byte === Char.comma || (isAfterOpening && byte !== Char.endOfArray && byte !== Char.endOfObject))
      count++;
    isAfterOpening = byte === Char.array || byte === Char.object;
    if (byte === Char.quote) at = findEndOfString(json, at);
  }
  return count > MAX_INPUT_VALUES;
}

const Char = {
  space: 0x20,
  quote: 0x22,
  comma: 0x2c,
  array: 0x5b,
  backslash: 0x5c,
  endOfArray: 0x5d,
  object: 0x7b,
  endOfObject: 0x7d,
} as const;

/** Returns the offset of the quote that ends the string, or the end of the text. */
function findEndOfString(json: Uint8Array, start: number): number {
  for (let end = json.indexOf(Char.quote, start + 1); end >= 0; end = json.indexOf(Char.quote, end + 1)) {
    let backslashes = 0;
    while (json[end - backslashes - 1] === Char.backslash) backslashes++;
    if (backslashes % 2 === 0) return end;
  }
  return json.length;
}
