import {
  type Anchor,
  type ChunkName,
  type ClusterId,
  type Cursor,
  type Entry,
  EntryKind,
  type GroupLog,
  type Index,
  payloadOf,
  type Scheduler,
  SmaltiError,
  sameCursor,
} from '@smalti/core';
import { decodeActivation, decodeOutcome } from '@smalti/core-internal';
import type { Consensus } from '../context/context.ts';
import { recordOf } from '../engine/log/records.ts';
import { decodeSkip, nameOfEntry, type Skip, sameEntry } from '../formats/skip.ts';

/** The number of bytes of log entries to read in one batch. */
const READ_BYTES = 1024 * 1024;

/**
 * A skip (an instruction not to apply one command), and the log position of the skip entry that records it.
 */
export interface SkipAt {
  readonly at: Cursor;
  readonly skip: Skip;
}

/** An agreed checkpoint, whose outcome entry is at `at`. */
interface AgreedAt {
  readonly at: Cursor;
  readonly marker: Index;
  readonly root: ChunkName;
  /**
   * False if another checkpoint marker entry lies between this checkpoint's marker and its outcome entry.
   * Applying the outcome entry then has no effect.
   */
  readonly isValid: boolean;
}

/** The dependencies for searching a log. */
export interface LogSearchDeps {
  readonly log: Pick<GroupLog, 'base' | 'last' | 'read'>;
  readonly scheduler: Scheduler;
}

/**
 * Indexes the skip entries in the log. A skip entry comes after the entry that it skips, so a replica must
 * know every skip in its log before it applies that entry. An uncommitted skip may still be truncated, so
 * applying waits until it is committed. This class also indexes agreed checkpoints, activations and records
 * with epochs beyond the applied index.
 */
export class SkipsInLog {
  /** The number of entries that the searches have read. */
  searchedEntries = 0;
  readonly #consensus: Pick<Consensus, 'termAt' | 'commit'>;
  /** True if the log contains any skip. */
  hasSkips = false;
  #skips: SkipAt[] = [];
  #agreedCheckpoints: AgreedAt[] = [];
  #epochRecords: { readonly at: Cursor; readonly cluster: ClusterId }[] = [];
  #activations: { readonly at: Cursor; readonly activation: number }[] = [];
  #lastMarker = 0 as Index;
  #isSearchComplete = false;
  #searchedAfter = 0 as Index;
  /** The index after which applying started. The state up to that index matches the majority's. */
  #appliedFrom = 0 as Index;
  /** The entries that this replica has skipped since `#appliedFrom`. */
  readonly #skippedEntries = new Set<Index>();

  constructor(consensus: Pick<Consensus, 'termAt' | 'commit'>) {
    this.#consensus = consensus;
  }

  /** False until the initial log has been searched. Nothing may be applied before then. */
  get isSearchComplete(): boolean {
    return this.#isSearchComplete;
  }

  /**
   * Searches the log after `after`. Called once at startup; later entries arrive through {@link written}.
   *
   * @param done called with a fatal read error or null; synchronously if there is nothing to read.
   */
  search(deps: LogSearchDeps, after: Index, done: (error: SmaltiError | null) => void): void {
    // The log's base may be a checkpoint marker entry.
    this.#lastMarker = deps.log.base.index;
    // Entry 1 is the genesis entry.
    this.#searchedAfter = after;
    const take = (entries: readonly Entry[]): void => {
      this.searchedEntries += entries.length;
      this.written(entries);
    };
    readEntries(deps, Math.max(after, 1), deps.log.last.index, take, (error) => {
      this.#isSearchComplete = error === null;
      done(error);
    });
  }

