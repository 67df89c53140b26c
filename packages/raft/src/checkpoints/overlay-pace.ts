/**
 * The overlay may grow to this multiple of its limit while no checkpoint runs. The rest is kept for the time
 * of a private checkpoint.
 */
const IDLE_FACTOR = 1.5;
/** The overlay may reach this multiple of its limit at the end of a checkpoint. */
const END_FACTOR = 2;
/**
 * A checkpoint leaves at most this multiple of the limit in memory, so that the next one can admit writes
 * too.
 */
const LEFTOVER_FACTOR = 1.25;
/**
 * The limit counts this many times in a catch-up. Otherwise the node's own checkpoints would hold it to the
 * speed of its leader.
 */
const CATCH_UP_FACTOR = 2;
/** No entry is applied above this multiple of the limit. */
export const MAX_OVERLAY_FACTOR = CATCH_UP_FACTOR * END_FACTOR;
/** The allowance grows in this many steps, so that small entries are still applied in batches. */
const RAMP_STEPS = 256;

/**
 * A node in a catch-up is `offline` until it serves calls. It is then `settling` until it has applied all
 * committed entries with an overlay within the limit.
 */
export type CatchUpPhase = 'offline' | 'settling' | 'done';

/**
 * Computes the backpressure of a paged node: the overlay may grow in proportion to the progress of the
 * running checkpoint. Entries are not split, so the one after an entry that has used up the whole allowance
 * waits until the checkpoint is stored.
 */
export class OverlayPace {
  readonly #limitBytes: number;
  #phase: CatchUpPhase = 'done';
  /** The allowance rises from `fromBytes` at `fromProgress` to `toBytes` at the end of the checkpoint. */
  #ramp = { fromProgress: 0, fromBytes: 0, toBytes: 0 };

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes;
  }

  get phase(): CatchUpPhase {
    return this.#phase;
  }

  /** Changes the phase, and spreads its capacity over the rest of the running checkpoint. */
  enter(phase: CatchUpPhase, overlayBytes: number, progress: number | null): void {
    this.#phase = phase;
    this.beginRamp(overlayBytes, Number.POSITIVE_INFINITY, progress ?? 0);
  }

  /** Starts to pace for a checkpoint that will free `capturedBytes` of the overlay. */
  beginRamp(overlayBytes: number, capturedBytes: number, fromProgress = 0): void {
    const limit = this.#currentLimit();
    const fromBytes = Math.min(Math.max(overlayBytes, limit), END_FACTOR * limit);
    const toBytes = Math.min(END_FACTOR * limit, capturedBytes + LEFTOVER_FACTOR * limit);
    this.#ramp = { fromProgress, fromBytes, toBytes: Math.max(fromBytes, toBytes) };
  }

  /**
   * Returns the largest overlay with which the next entry may be applied.
   *
   * @param progress that of the running checkpoint, at least 0 and below 1, or null if none runs.
   */
  allowedBytes(progress: number | null): number {
    if (progress === null) return IDLE_FACTOR * this.#currentLimit();
    if (this.#phase === 'offline') return MAX_OVERLAY_FACTOR * this.#limitBytes;
    const { fromProgress, fromBytes, toBytes } = this.#ramp;
    const steps = Math.ceil((RAMP_STEPS * (progress - fromProgress)) / (1 - fromProgress));
    return fromBytes + ((toBytes - fromBytes) * steps) / RAMP_STEPS;
  }

  #currentLimit(): number {
    return this.#phase === 'done' ? this.#limitBytes : CATCH_UP_FACTOR * this.#limitBytes;
  }
}
