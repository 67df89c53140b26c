import {
  ByteWriter,
  DiskError,
  type GroupId,
  type HardState,
  invariant,
  NO_HARD_STATE,
  SmaltiError,
} from '@smalti/core';
import { call, run, type Steps, writeAndSync } from '@smalti/core/steps';
import { closedError, diskFailedError, fullError, isDiskFull } from '../errors.ts';
import type { Environment } from '../files/environment.ts';
import type { HardStateFile, TruncationPoint } from '../files/hard-state-file.ts';
import type { Segment, SegmentFiles } from '../files/segment-files.ts';
import { BATCH_HEAD_BYTES, batchSectors, type ChainEnd, encodeBatch } from '../format/batch.ts';
import { writeRecord } from '../format/records.ts';
import { SECTOR_BYTES, SECTOR_PAYLOAD } from '../format/sector.ts';
import type { GroupState } from '../group/group-state.ts';
import { BatchBuffers } from './batch-buffers.ts';
import { hardStateOf, type Operation } from './operation.ts';
import { encodeSegmentHead, headSectors } from './segment-head.ts';

/** The recovered state that the journal starts from. */
export interface JournalDeps {
  readonly env: Environment;
  readonly segments: SegmentFiles;
  readonly hardStateFile: HardStateFile;
  readonly groups: Map<GroupId, GroupState>;
  readonly end: ChainEnd;
}

/**
 * The number of sectors in each segment that are reserved for writes without entries, so that logs can still
 * be pruned when the disk is full.
 */
const RESERVED_SECTORS = 4;
/**
 * The minimum ratio of a segment's size to its header's size. It keeps headers a small share of all writes.
 */
const SEGMENT_TO_HEAD_RATIO = 4;

/**
 * Writes one batch at a time, and collects the operations submitted meanwhile into the next batch (group
 * commit). One write and one fsync therefore serve all groups, and at most one batch is ever unsynced.
 */
export class Journal {
  readonly env: Environment;
  readonly groups: ReadonlyMap<GroupId, GroupState>;
  readonly #segments: SegmentFiles;
  readonly #hardStateFile: HardStateFile;
  readonly #buffers = new BatchBuffers();
  /**
   * Called after each batch and when the journal is idle. Returns the housekeeping operations to write, or
   * null.
   */
  housekeeping: (written: number) => Steps<readonly Operation[]> | null = () => null;
  #onFault: (error: SmaltiError) => void = () => {};
  #chainEnd: ChainEnd;
  #queue: Operation[] = [];
  #isBusy = false;
  #isScheduled = false;
  #isClosing = false;
  /** True if housekeeping runs next. Batches and housekeeping take turns. */
  #housekeepingIsNext = true;
  /** The bytes written since housekeeping last ran, excluding its own writes. */
  #bytesSinceHousekeeping = 0;
  /** True if a failed write may have left data at the end of the current segment. */
  #hasDirtyTail = false;
  /**
   * True until the hard-state file records the current segment's number. Meanwhile no segment is removed and
   * no batch is written.
   */
  #isSegmentUnrecorded = false;
  #fault: SmaltiError | null = null;
  #idleCallbacks: (() => void)[] = [];

  constructor(deps: JournalDeps) {
    this.env = deps.env;
    this.groups = deps.groups;
    this.#segments = deps.segments;
    this.#hardStateFile = deps.hardStateFile;
    this.#chainEnd = deps.end;
  }

  /** The error with which submissions are refused, or null if they are accepted. */
  get refusal(): SmaltiError | null {
    return this.#fault ?? (this.#isClosing ? closedError(this.env.disk.location) : null);
  }

  onFault(listener: (error: SmaltiError) => void): void {
    this.#onFault = listener;
  }

  /**
   * Queues an operation. Its callback runs in a later event loop turn, after the callbacks of all earlier
   * operations.
   */
  submit(operation: Operation): void {
    const { refusal } = this;
    if (refusal !== null) {
      this.refuse(operation.group, refusal, operation.done);
      return;
    }
    this.#queue.push(operation);
    this.#schedule();
  }