  /**
   * Finds the skips between `after` and the start of the first search, before a repair applies those entries.
   */
  searchBack(deps: LogSearchDeps, after: Index, done: (error: SmaltiError | null) => void): void {
    const take = (entries: readonly Entry[]): void => {
      this.searchedEntries += entries.length;
      for (const entry of entries) if (entry.kind === EntryKind.skip) this.#noteSkip(entry);
    };
    readEntries(deps, Math.max(after, 1), this.#searchedAfter, take, done);
  }

  /** Indexes appended entries, which may still be truncated. */
  written(entries: readonly Entry[]): void {
    for (const entry of entries) {
      if (entry.kind === EntryKind.marker) this.#lastMarker = entry.index;
      else if (entry.kind === EntryKind.skip) this.#noteSkip(entry);
      else if (entry.kind === EntryKind.outcome) this.#noteOutcome(entry);
      else if (entry.kind === EntryKind.empty) this.#noteRecord(entry);
      else if (entry.kind === EntryKind.activation) this.#noteActivation(entry);
    }
  }

  /**
   * Looks up the skip for an entry that is about to be applied. Returns the skip if it is committed, `wait`
   * if it is uncommitted, and null if there is none.
   */
  find(entry: Entry): SkipAt | 'wait' | null {
    const name = nameOfEntry(entry);
    const found = this.#skips.find((each) => this.#isStillInLog(each) && sameEntry(each.skip.entry, name));
    if (found === undefined) return null;
    return found.at.index <= this.#consensus.commit ? found : 'wait';
  }

  /** Records that applying restarts after `index`, from an installed or empty state. */
  appliesFrom(index: Index): void {
    this.#appliedFrom = index;
    this.#skippedEntries.clear();
  }

  /** Records that this replica skipped the entry at `index`. */
  recordSkipped(index: Index): void {
    this.#skippedEntries.add(index);
  }

  /**
   * Checks, when a skip entry is applied, that this replica skipped the entry that the skip entry refers to.
   *
   * @throws SmaltiError `DIVERGED` if that entry was applied, or DecodeError if the skip cannot be decoded.
   */
  checkSkipped(entry: Entry): void {
    const { index, term } = decodeSkip(payloadOf(entry)).entry;
    const isApplied = index > this.#appliedFrom && index < entry.index && !this.#skippedEntries.has(index);
    if (!isApplied || this.#consensus.termAt(index) !== term) return;
    const text = `entry ${entry.index} skips entry ${index}, which this node had already applied: start this node again`;
    throw new SmaltiError('DIVERGED', text, { details: { index } });
  }

  /** Returns the first skip for the entry at `index`, committed or not. */
  firstSkipFor(index: Index): SkipAt | null {
    const names = ({ skip: { entry } }: SkipAt): boolean =>
      entry.index === index && this.#consensus.termAt(index) === entry.term;
    return this.#skips.find((each) => names(each) && this.#isStillInLog(each)) ?? null;
  }

  /** The committed skips, in log order. */
  get committed(): readonly SkipAt[] {
    if (this.#skips.length === 0) return this.#skips;
    const end = this.#consensus.commit;
    return this.#skips.filter((each) => each.at.index <= end && this.#isStillInLog(each));
  }

  /** True if the log holds an uncommitted skip. */
  get hasUncommittedSkip(): boolean {
    if (this.#skips.length === 0) return false;
    const end = this.#consensus.commit;
    return this.#skips.some((each) => each.at.index > end && this.#isStillInLog(each));
  }

  /**
   * Returns the index of an agreed checkpoint at or after `index`, or null. A majority has applied everything
   * up to that checkpoint.
   */
  agreedFrom(index: Index): Index | null {
    return (
      this.#agreedCheckpoints.find((each) => each.marker >= index && this.#isStillInLog(each))?.marker ?? null
    );
  }

  /**
   * The newest agreed checkpoint according to the log, or null. A node without state cannot apply the log to
   * find this checkpoint, and its peers may have deleted the older checkpoint that the node lost.
   */
  get newestAgreed(): Anchor | null {
    const { commit } = this.#consensus;
    const newest = this.#agreedCheckpoints.findLast(
      (each) => each.isValid && each.at.index <= commit && this.#isStillInLog(each),
    );
    const term = newest === undefined ? undefined : this.#consensus.termAt(newest.marker);
    if (newest === undefined || term === undefined) return null;
    return { at: { index: newest.marker, term }, root: newest.root };
  }

  /**
   * Returns true if a skip entry after `index`, committed or not, refers to an entry at or before `index`. A
   * checkpoint at `index` may then include the skipped command.
   */
  skipsAcross(index: Index): boolean {
    return this.#skips.some(
      (each) => each.skip.entry.index <= index && index < each.at.index && this.#isStillInLog(each),
    );
  }

  /** The highest activation in the log, committed or not, or 0 if none is known. */
  get activation(): number {
    let highest = 0;
    for (const each of this.#activations)
      if (each.activation > highest && this.#isStillInLog(each)) highest = each.activation;
    return highest;
  }

  /**
   * Returns the index of the cluster's newest switch or table with epochs, committed or not, or 0 if none is
   * known.
   */
  lastEpochsIndex(cluster: ClusterId): number {
    return (
      this.#epochRecords.findLast((each) => each.cluster === cluster && this.#isStillInLog(each))?.at.index ??
      0
    );
  }

  #noteRecord(entry: Entry): void {
    const record = recordOf(entry);
    if (record?.type !== 'switch' && (record?.type !== 'table' || record.epochs.length === 0)) return;
    this.#epochRecords = this.#insertInLogOrder(this.#epochRecords, {
      at: cursorOf(entry),
      cluster: record.cluster,
    });
  }

  #noteActivation(entry: Entry): void {
    try {
      const activation = decodeActivation(payloadOf(entry));
      this.#activations = this.#insertInLogOrder(this.#activations, { at: cursorOf(entry), activation });
    } catch {
      // Ignore the error here: the applier stops at this entry and reports the error.
    }
  }

