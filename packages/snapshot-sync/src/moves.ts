import { SmaltiError } from '@smalti/core';

/** The session fails after this many consecutive switches to a newer checkpoint that did not reduce the missing bytes. */
const MAX_FUTILE_MOVES = 3;

/** Detects when switching to newer checkpoints does not converge. */
export class Moves {
  readonly #began: number;
  #left = Number.POSITIVE_INFINITY;
  #futileMoves = 0;
  #moves = 0;

  constructor(now: number) {
    this.#began = now;
  }

  /** Records a switch to the newest checkpoint, with `missing` bytes of the previous one still unfetched. */
  moved(missing: number): void {
    this.#futileMoves = missing < this.#left ? 0 : this.#futileMoves + 1;
    this.#left = missing;
    this.#moves += 1;
  }

  /** Returns the error to fail with if the session cannot converge, or null. */
  hopeless(fetchedBytes: number, now: number): SmaltiError | null {
    if (this.#futileMoves < MAX_FUTILE_MOVES) return null;
    const seconds = Math.max(1, now - this.#began) / 1000;
    const [rate, every] = [Math.round(fetchedBytes / seconds), Math.round(seconds / this.#moves)];
    const needed = Math.round((fetchedBytes + this.#left) / seconds);
    const message =
      `checkpoints are replaced faster than they are fetched: received ${rate} bytes per second, but about ` +
      `${needed} are needed, because the fetch moves to a new checkpoint every ${every} s; ${MAX_FUTILE_MOVES} ` +
      'moves made no progress';
    const details = { bytesPerSecond: rate, neededBytesPerSecond: needed, moves: this.#moves };
    return new SmaltiError('CANNOT_SYNC', message, { details });
  }
}
