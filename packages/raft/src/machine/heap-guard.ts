import type { Platform } from '@smalti/core';
import { SmaltiError } from '@smalti/core';
import { diagnosticsOf } from '@smalti/core-internal';
import type { AnyCheckedMachine } from '../checked/checked-machine.ts';

// These three sizes are shares of the heap's limit.
/** From 80 % on, V8 aborts the process if its collections free too little. */
const FULL_SHARE = 0.78;
/** The heap is measured each time that the overlay has grown by this much. */
const SAMPLE_SHARE = 1 / 128;
/**
 * A sample counts until the overlay has grown by this much more. A command that changes less is never
 * stopped.
 */
const WINDOW_SHARE = 1 / 8;

const MIB = 1024 * 1024;

type Heap = NonNullable<Platform['heap']>;
type PagedMachine = Pick<AnyCheckedMachine, 'inner' | 'overlayBytes'>;

/**
 * One measurement during a command: the growth of the overlay so far, and the rest of the heap, including
 * garbage.
 */
interface Sample {
  readonly grownBytes: number;
  readonly otherBytes: number;
}

/**
 * Fails a command whose changes to a paged state would exhaust the heap, which would abort the process at
 * every replay. The state machine stops, so that the entry can be skipped. A rejection would make replicas
 * diverge, because their heaps differ.
 *
 * The guard runs when a command seeks in a view, and at each write to a defined machine or a `PagedStore`. It
 * misses a command that only fills arrays of its own.
 */
export class HeapGuard {
  readonly #heap: Heap;
  readonly #machine: PagedMachine;
  /** The size of the overlay before the running command, or null between commands. */
  #startBytes: number | null = null;
  #samples: Sample[] = [];
  /** Set from the check that finds the heap full until the command ends. */
  #fullError: RangeError | null = null;

  constructor(heap: Heap, machine: PagedMachine) {
    this.#heap = heap;
    this.#machine = machine;
  }

  /**
   * Applies one command or atomic batch.
   *
   * @throws SmaltiError `MACHINE_FAILED` with the reason `heap-full`, even if the handler has caught the
   * error of {@link checkHeap}.
   */
  run<T>(apply: () => T): T {
    this.#startBytes = this.#machine.overlayBytes;
    try {
      const results = apply();
      if (this.#fullError !== null) throw this.#fullError;
      return results;
    } catch (error) {
      throw this.#fullError === null ? error : this.#createFailure(this.#fullError);
    } finally {
      this.#startBytes = null;
      this.#samples.length = 0;
      this.#fullError = null;
    }
  }

  /** @throws RangeError if the running command has nearly filled the heap. */
  readonly checkHeap = (): void => {
    if (this.#startBytes === null) return;
    this.#fullError ??= this.#measure(this.#machine.overlayBytes - this.#startBytes);
    if (this.#fullError !== null) throw this.#fullError;
  };

  #measure(grownBytes: number): RangeError | null {
    const { limit } = this.#heap;
    if (grownBytes < (this.#samples.at(-1)?.grownBytes ?? 0) + SAMPLE_SHARE * limit) return null;
    const windowStart = grownBytes - WINDOW_SHARE * limit;
    // The smallest sample has the least garbage. Old samples are dropped, because `overlayBytes` is an
    // estimate whose error adds up.
    this.#samples = this.#samples.filter((sample) => sample.grownBytes >= windowStart);
    this.#samples.push({ grownBytes, otherBytes: this.#heap.lasting - grownBytes });
    const liveBytes = grownBytes + Math.min(...this.#samples.map(({ otherBytes }) => otherBytes));
    if (windowStart <= 0 || liveBytes <= FULL_SHARE * limit) return null;
    const [grownMiB, limitMiB] = [Math.round(grownBytes / MIB), Math.round(limit / MIB)];
    return new RangeError(
      `${grownMiB} MiB of changes to the paged state have nearly filled the heap of ${limitMiB} MiB`,
    );
  }

  #createFailure(cause: RangeError): SmaltiError {
    const name = diagnosticsOf(this.#machine.inner)?.failedCommand ?? null;
    const text =
      `${name === null ? 'a command' : `the command ${name}`} is out of memory: ${cause.message}. Restart with a larger ` +
      '--max-old-space-size, or skip the entry with `smalti skip` and split the change over many commands';
    return new SmaltiError('MACHINE_FAILED', text, { cause, details: { reason: 'heap-full' } });
  }
}
