import { PackedReader, packedText } from './packed-text.ts';
import type { StoredPart } from './stored-part.ts';

/**
 * Enforces the concurrency limit per key. It counts the slots that the jobs of each key hold, and keeps the
 * key's waiting jobs in order. For each key, the hash has one field with the count, directly followed by one
 * field for each waiting job. A key with waiting jobs always has a slot in use.
 */
export class KeySlots {
  readonly #stored: StoredPart;

  constructor(part: StoredPart) {
    this.#stored = part;
  }

  /** Gives the job a slot and returns true, or else adds the job to its key's wait queue. */
  acquireOrWait(key: string, id: string, maxSlots: number): boolean {
    const used = this.used(key);
    const isFree = used < maxSlots && this.#firstWaiting(key) === null;
    if (isFree) this.#setUsed(key, used + 1);
    else this.#stored.set(packedText(key) + id, '');
    return isFree;
  }

  /** Frees `freed` slots, gives a free slot to the key's oldest waiting job, and returns that job's id. */
  admitNext(key: string, maxSlots: number, freed: 0 | 1): string | null {
    const used = this.used(key);
    const id = used - freed < maxSlots ? this.#firstWaiting(key) : null;
    const taken = id === null ? 0 : 1;
    if (id !== null) this.leaveWaitQueue(key, id);
    if (taken !== freed) this.#setUsed(key, used - freed + taken);
    return id;
  }

  leaveWaitQueue(key: string, id: string): void {
    this.#stored.delete(packedText(key) + id);
  }

  #firstWaiting(key: string): string | null {
    const [prefix, { content }] = [packedText(key), this.#stored];
    const field = content?.at(content.rank(`${prefix}\0`))?.[0];
    return field?.startsWith(prefix) ? field.slice(prefix.length) : null;
  }

  used(key: string): number {
    return new PackedReader(this.#stored.text(packedText(key)) ?? '').number();
  }

  #setUsed(key: string, used: number): void {
    if (used === 0) this.#stored.delete(packedText(key));
    else this.#stored.set(packedText(key), packedText(used));
  }
}
