import type { Clock } from '@smalti/core';
import type { StallStatus } from '../api/status.ts';
import { Retry } from '../async/retry.ts';

/** Work is stalled after this many samples in a row without progress. */
const STALL_SAMPLES = 10;
/** The same for a checkpoint that nothing waits for. It yields to other work, and so may pause for longer. */
const STUCK_CHECKPOINT_SAMPLES = 60;
/** A stall that begins this soon after the end of another is a relapse. */
const RELAPSE_WINDOW_MS = 30_000;

/** The state of one kind of unfinished work. */
export interface WorkSample {
  /** True if the work has advanced since the previous sample. */
  readonly hasAdvanced: boolean;
  readonly waitsFor: string;
}

/** The work that a replica has to finish. */
export interface WorkSource {
  /** False if there is no reason to take samples. It is read in every event loop turn. */
  readonly isBusy: boolean;
  /** Returns null for each kind of work that is finished. */
  sample(): Readonly<Record<StallStatus['work'] | 'checkpoint', WorkSample | null>>;
}

/**
 * Decides whether this node is stalled. It judges progress, and so covers every cause. It counts samples
 * instead of time, so the pause of a process counts as one sample, however long it was. An idle node takes no
 * samples.
 */
export class StallDetector {
  readonly #clock: Clock;
  readonly #workSource: WorkSource;
  readonly #sampleTimer: Retry;
  readonly #storeWatch = new ProgressWatch(STALL_SAMPLES);
  readonly #applyWatch = new ProgressWatch(STALL_SAMPLES);
  readonly #checkpointWatch = new ProgressWatch(STUCK_CHECKPOINT_SAMPLES);

  /** @param sampled called after each sample. The verdict changes at no other time. */
  constructor(clock: Clock, sampleMs: number, work: WorkSource, sampled: () => void) {
    this.#clock = clock;
    this.#workSource = work;
    this.#sampleTimer = new Retry(clock, sampleMs, () => {
      this.#sample();
      sampled();
    });
  }

  get stall(): StallStatus | null {
    const stop = this.#storeWatch.stop ?? this.#applyWatch.stop;
    if (stop === null) return null;
    const work = this.#storeWatch.stop === null ? 'apply' : 'store';
    return { work, waitsFor: stop.waitsFor, ms: Math.floor(this.#clock.now() - stop.since) };
  }

  /**
   * The reason why a checkpoint does not advance, or null. That alone is no stall, because the node still
   * serves.
   */
  get checkpointWaitsFor(): string | null {
    return this.#checkpointWatch.stop?.waitsFor ?? null;
  }

  /** Called at the end of each event loop turn. */
  poll(): void {
    const stop = this.#storeWatch.stop ?? this.#applyWatch.stop ?? this.#checkpointWatch.stop;
    if (stop !== null || this.#workSource.isBusy) this.#sampleTimer.schedule();
  }

  close(): void {
    this.#sampleTimer.close();
  }

  #sample(): void {
    const now = this.#clock.now();
    const { store, apply, checkpoint } = this.#workSource.sample();
    this.#storeWatch.record(store, now);
    this.#applyWatch.record(apply, now);
    this.#checkpointWatch.record(checkpoint, now);
    this.poll();
  }
}

/** Describes a stall, in words that follow "this node is". */
export function describeStall({ work, waitsFor }: StallStatus): string {
  return `stalled: it ${work === 'store' ? 'stores' : 'applies'} no entries, and waits for ${waitsFor}`;
}

/**
 * Judges one kind of work. A stop ends when the work has kept advancing for as long as it took to notice the
 * stop, so the single step of a retry does not end it. It also ends when the work is finished, except after a
 * relapse: a very slow disk finishes each write in the end.
 */
class ProgressWatch {
  /** Set while the work counts as stopped. */
  stop: { readonly since: number; readonly waitsFor: string } | null = null;
  readonly #maxSamples: number;
  /** The number of the current sample. */
  #sampleNumber = 0;
  /** The sample in which the work began or last advanced; null while there is no work. */
  #lastAdvancedSample: { readonly count: number; readonly at: number } | null = null;
  /** The number of the first sample since the stop in which the work advanced, or null. */
  #resumedAtSample: number | null = null;
  /** When the last stop ended. */
  #stopEndedAt = Number.NEGATIVE_INFINITY;

  constructor(maxSamples: number) {
    this.#maxSamples = maxSamples;
  }

  record(work: WorkSample | null, now: number): void {
    const count = ++this.#sampleNumber;
    if (work === null || work.hasAdvanced || this.#lastAdvancedSample === null) {
      this.#lastAdvancedSample = work === null ? null : { count, at: now };
      if (this.stop === null) return;
      this.#resumedAtSample ??= count;
      const isRelapse = this.stop.since < this.#stopEndedAt + RELAPSE_WINDOW_MS;
      if (count - this.#resumedAtSample < this.#maxSamples && (work !== null || isRelapse)) return;
      this.stop = null;
      this.#stopEndedAt = now;
    } else if (count - this.#lastAdvancedSample.count >= this.#maxSamples) {
      this.stop = { since: this.stop?.since ?? this.#lastAdvancedSample.at, waitsFor: work.waitsFor };
      this.#resumedAtSample = null;
    }
  }
}
