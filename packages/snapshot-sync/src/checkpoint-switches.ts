import { SmaltiError } from '@smalti/core';

/**
 * The session fails after this many consecutive switches to a newer checkpoint that did not reduce the
 * missing bytes.
 */
const MAX_FUTILE_SWITCHES = 3;

/** Detects when switching to newer checkpoints does not converge. */
export class CheckpointSwitches {
  readonly #startedAt: number;
  #missingBytes = Number.POSITIVE_INFINITY;
  #futileSwitches = 0;
  #switches = 0;

  constructor(now: number) {
    this.#startedAt = now;
  }

  /** Records a switch to the newest checkpoint, with `missing` bytes of the previous one still unfetched. */
  record(missing: number): void {
    this.#futileSwitches = missing < this.#missingBytes ? 0 : this.#futileSwitches + 1;
    this.#missingBytes = missing;
    this.#switches += 1;
  }

  /** Returns the error to fail with if the session cannot converge, or null. */
  convergenceError(fetchedBytes: number, now: number): SmaltiError | null {
    if (this.#futileSwitches < MAX_FUTILE_SWITCHES) return null;
    const seconds = Math.max(1, now - this.#startedAt) / 1000;
    const [rate, every] = [Math.round(fetchedBytes / seconds), Math.round(seconds / this.#switches)];
    const needed = Math.round((fetchedBytes + this.#missingBytes) / seconds);
    const message =
      `checkpoints are replaced faster than they are fetched: received ${rate} bytes per second, but about ` +
      `${needed} are needed, because the fetch moves to a new checkpoint every ${every} s; ${MAX_FUTILE_SWITCHES} ` +
      'moves made no progress';
    const details = { bytesPerSecond: rate, neededBytesPerSecond: needed, moves: this.#switches };
    return new SmaltiError('CANNOT_SYNC', message, { details });
  }
}
