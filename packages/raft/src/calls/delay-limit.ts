/** A queue should drain within this time, because a lease renewal cannot overtake what is in it. */
const TARGET_DELAY_MS = 1_000;
/** A slow group may still have this many bytes in a queue, so that it works in batches. */
const MIN_LIMIT_BYTES = 512 * 1024;

/** Lowers the byte limit of a queue while its items take too long to pass it. */
export class DelayLimit {
  bytes: number;
  readonly #maxBytes: number;

  constructor(maxBytes: number) {
    this.bytes = maxBytes;
    this.#maxBytes = maxBytes;
  }

  /** Records that an item has left the queue `delayMs` after it brought the queue to `queuedBytes`. */
  record(queuedBytes: number, delayMs: number): void {
    const drainedInTime = Math.floor((queuedBytes * TARGET_DELAY_MS) / Math.max(1, delayMs));
    // A short queue that drains in time does not show that a longer one would not.
    const floor = delayMs > TARGET_DELAY_MS ? MIN_LIMIT_BYTES : this.bytes;
    this.bytes = Math.min(this.#maxBytes, Math.max(floor, drainedInTime));
  }
}
