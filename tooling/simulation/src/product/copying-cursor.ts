import type { ItemCursor } from '@smalti/core';

/** Reads the items of another cursor from copies of its arrays. */
export class CopyingCursor implements ItemCursor {
  keyBytes: Uint8Array = new Uint8Array(0);
  keyFrom = 0;
  keyTo = 0;
  valueBytes: Uint8Array = new Uint8Array(0);
  valueFrom = 0;
  valueTo = 0;
  readonly #source: ItemCursor;
  readonly #copies = new Map<Uint8Array, Uint8Array>();

  constructor(source: ItemCursor) {
    this.#source = source;
  }

  next(): boolean {
    const source = this.#source;
    if (!source.next()) return false;
    ({ keyFrom: this.keyFrom, keyTo: this.keyTo, valueFrom: this.valueFrom, valueTo: this.valueTo } = source);
    this.keyBytes = this.#copyOf(source.keyBytes);
    this.valueBytes = this.#copyOf(source.valueBytes);
    return true;
  }

  /** Destroys the bytes of all items so far, as the reuse of a buffer would. */
  overwriteCopies(): void {
    for (const copy of this.#copies.values()) copy.fill(0xee);
  }

  #copyOf(bytes: Uint8Array): Uint8Array {
    const copy = this.#copies.get(bytes) ?? new Uint8Array(bytes);
    this.#copies.set(bytes, copy);
    return copy;
  }
}
