import type { Heap } from './heap.ts';

/**
 * How much of the heap is really needed. V8 knows that only when it has collected all of it, which is seldom; since then the
 * state has grown or shrunk by so much as it says itself.
 */
export class HeapMeter {
  readonly #heap: Pick<Heap, 'used' | 'lasting'>;
  readonly #state: { readonly memory: number };
  #needed: number;
  /** What the state took then. */
  #stateThen: number;

  /** @param state says how much memory it takes. */
  constructor(heap: Pick<Heap, 'used' | 'lasting'>, state: { readonly memory: number }) {
    this.#heap = heap;
    this.#state = state;
    this.#needed = heap.used;
    this.#stateThen = state.memory;
  }

  /** In bytes, about. */
  get needed(): number {
    return Math.max(0, this.#needed + this.#state.memory - this.#stateThen);
  }

  /** V8 has collected everything: all that has lasted is needed. */
  collected(): void {
    this.#is(this.#heap.lasting);
  }

  /** Called now and then: no more is needed than there is. */
  look(): void {
    const { used } = this.#heap;
    if (used < this.needed) this.#is(used);
  }

  #is(needed: number): void {
    this.#needed = needed;
    this.#stateThen = this.#state.memory;
  }
}
