import type { Heap } from './heap.ts';

/**
 * Estimates the live heap. V8 knows the live size only after a full collection, which is rare. So the meter takes that last measurement,
 * and adds the amount by which the state machine's memory estimate has changed since then.
 */
export class HeapMeter {
  readonly #heap: Pick<Heap, 'used' | 'lasting'>;
  readonly #state: { readonly memory: number };
  #needed: number;
  /** The size of the state at the last measurement. */
  #stateThen: number;

  /** @param state provides an estimate of its own memory. */
  constructor(heap: Pick<Heap, 'used' | 'lasting'>, state: { readonly memory: number }) {
    this.#heap = heap;
    this.#state = state;
    this.#needed = heap.used;
    this.#stateThen = state.memory;
  }

  /** The estimated live heap, in bytes. */
  get needed(): number {
    return Math.max(0, this.#needed + this.#state.memory - this.#stateThen);
  }

  /** Call this after a full collection, when everything that survived is live. */
  collected(): void {
    this.#is(this.#heap.lasting);
  }

  /** Call this periodically: it caps the estimate at the heap that is actually in use. */
  look(): void {
    const { used } = this.#heap;
    if (used < this.needed) this.#is(used);
  }

  #is(needed: number): void {
    this.#needed = needed;
    this.#stateThen = this.#state.memory;
  }
}
