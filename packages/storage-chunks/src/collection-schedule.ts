import { backoffMs, type Clock, type Timer } from '@smalti/core';
import type { CheckedOptions } from './options.ts';

/** A round is never postponed in a store of at most this size. */
const SMALL_STORE_BYTES = 16 * 1024 * 1024;
/** A round is worth its cost once this share of the store may be garbage. */
const MIN_GARBAGE_SHARE = 1 / 8;
/**
 * Any other round is postponed this long, or for one millisecond for each `STORED_BYTES_PER_MS` if that is
 * longer.
 */
const MIN_POSTPONED_MS = 600_000;
const STORED_BYTES_PER_MS = 4096;
/** No round is postponed for this long after the disk was full. */
const RECENTLY_FULL_MS = 60_000;
/** The delay before retrying a collection round that ran out of disk space. */
const FULL_MS = 10_000;
/**
 * A round that meets unreadable chunks is repeated after a pause that doubles from `FULL_MS` up to this many
 * milliseconds.
 */
const MAX_RETRY_MS = 300_000;

export interface RoundResult {
  /** False if the round was given up, because it could not determine the live chunks. */
  readonly isFinished: boolean;
  readonly wasDiskFull: boolean;
  readonly hadUnreadable: boolean;
}

export interface ScheduleDeps {
  readonly clock: Clock;
  readonly options: CheckedOptions;
  /** Returns the size of all packs. */
  storedBytes(): number;
  /** Returns the size of the largest checkpoint, or 0 if there is none. */
  checkpointBytes(): number;
  runRound(done: (result: RoundResult) => void): void;
}

/**
 * Decides when garbage is collected. A round walks all live trees, so a large store runs rounds in proportion
 * to the bytes written. Only disk space depends on this schedule, and never the safety of a chunk.
 */
export class CollectionSchedule {
  readonly #deps: ScheduleDeps;
  /** No round starts before this time. */
  readonly #notBefore: number;
  /** The time of the first wake since the last round began, or null. */
  #wantedAt: number | null = null;
  /** True if a put has written a chunk since the last round began. */
  #hasPut = false;
  /**
   * The signs of garbage since the last round began. Deleting data writes little, so it shows only against
   * the peak.
   */
  #signs = { isUrgent: false, putBytes: 0, peakCheckpointBytes: 0 };
  #fullAt = Number.NEGATIVE_INFINITY;
  #retries = 0;
  #isRunning = false;
  #isStopped = false;
  #next: { readonly due: number; readonly timer: Timer } | null = null;

  constructor(deps: ScheduleDeps) {
    this.#deps = deps;
    this.#notBefore = deps.clock.now() + deps.options.graceMs;
  }

  /** Asks for a round, because some chunks may have become garbage. */
  wake(): void {
    this.#wantedAt ??= this.#deps.clock.now();
    const signs = this.#signs;
    signs.peakCheckpointBytes = Math.max(signs.peakCheckpointBytes, this.#deps.checkpointBytes());
    this.#scheduleWanted();
  }

  /** Asks for a round that is not postponed. */
  wakeUrgently(): void {
    this.#signs.isUrgent = true;
    this.wake();
  }

  /** Counts the bytes that puts write. The collector's copies do not count. */
  recordPut(bytes: number): void {
    this.#hasPut = true;
    this.#signs.putBytes += bytes;
  }

  /**
   * Brings the next round forward. If nothing has changed since the last round, another one could free
   * nothing.
   */
  recordDiskFull(): void {
    this.#fullAt = this.#deps.clock.now();
    if (this.#hasPut || this.#wantedAt !== null) this.wake();
  }

  stop(): void {
    this.#isStopped = true;
    this.#next?.timer.cancel();
  }

  #scheduleWanted(): void {
    if (this.#wantedAt === null) return;
    const { clock, options } = this.#deps;
    const stored = this.#deps.storedBytes();
    const latest = this.#wantedAt + Math.max(MIN_POSTPONED_MS, stored / STORED_BYTES_PER_MS);
    this.#schedule(Math.max(options.collectAfterMs, this.#isDue(stored) ? 0 : latest - clock.now()));
  }

  #isDue(stored: number): boolean {
    const { clock, options } = this.#deps;
    const { isUrgent, putBytes, peakCheckpointBytes } = this.#signs;
    if (isUrgent || !options.mayPostponeCollection || stored <= SMALL_STORE_BYTES) return true;
    if (clock.now() - this.#fullAt < RECENTLY_FULL_MS) return true;
    const deletedBytes = peakCheckpointBytes - this.#deps.checkpointBytes();
    return Math.max(putBytes, deletedBytes) >= stored * MIN_GARBAGE_SHARE;
  }

  /** Schedules a round in `afterMs`, unless an earlier one is already scheduled. */
  #schedule(afterMs: number): void {
    const { clock } = this.#deps;
    const now = clock.now();
    const due = Math.max(now + afterMs, this.#notBefore);
    if (this.#isStopped || this.#isRunning || (this.#next !== null && this.#next.due <= due)) return;
    this.#next?.timer.cancel();
    this.#next = { due, timer: clock.setTimer(due - now, () => this.#startRound()) };
  }

  #startRound(): void {
    const wasDue = this.#isDue(this.#deps.storedBytes());
    this.#signs = { isUrgent: false, putBytes: 0, peakCheckpointBytes: this.#deps.checkpointBytes() };
    this.#next = null;
    this.#wantedAt = null;
    this.#hasPut = false;
    this.#isRunning = true;
    this.#deps.runRound(({ isFinished, wasDiskFull, hadUnreadable }) => {
      this.#isRunning = false;
      this.#signs.isUrgent ||= wasDue && !isFinished;
      if (wasDiskFull) this.#schedule(Math.max(this.#deps.options.collectAfterMs, FULL_MS));
      if (hadUnreadable) this.#schedule(backoffMs(FULL_MS, this.#retries++, MAX_RETRY_MS));
      else this.#retries = 0;
      this.#scheduleWanted();
    });
  }
}
