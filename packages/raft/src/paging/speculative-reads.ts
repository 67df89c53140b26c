import type { Clock } from '@smalti/core';

/**
 * A read of a chunk starts only if this many arguments fit on the stack, which is 128 KiB. V8 needs 40 KiB to
 * compile a function.
 */
const STACK_RESERVE_SLOTS = 16_384;

function ignoreArguments(): void {}

/**
 * Times the reads of chunks by the handlers of a service, and keeps a recursive handler from overflowing the
 * stack inside the store.
 */
export class SpeculativeReads {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #stackReserve: readonly number[] = new Array(STACK_RESERVE_SLOTS).fill(0);
  #totalMs = 0;
  /** The start of the current read, or null. A termination leaves it set. */
  #startedAt: number | null = null;

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /**
   * @throws RangeError if the stack is nearly full. A store would catch the overflow, and report its chunk as
   * unreadable.
   */
  read(getNow: () => Uint8Array | null): Uint8Array | null {
    Reflect.apply(ignoreArguments, undefined, this.#stackReserve);
    this.#startedAt = this.#clock.now();
    const bytes = getNow();
    this.stopTiming();
    return bytes;
  }

  /** Ends the timing of the last read, and returns the total duration of all reads in milliseconds. */
  stopTiming(): number {
    if (this.#startedAt !== null) this.#totalMs += this.#clock.now() - this.#startedAt;
    this.#startedAt = null;
    return this.#totalMs;
  }
}

/**
 * Returns true for the error of an exhausted call stack, but not for other range errors, such as that of a
 * failed allocation.
 */
export function isStackOverflow(error: unknown): boolean {
  return error instanceof RangeError && error.message.includes('call stack');
}
