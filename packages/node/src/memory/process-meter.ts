import type { Heap } from '@smalti/platform-node/internal';

/**
 * Estimates the memory that the whole process needs. Resident memory alone would not do: it may stay high
 * after deletes, although the allocator will reuse what was freed. So memory that was freed since the
 * resident peak is deducted. If the process grows beyond that peak instead of reusing the freed memory, the
 * deduction ends.
 */
export class ProcessMeter {
  readonly #heap: Pick<Heap, 'resident' | 'allocated'>;
  readonly #state: { readonly memory: number };
  #peakBytes = 0;
  /** Resident minus allocated memory at the peak: code, stacks and fragmentation. */
  #overheadBytes = 0;
  #neededBytes = 0;
  /** The size of the state at the last measurement. */
  #measuredStateBytes = 0;

  constructor(heap: Pick<Heap, 'resident' | 'allocated'>, state: { readonly memory: number }) {
    this.#heap = heap;
    this.#state = state;
    this.measure();
  }

  /** The last measurement plus the growth of the state since then, in bytes. */
  get needed(): number {
    return this.#neededBytes + Math.max(0, this.#state.memory - this.#measuredStateBytes);
  }

  measure(): void {
    const { resident, allocated } = this.#heap;
    if (resident > this.#peakBytes) {
      this.#peakBytes = resident;
      this.#overheadBytes = Math.max(0, resident - allocated);
    }
    this.#neededBytes = Math.min(resident, allocated + this.#overheadBytes);
    this.#measuredStateBytes = this.#state.memory;
  }
}
