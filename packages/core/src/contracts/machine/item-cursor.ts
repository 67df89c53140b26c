/**
 * Reads sorted snapshot items in place, without an object for each. The fields describe the current item: its
 * key is in `keyBytes` from `keyFrom` up to, but excluding, `keyTo`, and its value likewise. The arrays are
 * views of larger buffers, so code that uses their `buffer` must add their `byteOffset`. `next` does not
 * change their content.
 */
export interface ItemCursor {
  /** The array that contains the current item's key. */
  readonly keyBytes: Uint8Array;
  /** The offset in `keyBytes` at which the key starts. */
  readonly keyFrom: number;
  /** The offset in `keyBytes` just after the key. */
  readonly keyTo: number;
  /** The array that contains the current item's value. */
  readonly valueBytes: Uint8Array;
  /** The offset in `valueBytes` at which the value starts. */
  readonly valueFrom: number;
  /** The offset in `valueBytes` just after the value. */
  readonly valueTo: number;
  /** Moves to the next item, which is the first one at the first call. Returns false if there is none. */
  next(): boolean;
}
