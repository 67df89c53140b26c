/** The maximum number of bytes that the bulk lane delivers in one event loop turn. */
const BULK_BYTES_PER_TURN = 256 * 1024;

/**
 * Spreads bulk delivery over several event loop turns when the hub has no network model (`medium`), so that
 * control frames can overtake bulk frames, as they do on a network.
 */
export class BulkPacer {
  readonly #defer: (work: () => void) => void;
  #waiting: { readonly bytes: number; readonly deliver: () => void }[] = [];
  #isRunning = false;

  constructor(later: (work: () => void) => void) {
    this.#defer = later;
  }

  push(bytes: number, deliver: () => void): void {
    this.#waiting.push({ bytes, deliver });
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#defer(() => this.#deliverTurn());
  }

  #deliverTurn(): void {
    let bytes = 0;
    let count = 0;
    while (count < this.#waiting.length && bytes < BULK_BYTES_PER_TURN)
      bytes += this.#waiting[count++]?.bytes ?? 0;
    const now = this.#waiting.slice(0, count);
    this.#waiting = this.#waiting.slice(count);
    this.#isRunning = this.#waiting.length > 0;
    if (this.#isRunning) this.#defer(() => this.#deliverTurn());
    for (const { deliver } of now) deliver();
  }
}
