import {
  type Entry,
  type GroupId,
  type HardState,
  type Index,
  invariant,
  NO_HARD_STATE,
  ORIGIN,
  offset,
} from '@smalti/core';
import { bringsConfiguration, LogIndex } from '@smalti/core/storage';
import type { CopyRecord, GroupRecord, PruneRecord, ResetRecord, WriteRecord } from '../format/records.ts';
import { EntryIndex } from './entry-index.ts';
import type { SegmentUse } from './segment-use.ts';

export function newLogIndex(): LogIndex<Entry> {
  return new LogIndex<Entry>((entry) => (bringsConfiguration(entry) ? withOwnBuffer(entry) : null));
}

/**
 * Returns the entry, copied if necessary so that its frame (its encoded bytes) has its own memory. A frame
 * that is a slice of a Buffer would keep the whole batch in memory.
 */
export function withOwnBuffer(entry: Entry): Entry {
  const { index, term, kind, stamp, frame } = entry;
  if (frame.byteLength === frame.buffer.byteLength) return entry;
  // List the fields explicitly: an object spread would assign `frame` twice, which makes V8 deoptimize all
  // code that reads an entry.
  return { index, term, kind, stamp, frame: Uint8Array.from(frame) };
}

/**
 * A group's durable state: the result of applying all durable batches. Recovery and the running store update
 * it through the same methods, one for each kind of record.
 */
export class GroupState {
  readonly group: GroupId;
  readonly log = newLogIndex();
  hardState: HardState = NO_HARD_STATE;
  readonly index = new EntryIndex(offset(ORIGIN.index, 1));
  readonly #segmentUse: SegmentUse;
  #bytes = 0;

  constructor(group: GroupId, use: SegmentUse) {
    this.group = group;
    this.#segmentUse = use;
  }

  /** The total size of the frames of all entries. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Applies a write whose first frame is at `place` in `segment`. */
  write(record: WriteRecord, entries: readonly Entry[], segment: number, place: number): void {
    if (record.truncateFrom > 0) this.#truncate(record.truncateFrom);
    invariant(record.count === entries.length, `${record.count} entries recorded, ${entries.length} found`);
    let at = place;
    for (const { frame } of entries) {
      this.#indexFrame(segment, at, frame.length);
      at += frame.length;
    }
    this.log.append(entries);
    if (record.hardState !== null) this.hardState = record.hardState;
  }

  prune(record: PruneRecord): void {
    this.#dropFront(record.through - this.log.base.index);
    this.log.prune(record.through);
  }

  reset(record: ResetRecord): void {
    const { cursor, keep, hardState, configuration } = record;
    this.#dropFront(keep ? cursor.index - this.log.base.index : this.index.count);
    const isHere = this.log.rebase(cursor, configuration && withOwnBuffer(configuration));
    invariant(isHere === keep, 'a reset keeps only the entries after an existing entry');
    this.hardState = hardState;
    this.index.first = offset(cursor.index, 1);
  }

  /** Updates the locations of rewritten entries, skipping those that are no longer in the log. */
  copy(record: CopyRecord, lengths: Iterable<number>, segment: number, place: number): void {
    let at = place;
    let index = record.first;
    for (const length of lengths) {
      if (index > this.log.base.index && index <= this.log.last.index) {
        const old = this.index.at(index);
        this.#subtractUse(old.segment, old.length);
        this.index.set(index, segment, at, length);
        this.#bytes += length;
        this.#segmentUse.add(segment, length);
      }
      at += length;
      index = offset(index, 1);
    }
  }

  /** Initializes the state from a segment header. The locations of the entries are not known yet. */
  begin(record: GroupRecord): void {
    const { base, last, hardState } = record;
    this.log.take(record);
    this.hardState = hardState;
    this.index.first = offset(base.index, 1);
    for (let i = base.index; i < last.index; i++) this.index.push(0, 0, 0);
  }

  /** Returns the index of the first entry whose location is unknown, or null. */
  firstMissing(): Index | null {
    const { first, count } = this.index;
    for (let i = 0; i < count; i++) {
      const index = offset(first, i);
      if (this.index.segmentOf(index) === 0) return index;
    }
    return null;
  }

  #truncate(from: Index): void {
    const { last } = this.log;
    for (let index = from; index <= last.index; index = offset(index, 1)) {
      const { segment, length } = this.index.at(index);
      this.#subtractUse(segment, length);
    }
    if (from <= last.index) this.index.dropBack(last.index - from + 1);
    this.log.truncate(from);
  }

  #dropFront(count: number): void {
    if (count <= 0) return;
    for (let i = 0; i < count; i++) {
      const { segment, length } = this.index.at(offset(this.index.first, i));
      this.#subtractUse(segment, length);
    }
    this.index.dropFront(count);
  }

  #indexFrame(segment: number, place: number, length: number): void {
    this.index.push(segment, place, length);
    this.#bytes += length;
    this.#segmentUse.add(segment, length);
  }

  #subtractUse(segment: number, length: number): void {
    if (segment === 0) return;
    this.#bytes -= length;
    this.#segmentUse.remove(segment, length);
  }
}
