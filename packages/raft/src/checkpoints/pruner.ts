import type { GroupLog, Index } from '@smalti/core';
import type { GroupContext } from '../context/context.ts';
import type { Driver } from '../driver/driver.ts';
import type { KeptCheckpoints } from './kept-checkpoints.ts';

/** The dependencies of the pruner. */
export interface PrunerDeps {
  readonly context: Pick<GroupContext, 'applied' | 'fail' | 'wake'>;
  readonly driver: Pick<Driver, 'prune'>;
  readonly log: Pick<GroupLog, 'base' | 'bytes'>;
  readonly kept: Pick<KeptCheckpoints, 'newest' | 'oldestRetained'>;
  /**
   * Returns the index up to which the sync strategies allow log compaction, or null if none has an opinion.
   */
  safeToPrune(): Index | null;
  /**
   * Returns the size of the newest checkpoint. If present, a tail of the log is kept in proportion to that
   * size.
   */
  readonly stateBytes?: () => number;
}

/**
 * The interval at which the sync strategies are asked again how far the log may be compacted, in
 * milliseconds.
 */
const POLL_INTERVAL_MS = 5_000;
/**
 * A paged node may take a checkpoint every second, so the log of two checkpoints is too short for an archive
 * or a follower that pauses. It also keeps a tail of this share of the state's size, up to the maximum.
 */
const TAIL_SHARE = 1 / 2;
const MAX_TAIL_BYTES = 256 * 1024 * 1024;

/**
 * Compacts the log. It keeps the entries that the sync strategies need, those after the second-newest agreed
 * checkpoint (in case the newest is damaged), and a tail for slightly lagging followers. If no strategy gives
 * a compaction index, nothing is compacted, because the log is then the only way to catch up.
 */
export class Pruner {
  readonly #keepBytes: number;
  readonly #deps: PrunerDeps;
  #sizeEstimator = new LogSizeEstimator();
  #prunedThrough = 0 as Index;
  #busy = false;
  #hasFailed = false;
  #nextPollAt = 0;
  /**
   * The checkpoints that have allowed more compaction while the log has started after `base`, and what the
   * last one has allowed.
   */
  #missed = { count: 0, base: 0, bound: 0 };

  constructor(keepBytes: number, deps: PrunerDeps) {
    this.#keepBytes = keepBytes;
    this.#deps = deps;
  }

