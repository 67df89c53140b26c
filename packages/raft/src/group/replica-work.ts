import type { Checkpointer } from '../checkpoints/checkpointer.ts';
import type { ReplayLag } from '../checkpoints/replay-lag.ts';
import type { Driver } from '../driver/driver.ts';
import type { Applier } from '../machine/applier.ts';
import type { SkipsInLog } from '../machine/skips-in-log.ts';
import { awaitsFollowers } from '../status/commit-watch.ts';
import type { WorkSample, WorkSource } from '../status/stall-detector.ts';

/** The components whose progress is measured. */
export interface ReplicaWorkDeps {
  readonly driver: Pick<
    Driver,
    | 'leads'
    | 'term'
    | 'termAt'
    | 'commit'
    | 'syncSession'
    | 'durable'
    | 'lacksEntries'
    | 'isDiskFull'
    | 'pendingWrites'
    | 'finishedWrites'
  >;
  readonly applier: Pick<Applier, 'at' | 'paused' | 'stopped'>;
  readonly checkpoints: Pick<
    Checkpointer,
    'progressCount' | 'writer' | 'pager' | 'isQuarantined' | 'isRepairFailing'
  > | null;
  readonly skipsInLog: Pick<SkipsInLog, 'searchedEntries'>;
  readonly isLoading?: () => boolean;
  readonly replayLag?: Pick<ReplayLag, 'holdsApplying'> | null;
  /** The views of a paged state. A state machine reads them while it rebuilds its own database. */
  readonly views: { readonly coldReads: number } | undefined;
}

const NO_PROGRESS = {
  writes: 0,
  durable: 0,
  commit: 0,
  applied: 0,
  searched: 0,
  sync: 0,
  fetched: 0,
  arrivals: 0,
  viewReads: 0,
  checkpointProgress: 0,
};

/** Returns true if the counter has changed since the previous sample. */
type HasCounterChanged = (counter: keyof typeof NO_PROGRESS) => boolean;

/**
 * Finds the work that a replica has not finished. A checkpoint, an install or a repair that advances counts
 * as progress, but only for the work that waits for it.
 */
export class ReplicaWork implements WorkSource {
  readonly #deps: ReplicaWorkDeps;
  #lastCounters = NO_PROGRESS;
  #syncProgress = 0;
  #fetchCount = 0;
  #arrivalCount = 0;
  /** True if the previous sample found a pending log write. */
  #wasWriting = false;

  constructor(deps: ReplicaWorkDeps) {
    this.#deps = deps;
  }

  /**
   * Records that a catch-up, an install or a repair has advanced. `hasFetched` is true if it has stored
   * missing data.
   */
  syncAdvanced(hasFetched = false): void {
    this.#syncProgress += 1;
    if (hasFetched) this.#fetchCount += 1;
  }

  /** The number of calls of {@link syncAdvanced}. */
  get syncProgress(): number {
    return this.#syncProgress;
  }

  /** Records that more bytes of a large message from the leader have arrived. */
  entriesArriving(): void {
    this.#arrivalCount += 1;
  }

  get isBusy(): boolean {
    return (
      this.#mustStore() ||
      this.#mustApply() ||
      this.#mustWriteCheckpoint() ||
      awaitsFollowers(this.#deps.driver)
    );
  }

  sample(): ReturnType<WorkSource['sample']> {
    const { driver, applier, checkpoints, skipsInLog, views } = this.#deps;
    const before = this.#lastCounters;
    this.#lastCounters = {
      writes: driver.finishedWrites,
      durable: driver.durable,
      commit: driver.commit,
      applied: applier.at.index,
      searched: skipsInLog.searchedEntries,
      sync: this.#syncProgress,
      fetched: this.#fetchCount,
      arrivals: this.#arrivalCount,
      viewReads: views?.coldReads ?? 0,
      checkpointProgress: checkpoints?.progressCount ?? 0,
    };
    const moved: HasCounterChanged = (counter) => this.#lastCounters[counter] !== before[counter];
    const store = this.#mustStore() ? this.#sampleLogWrites(moved) : null;
    this.#wasWriting = driver.pendingWrites > 0;
    return {
      store,
      apply: this.#mustApply() ? this.#sampleApplying(moved) : null,
      checkpoint: this.#mustWriteCheckpoint() ? this.#sampleCheckpointWrite(moved) : null,
    };
  }