  #noteSkip(entry: Entry): void {
    try {
      this.#skips = this.#insertInLogOrder(this.#skips, {
        at: cursorOf(entry),
        skip: decodeSkip(payloadOf(entry)),
      });
      this.hasSkips = true;
    } catch {
      // Ignore the error here: the applier stops at this entry and reports the error.
    }
  }

  #noteOutcome(entry: Entry): void {
    try {
      const outcome = decodeOutcome(payloadOf(entry));
      if (outcome.verdict !== 'agreed') return;
      const { marker, root } = outcome;
      const counts = marker === this.#lastMarker;
      this.#agreedCheckpoints = this.#insertInLogOrder(this.#agreedCheckpoints, {
        at: cursorOf(entry),
        marker,
        root,
        isValid: counts,
      });
    } catch {
      // Ignore the error here: the checkpointer logs a warning when this entry is applied.
    }
  }

  /** Inserts an item in log order, and drops the items whose entries are no longer in the log. */
  #insertInLogOrder<T extends { readonly at: Cursor }>(all: readonly T[], one: T): T[] {
    const others = all.filter((each) => each.at.index !== one.at.index && this.#isStillInLog(each));
    return [...others, one].sort((a, b) => a.at.index - b.at.index);
  }

  /** Returns false if the entry has been truncated or compacted. */
  #isStillInLog({ at }: { readonly at: Cursor }): boolean {
    const term = this.#consensus.termAt(at.index);
    return term !== undefined && sameCursor(at, { index: at.index, term });
  }
}

/** Passes the entries from `after`, exclusive, to `last` to `take`, in batches. */
function readEntries(
  deps: LogSearchDeps,
  after: number,
  last: Index,
  take: (entries: readonly Entry[]) => void,
  done: (error: SmaltiError | null) => void,
): void {
  if (after >= last) {
    done(null);
    return;
  }
  deps.log.read((after + 1) as Index, last, READ_BYTES, (error, entries) => {
    if (error !== null) return done(error);
    take(entries);
    // Entries that are missing were truncated, or replaced by a checkpoint.
    const end = entries.at(-1)?.index ?? last;
    deps.scheduler.nextTurn(() => readEntries(deps, end, last, take, done));
  });
}

function cursorOf({ index, term }: Entry): Cursor {
  return { index, term };
}