  /** The index up to which this process knows the log to be compacted. */
  get prunedThrough(): Index {
    return Math.max(this.#prunedThrough, this.#deps.log.base.index) as Index;
  }

  /** True while the store is compacting the log. */
  get isBusy(): boolean {
    return this.#busy;
  }

  /** True if the store has failed the last compaction. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** The number of checkpoints that have allowed more compaction since the log was last compacted. */
  get missedCount(): number {
    return this.#missed.base === this.prunedThrough ? this.#missed.count : 0;
  }

  /** Called when the newest agreed checkpoint has changed. */
  onCheckpoint(): void {
    const [base, bound] = [this.prunedThrough, this.#maxPrunableIndex()];
    if (bound > Math.max(base, this.#missed.bound))
      this.#missed = { count: this.missedCount + 1, base, bound };
    this.requestPoll();
  }

  onEntryApplied(index: Index, bytes: number): void {
    this.#sizeEstimator.add(index, bytes);
  }

  /** Estimates the bytes of the applied entries after `index`. Returns null if that is unknown. */
  bytesAfter(index: Index): number | null {
    return this.#sizeEstimator.bytesAfter(index, this.#deps.log);
  }

  /** Resets the size estimates after applying has jumped to another index. */
  restart(): void {
    this.#sizeEstimator = new LogSizeEstimator();
    this.requestPoll();
  }

  /** Makes the next `poll` check again. */
  requestPoll(): void {
    this.#nextPollAt = 0;
  }

  /** @returns the milliseconds until the next check is needed, unless an event comes first. */
  poll(now: number): number {
    if (this.#busy) return Number.POSITIVE_INFINITY;
    if (now < this.#nextPollAt) return this.#nextPollAt - now;
    this.#nextPollAt = Number.POSITIVE_INFINITY;
    const bound = this.#maxPrunableIndex();
    if (bound <= this.prunedThrough) return this.#nextPollAt;
    const safe = this.#deps.safeToPrune();
    if (safe === null) return this.#nextPollAt;
    this.#nextPollAt = now + POLL_INTERVAL_MS;
    const through = Math.min(bound, safe) as Index;
    if (through > this.prunedThrough) this.#prune(through);
    return POLL_INTERVAL_MS;
  }

  /** Returns the highest index that may be compacted, even if the sync strategies allow more. */
  #maxPrunableIndex(): Index {
    const { newest: anchor, oldestRetained } = this.#deps.kept;
    if (anchor === null || oldestRetained === null) return 0 as Index;
    const kept = this.#sizeEstimator.indexBytesBefore(anchor.at.index, this.#keepBytes);
    return this.#limitToTail(
      Math.min(kept, oldestRetained.at.index, this.#deps.context.applied().index) as Index,
    );
  }

  /**
   * Returns the highest index up to `bound` that leaves the tail. It counts entries of earlier processes too,
   * so restarts do not add up.
   */
  #limitToTail(bound: Index): Index {
    const { stateBytes, log } = this.#deps;
    if (stateBytes === undefined) return bound;
    const tailBytes = Math.min(TAIL_SHARE * stateBytes(), MAX_TAIL_BYTES);
    let [low, high]: [number, number] = [log.base.index, bound];
    while (low < high) {
      const middle = Math.ceil((low + high) / 2);
      if ((this.bytesAfter(middle as Index) ?? 0) >= tailBytes) low = middle;
      else high = middle - 1;
    }
    return high as Index;
  }

  #prune(through: Index): void {
    this.#busy = true;
    this.#deps.driver.prune(through, (error) => {
      this.#busy = false;
      this.#hasFailed = error !== null;
      // If the disk is full, a later `poll` retries.
      if (error === null) {
        this.#prunedThrough = through;
        this.#sizeEstimator.forget(through);
      } else if (error.code === 'STORAGE_FAILED') this.#deps.context.fail(error);
      this.#deps.context.wake();
    });
  }
}

/**
 * The initial bytes between samples, and the maximum number of samples. Beyond that maximum, every second
 * sample is dropped.
 */
const SAMPLE_GAP_BYTES = 64 * 1024;
const MAX_SAMPLES = 1024;

/** Estimates the bytes of log between applied entries, by sampling their offsets. */
export class LogSizeEstimator {
  #samples: { readonly index: Index; readonly total: number }[] = [];
  #totalBytes = 0;
  #lastIndex = 0;
  #sampleGapBytes = SAMPLE_GAP_BYTES;

  add(index: Index, bytes: number): void {
    const last = this.#samples.at(-1);
    if (last === undefined || this.#totalBytes - last.total >= this.#sampleGapBytes) {
      this.#samples.push({ index: (index - 1) as Index, total: this.#totalBytes });
      if (this.#samples.length > MAX_SAMPLES) this.#halveSamples();
    }
    this.#totalBytes += bytes;
    this.#lastIndex = index;
  }

  /** Returns the latest sampled index that is at least `bytes` before `index`, or 0. */
  indexBytesBefore(index: Index, bytes: number): Index {
    if (bytes === 0) return index;
    // Measure from the last sample at or before `index`. The entries between that sample and `index` are kept
    // as well.
    const end = this.#samples.findLast((sample) => sample.index <= index);
    if (end === undefined) return 0 as Index;
    return this.#samples.findLast((sample) => sample.total <= end.total - bytes)?.index ?? (0 as Index);
  }

  /**
   * Returns the bytes after `index`, or null if there are no samples or the log starts after `index`. Entries
   * from before this process started have no samples, so the rest of the log's size is divided evenly among
   * them.
   */
  bytesAfter(index: Index, log: Pick<GroupLog, 'base' | 'bytes'>): number | null {
    if (this.#lastIndex === 0 || index < log.base.index) return null;
    if (index >= this.#lastIndex) return 0;
    const start = { index: log.base.index, total: this.#totalBytes - log.bytes };
    const from = this.#samples.findLast((sample) => sample.index <= index) ?? start;
    const to = this.#samples.find((sample) => sample.index > index) ?? {
      index: this.#lastIndex,
      total: this.#totalBytes,
    };
    const entryBytes = (to.total - from.total) / (to.index - from.index);
    return Math.max(0, Math.round(this.#totalBytes - from.total - (index - from.index) * entryBytes));
  }

  /** Drops the samples before `index`. */
  forget(index: Index): void {
    this.#samples = this.#samples.filter((sample) => sample.index >= index);
  }

  #halveSamples(): void {
    this.#samples = this.#samples.filter((_, i) => i % 2 === 0);
    this.#sampleGapBytes *= 2;
  }
}