  #mustStore(): boolean {
    const { driver } = this.#deps;
    return driver.pendingWrites > 0 || driver.isDiskFull || driver.lacksEntries;
  }

  #mustApply(): boolean {
    return this.#deps.applier.at.index < this.#deps.driver.commit;
  }

  #mustWriteCheckpoint(): boolean {
    return this.#deps.checkpoints?.writer.isIdle === false;
  }

  #sampleLogWrites(moved: HasCounterChanged): WorkSample {
    const { driver } = this.#deps;
    // A nearly full disk may take the term and the vote again and again, but no entry.
    const hasAdvanced = moved('durable') || (moved('writes') && !driver.lacksEntries && !driver.isDiskFull);
    if (driver.isDiskFull) return { hasAdvanced, waitsFor: 'free disk space for its log' };
    const catchUp = 'a catch-up, which needs its peers and its disk';
    if (driver.pendingWrites > 0) {
      // A write that began since the previous sample does not explain why entries are missing.
      const isDiskAtFault = !driver.lacksEntries || (this.#wasWriting && !moved('writes'));
      return { hasAdvanced, waitsFor: isDiskAtFault ? 'its disk to complete a write to the log' : catchUp };
    }
    return {
      hasAdvanced:
        hasAdvanced ||
        moved('commit') ||
        (moved('arrivals') && driver.syncSession === null) ||
        this.#hasSyncAdvanced(moved),
      waitsFor: catchUp,
    };
  }

  #sampleApplying(moved: HasCounterChanged): WorkSample {
    const cause = this.#findApplyBlocker(moved);
    return moved('applied') ? { ...cause, hasAdvanced: true } : cause;
  }

  #findApplyBlocker(moved: HasCounterChanged): WorkSample {
    const { applier, checkpoints } = this.#deps;
    if (applier.stopped)
      return { hasAdvanced: false, waitsFor: 'a restart, because its state machine failed' };
    // A node that starts without a state searches its log first, like any other.
    const hasAdvanced = moved('searched') || this.#hasSyncAdvanced(moved);
    if (checkpoints?.isQuarantined) return { hasAdvanced, waitsFor: 'the repair of its state' };
    if (this.#deps.isLoading?.()) return { hasAdvanced, waitsFor: 'the load of its state' };
    if (applier.paused || this.#deps.replayLag?.holdsApplying)
      return { hasAdvanced, waitsFor: 'the install of a checkpoint' };
    if (checkpoints?.pager?.isWaiting) return this.#sampleCheckpointWrite(moved);
    return { hasAdvanced: moved('searched'), waitsFor: 'its disk to read entries from the log' };
  }

  #hasSyncAdvanced(moved: HasCounterChanged): boolean {
    // Each retry of a repair reads the same chunks again.
    if (this.#deps.checkpoints?.isRepairFailing) return moved('fetched');
    return moved('sync') || (this.#deps.applier.paused && moved('viewReads'));
  }

  #sampleCheckpointWrite(moved: HasCounterChanged): WorkSample {
    const { writer, pager } = this.#deps.checkpoints ?? {};
    if (writer?.waitsForSpace) return { hasAdvanced: false, waitsFor: 'free disk space for a checkpoint' };
    // The retries of a checkpoint that keeps failing get nowhere.
    if (pager?.isFailing)
      return { hasAdvanced: false, waitsFor: 'a checkpoint that does not fail (its log has the error)' };
    return {
      hasAdvanced: moved('checkpointProgress') || writer?.isThrottled === true,
      waitsFor: 'its disk to write a checkpoint',
    };
  }
}
