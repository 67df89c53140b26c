import { coarseExpiry } from '../../operation/system/coarse-expiry.ts';
import { decodeExpiry, encodeExpiry } from '../../storage/entries/number-text.ts';
import { PackedReader, packedText } from './packed-text.ts';
import type { QueueSettings } from './queue-settings.ts';
import type { StoredPart } from './stored-part.ts';

/**
 * Enforces the rate limit for each key over a sliding window. The hash has one expiring field for each start
 * of a job, named by the key and the time.
 *
 * While a key's rate is used up, one of its jobs is delayed until the window allows a start. The field with
 * the key's own name holds the id of this *front* job. The key's other jobs stay in its wait queue, so a
 * throttled key is never scanned.
 */
export class KeyRates {
  readonly #starts: StoredPart;
  readonly #time: number;
  readonly #limit: number;
  readonly #windowMs: number;

  constructor(part: StoredPart, time: number, { keyRateLimit, keyRateWindowMs }: QueueSettings) {
    this.#starts = part;
    this.#time = time;
    this.#limit = keyRateLimit;
    this.#windowMs = keyRateWindowMs;
  }

  /** Returns the time at which the key's next job may start; null if it may start now. */
  blockedUntil(key: string): number | null {
    const end = this.#startsBefore(key, this.#time + 1);
    const starts = end - this.#startsBefore(key, Math.max(0, this.#time - this.#windowMs + 1));
    if (starts < this.#limit) return null;
    const reader = new PackedReader(this.#starts.content?.stored.at(end - this.#limit)?.[0] ?? '');
    reader.text();
    return Math.min(Number(decodeExpiry(reader.rest(), 0)) + this.#windowMs, Number.MAX_SAFE_INTEGER);
  }

  charge(key: string): void {
    const sameTime = this.#startsBefore(key, this.#time + 1) - this.#startsBefore(key, this.#time);
    const field = packedText(key) + encodeExpiry(this.#time) + packedText(sameTime);
    this.#starts.set(field, { value: '', at: coarseExpiry(this.#time + this.#windowMs) });
  }

  frontOf(key: string): string | undefined {
    return this.#starts.text(packedText(key));
  }

  setFront(key: string, id: string): void {
    this.#starts.set(packedText(key), id);
  }

  /** Has no effect unless the job is the key's front. */
  leaveFront(key: string, id: string): void {
    if (this.frontOf(key) === id) this.#starts.delete(packedText(key));
  }

  /**
   * Returns a rank among all stored fields. Skipping the expired ones would take a scan, and they lie outside
   * the window anyway.
   */
  #startsBefore(key: string, time: number): number {
    return this.#starts.content?.stored.rank(packedText(key) + encodeExpiry(time)) ?? 0;
  }
}
