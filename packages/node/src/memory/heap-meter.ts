import type { Heap } from '@smalti/platform-node/internal';

/**
 * A rise of the heap beside the state is measured again if it exceeds this, and this share of the free
 * memory.
 */
const MIN_RISE_BYTES = 1024 * 1024;
const MIN_RISE_SHARE = 1 / 8;
/** A rise counts as lasting after this long, in milliseconds. No script may run that long. */
const LASTING_RISE_MS = 8_000;
/** A rise is measured again after these times, in milliseconds, until it has gone. */
const RECHECK_DELAYS_MS = [500, 3_000, 6_500, 20_000];

/** A measurement that was much higher than the estimate. */
interface Rise {
  readonly at: number;
  /** The heap beside the state before the rise. */
  readonly overhead: number;
  /** The rise has gone once the heap beside the state is at most this. */
  readonly goneAt: number;
}

/**
 * Estimates the live heap. V8 knows the live size only after a full collection, which is rare. So the meter
 * takes that last measurement, and adds the amount by which the state machine's memory estimate has changed
 * since then.
 *
 * A collection during a large script or transaction also counts its working memory, which is garbage a moment
 * later. So the meter asks for further collections after a sudden rise, and has a second estimate that leaves
 * the rise out until it has lasted.
 */
export class HeapMeter {
  readonly #heap: Pick<Heap, 'used' | 'lasting'>;
  readonly #machineState: { readonly memory: number };
  #liveBytes: number;
  /** The size of the state at the last measurement. */
  #measuredStateBytes: number;
  /** The recent rises that have not gone, oldest first. */
  #rises: Rise[] = [];
  /** The number of rechecks that were asked for since the last rise. */
  #recheckCount = 0;

  /** @param state provides an estimate of its own memory. */
  constructor(heap: Pick<Heap, 'used' | 'lasting'>, state: { readonly memory: number }) {
    this.#heap = heap;
    this.#machineState = state;
    this.#liveBytes = heap.used;
    this.#measuredStateBytes = state.memory;
  }

  /** The estimated live heap, in bytes. */
  get needed(): number {
    return Math.max(0, this.#liveBytes + this.#machineState.memory - this.#measuredStateBytes);
  }

  /** Like {@link needed}, without the rises that are too recent to count as lasting. */
  settled(now: number): number {
    const rise = this.#rises.find(({ at }) => now < at + LASTING_RISE_MS);
    return rise === undefined ? this.needed : Math.max(0, rise.overhead + this.#machineState.memory);
  }

  /**
   * Call this after a full collection, when everything that survived is live.
   * @param limit the limit of the heap, in bytes.
   */
  collected(now: number, limit: number): void {
    const { lasting } = this.#heap;
    const margin = Math.max(MIN_RISE_BYTES, (limit - this.needed) * MIN_RISE_SHARE);
    if (lasting > this.needed + margin) {
      const overhead = this.needed - this.#machineState.memory;
      this.#rises = this.#rises.filter(({ at }) => now < at + LASTING_RISE_MS);
      this.#rises.push({ at: now, overhead, goneAt: overhead + margin });
      this.#recheckCount = 0;
    }
    this.#setEstimate(lasting);
  }

  /** Call this periodically. Returns true if a collection should now show whether a rise has lasted. */
  wantsRecheck(now: number): boolean {
    const rise = this.#rises.at(-1);
    const afterMs = RECHECK_DELAYS_MS[this.#recheckCount];
    if (rise === undefined || afterMs === undefined || now < rise.at + afterMs) return false;
    this.#recheckCount++;
    return true;
  }

  /**
   * Caps the estimate at the heap that is actually in use. Call this before each report: a state that was
   * measured during its load would otherwise count a second time once it is installed.
   */
  capEstimate(): void {
    const { used } = this.#heap;
    if (used < this.needed) this.#setEstimate(used);
  }

  #setEstimate(needed: number): void {
    this.#liveBytes = needed;
    this.#measuredStateBytes = this.#machineState.memory;
    this.#rises = this.#rises.filter(({ goneAt }) => needed - this.#measuredStateBytes > goneAt);
  }
}