  /** Fails a request with `error` in a later event loop turn, after all earlier operations have completed. */
  refuse(group: GroupId, error: SmaltiError, done: Operation['done']): void {
    const nothing = (): void => {};
    if (this.#isIdle()) this.env.scheduler.endOfTurn(() => done(error));
    else
      this.#queue.push({
        group,
        record: null,
        frames: [],
        frameBytes: 0,
        apply: nothing,
        revert: nothing,
        done: () => done(error),
      });
  }

  /**
   * Stops the journal permanently, because the data on disk is damaged or in an unknown state. Returns the
   * first such error, which all callers receive.
   */
  fail(error: DiskError | SmaltiError, batch: readonly Operation[] = []): SmaltiError {
    const first = this.#fault === null;
    this.#fault ??= error instanceof SmaltiError ? error : diskFailedError(this.env.disk.location, error);
    const fault = this.#fault;
    // If a batch is in flight, it completes first, and the queue is failed afterwards.
    if (!this.#isBusy) this.#failPending(batch);
    if (first) {
      this.env.logger.error('the log failed', { error: fault });
      this.#onFault(fault);
    }
    this.#notifyIfIdle();
    return fault;
  }

  /**
   * Ensures that there is space for a write of `bytes` bytes.
   * @throws SmaltiError `STORAGE_FULL`, `STORAGE_CLOSED`.
   */
  *probe(bytes: number): Steps<void> {
    const { current } = this.#segments;
    const sectors = batchSectors(256, bytes) + RESERVED_SECTORS;
    // If a write to preallocated space has failed, as it can on a copy-on-write file system, only a real
    // write proves that there is space.
    const wasRefused = this.#hasDirtyTail || this.#isSegmentUnrecorded;
    if (!wasRefused && (current.sectors + sectors) * SECTOR_BYTES <= current.bytes) return;
    const wanted = this.#minNextSegmentBytes(sectors);
    try {
      if (wasRefused) yield* this.#segments.probeSpace(wanted);
      else yield* this.#segments.ensureAhead(wanted);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (error.code === 'full') throw fullError(this.env.disk.location, error);
      throw error.code === 'closed' ? closedError(this.env.disk.location) : error;
    }
  }

  /** Refuses new operations, and waits until all submitted ones have completed. */
  *drain(): Steps<void> {
    this.#isClosing = true;
    if (!this.#isIdle()) yield* call<void>((done) => this.#idleCallbacks.push(() => done(null, undefined)));
  }

  /** Schedules a check for work. Called when housekeeping may have some. */
  wake(): void {
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isBusy || this.#isScheduled || this.#fault !== null) return;
    this.#isScheduled = true;
    this.env.scheduler.endOfTurn(() => {
      this.#isScheduled = false;
      this.#startNext();
    });
  }

  #startNext(): void {
    if (this.#isBusy || this.#fault !== null) return;
    if (this.#housekeepingIsNext) {
      this.#housekeepingIsNext = false;
      this.#startHousekeeping();
      if (this.#isBusy) return;
    }
    const batch = this.#takeBatch();
    if (batch.length === 0) return;
    this.#housekeepingIsNext = true;
    this.#start(this.#commit(batch), batch);
  }

  #start(steps: Steps<void>, batch: readonly Operation[]): void {
    this.#isBusy = true;
    run(steps, (error) => {
      this.#isBusy = false;
      if (error === null) for (const operation of batch) operation.done(null);
      else this.#refuseBatch(batch, error);
      this.#failPending([]);
      this.#startNext();
      this.#notifyIfIdle();
    });
  }

  /** Takes the operations of the next batch: as many as fit in `maxBatchBytes`, and at least one. */
  #takeBatch(): Operation[] {
    let bytes = 0;
    let count = 0;
    for (const { frameBytes } of this.#queue) {
      bytes += frameBytes;
      if (count > 0 && bytes > this.env.options.maxBatchBytes) break;
      count += 1;
    }
    return this.#queue.splice(0, count);
  }

  #startHousekeeping(): void {
    if (this.#isClosing || this.#isSegmentUnrecorded) return;
    const work = this.housekeeping(this.#bytesSinceHousekeeping);
    this.#bytesSinceHousekeeping = 0;
    if (work === null) return;
    this.#start(this.#commitHousekeeping(work), []);
  }

  *#commitHousekeeping(work: Steps<readonly Operation[]>): Steps<void> {
    yield* this.#commit(yield* work);
    this.#bytesSinceHousekeeping = 0;
    this.#housekeepingIsNext = true;
  }

  *#commit(batch: readonly Operation[]): Steps<void> {
    const operations = batch.filter(({ record }) => record !== null);
    let [segment, place] = [0, 0];
    if (operations.length > 0) {
      const table = new ByteWriter(96 * operations.length);
      let frameBytes = 0;
      for (const operation of operations) {
        if (operation.record !== null) writeRecord(table, operation.record);
        frameBytes += operation.frameBytes;
      }
      ({ segment, place } = yield* this.#write(table.finish(), operations, frameBytes));
    }
    for (const operation of batch) {
      operation.apply(segment, place);
      place += operation.frameBytes;
    }
  }

  /**
   * Writes and syncs one batch, and then the hard-state file if the batch changes a term, vote or doubt flag
   * (possible log loss), or adds a group.
   */
  *#write(
    table: Uint8Array,
    operations: readonly Operation[],
    frameBytes: number,
  ): Steps<{ readonly segment: number; readonly place: number }> {
    const { env } = this;
    const sectors = batchSectors(table.length, frameBytes);
    yield* this.#ensureSpace(sectors, frameBytes > 0 ? RESERVED_SECTORS : 0);
    const { current } = this.#segments;
    const frames = operations.flatMap((operation) => operation.frames);
    const loan = this.#buffers.startLoan(frameBytes, current.file, env.hasher);
    const { bytes, end } = encodeBatch(
      this.#chainEnd,
      table,
      frames,
      frameBytes,
      current.salt,
      env.hasher,
      loan?.allocate,
    );
    const started = env.clock.now();
    try {
      yield* writeAndSync(current.file, current.sectors * SECTOR_BYTES, bytes);
      loan?.release();
      env.meter.observe('wal.sync_ms', env.clock.now() - started);
      env.meter.count('wal.bytes', bytes.length);
      yield* this.#recordHardStates(operations, end);
    } catch (error) {
      if (!isDiskFull(error)) throw error;
      // Some or all of the batch may be on disk, so never overwrite it. The next batch goes into a new
      // segment, whose header records that the log continues from the last successful batch.
      this.#hasDirtyTail = true;
      throw fullError(env.disk.location, error);
    }
    const place = current.sectors * SECTOR_PAYLOAD + BATCH_HEAD_BYTES + table.length;
    current.sectors += sectors;
    this.#bytesSinceHousekeeping += bytes.length;
    this.#chainEnd = end;
    return { segment: current.number, place };
  }

  /**
   * Updates the hard-state file if the operations change a term, vote or doubt flag (possible log loss), or
   * add a group.
   */
  *#recordHardStates(operations: readonly Operation[], end: ChainEnd): Steps<void> {
    let changed = false;
    const touched = new Map<GroupId, HardState>();
    for (const operation of operations) {
      const { group } = operation;
      const before = touched.get(group) ?? this.groups.get(group)?.hardState;
      const after = hardStateOf(operation) ?? before ?? NO_HARD_STATE;
      if (before === undefined || duplicatedFieldsDiffer(before, after)) changed = true;
      touched.set(group, after);
    }
    if (!changed) return;
    yield* this.#writeHardStates(new Map([...this.#hardStates(), ...touched]), null, end);
  }

  /**
   * Writes the hard-state file. On a copy-on-write file system this can run out of space despite
   * preallocation. The previous slot then stays valid, and the next write reuses the slot that failed.
   */
  *#writeHardStates(
    states: ReadonlyMap<GroupId, HardState>,
    cut: TruncationPoint | null,
    end: ChainEnd = this.#chainEnd,
  ): Steps<void> {
    const reached = { sequence: end.sequence, segment: this.#segments.current.number };
    yield* this.#hardStateFile.write(reached, states, cut);
    this.#isSegmentUnrecorded = false;
  }

  *#ensureSpace(sectors: number, reserved: number): Steps<void> {
    const { current } = this.#segments;
    try {
      if (this.#isSegmentUnrecorded) yield* this.#writeHardStates(this.#hardStates(), null);
      if (!this.#hasDirtyTail && (current.sectors + sectors + reserved) * SECTOR_BYTES <= current.bytes)
        return;
      yield* this.#rollSegment(this.#minNextSegmentBytes(sectors + reserved));
    } catch (error) {
      throw isDiskFull(error) ? fullError(this.env.disk.location, error) : error;
    }
  }

  /** Switches to a new segment of at least `bytes` bytes. */
  *#rollSegment(bytes: number): Steps<void> {
    const { env } = this;
    const { current } = this.#segments;
    if (this.#hasDirtyTail) {
      yield* this.#writeHardStates(this.#hardStates(), { segment: current.number, sectors: current.sectors });
    }
    const next = yield* this.#segments.take(bytes);
    const continued = { previous: current.number, previousSectors: current.sectors };
    const table = encodeSegmentHead(env.identity, next, continued, this.groups.values());
    const { bytes: head, end } = encodeBatch(this.#chainEnd, table, [], 0, next.salt, env.hasher);
    try {
      yield* writeAndSync(next.file, 0, head);
    } catch (error) {
      if (isDiskFull(error)) yield* this.#discardSegment(next);
      throw error;
    }
    next.sectors = head.length / SECTOR_BYTES;
    this.#chainEnd = end;
    this.#hasDirtyTail = false;
    this.#isSegmentUnrecorded = true;
    this.#segments.begin(next);
    // Record the new segment, so that recovery can detect its loss.
    yield* this.#writeHardStates(this.#hardStates(), null);
    env.meter.gauge('wal.segments', this.#segments.count);
  }

  /**
   * Removes a segment whose header write failed. The header may still be on disk, so if the removal fails,
   * nothing more may be written to the previous segment.
   */
  *#discardSegment(segment: Segment): Steps<void> {
    try {
      yield* this.#segments.discard(segment);
    } catch (error) {
      this.#hasDirtyTail = true;
      throw error;
    }
  }

  /** Returns the minimum size of a new segment. Most of it must remain free after the header. */
  #minNextSegmentBytes(sectors: number): number {
    const head = headSectors(this.env.identity, this.groups.values());
    return Math.max(head + sectors, head * SEGMENT_TO_HEAD_RATIO) * SECTOR_BYTES;
  }

  #hardStates(): Map<GroupId, HardState> {
    const states = new Map<GroupId, HardState>();
    for (const { group, hardState } of this.groups.values()) states.set(group, hardState);
    return states;
  }

  /** Fails a batch that could not be written, and every operation submitted after it. */
  #refuseBatch(batch: readonly Operation[], error: DiskError | SmaltiError): void {
    if (!(error instanceof SmaltiError) || error.code !== 'STORAGE_FULL') {
      this.fail(error, batch);
      return;
    }
    // Housekeeping that runs out of space is postponed, and affects no caller.
    if (batch.length === 0) return;
    const refused = [...batch, ...this.#queue];
    this.#queue = [];
    this.env.meter.count('wal.refused_full', refused.length);
    for (const operation of refused) operation.revert();
    for (const operation of refused) operation.done(error);
  }

  /** Fails the batch and all queued operations after a fatal error. */
  #failPending(batch: readonly Operation[]): void {
    if (this.#fault === null) return;
    const refused = [...batch, ...this.#queue];
    this.#queue = [];
    for (const operation of refused) operation.done(this.#fault);
  }

  #isIdle(): boolean {
    return !this.#isBusy && this.#queue.length === 0;
  }

  #notifyIfIdle(): void {
    if (!this.#isIdle()) return;
    invariant(!this.#isBusy, 'idle is not busy');
    const waiting = this.#idleCallbacks;
    this.#idleCallbacks = [];
    for (const resume of waiting) resume();
  }
}

/**
 * Returns true if term, vote or doubt flag (possible log loss) differ. These fields are stored twice: in the
 * log and in the hard-state file.
 */
function duplicatedFieldsDiffer(a: HardState, b: HardState): boolean {
  return a.term !== b.term || a.vote !== b.vote || a.doubt !== b.doubt;
}
