import {
  DecodeError,
  type Entry,
  type GroupId,
  InvariantError,
  invariant,
  readFrames,
  type StoreIdentity,
  sameCursor,
} from '@smalti/core';
import { corrupt } from '../errors.ts';
import type { Batch } from '../format/batch.ts';
import { type GroupRecord, readRecords, type SegmentRecord, type WalRecord } from '../format/records.ts';
import { segmentName } from '../format/segment-name.ts';
import { GroupState } from '../group/group-state.ts';
import type { SegmentUse } from '../group/segment-use.ts';

/** The location of a batch, for error messages. */
export interface BatchLocation {
  readonly location: string;
  readonly segment: number;
  /** The byte offset in the segment file. */
  readonly offset: number;
}

/**
 * Decodes the records of a batch.
 * @throws SmaltiError `STORAGE_CORRUPT`.
 */
export function decodeRecords(batch: Batch, where: BatchLocation): WalRecord[] {
  return reportAsCorrupt(where, () => readRecords(batch.table));
}

/**
 * Returns the first record of a segment, after checking its owner and number.
 * @throws SmaltiError `STORAGE_CORRUPT`.
 */
export function checkSegmentRecord(
  batch: Batch,
  identity: StoreIdentity,
  where: BatchLocation,
): SegmentRecord {
  const [record] = decodeRecords(batch, where);
  if (
    record?.kind === 'segment' &&
    record.number === where.segment &&
    record.node === identity.node &&
    record.incarnation === identity.incarnation
  ) {
    return record;
  }
  throw corruptError(where, 'the segment belongs to another store');
}

/** Rebuilds the state of every group by applying batches in order. */
export class Replay {
  readonly groups = new Map<GroupId, GroupState>();
  readonly #segmentUse: SegmentUse;

  constructor(use: SegmentUse) {
    this.#segmentUse = use;
  }

  /** Initializes the groups from the header of the oldest remaining segment. */
  begin(head: Batch, where: BatchLocation): void {
    for (const record of decodeRecords(head, where)) {
      if (record.kind === 'group') this.#stateOf(record.group, true).begin(record);
    }
  }

  /**
   * Checks that a later segment starts where the previous one ended, and adopts its hard states. If recovery
   * truncated the previous segment's tail, the header may hold newer hard states, and groups that were
   * recorded only in the hard-state file.
   *
   * @throws SmaltiError `STORAGE_CORRUPT`.
   */
  continueWith(head: Batch, where: BatchLocation): void {
    const missing = new Set(this.groups.keys());
    for (const record of decodeRecords(head, where)) {
      if (record.kind !== 'group') continue;
      missing.delete(record.group);
      const state = this.#stateOf(record.group, true);
      const { base, last } = state.log;
      if (!sameCursor(record.base, base) || !sameCursor(record.last, last)) {
        throw corruptError(where, `the segment does not continue the log of group ${record.group}`);
      }
      state.hardState = record.hardState;
    }
    if (missing.size > 0) throw corruptError(where, `the segment does not list group ${[...missing][0]}`);
  }

  /**
   * Applies the next batch.
   * @throws SmaltiError `STORAGE_CORRUPT` if it does not follow from the earlier batches.
   */
  apply(batch: Batch, where: BatchLocation): void {
    reportAsCorrupt(where, () => {
      let at = 0;
      for (const record of readRecords(batch.table)) {
        invariant(record.kind !== 'segment' && record.kind !== 'group', 'such a record begins a segment');
        const frameBytes = record.kind === 'write' || record.kind === 'copy' ? record.frameBytes : 0;
        const frames = batch.frames.subarray(at, at + frameBytes);
        this.#applyRecord(record, frames, where.segment, batch.framesAt + at);
        at += frameBytes;
      }
      invariant(at === batch.frames.length, 'every frame of a batch belongs to a record');
    });
  }

  #applyRecord(
    record: Exclude<WalRecord, SegmentRecord | GroupRecord>,
    frames: Uint8Array,
    segment: number,
    place: number,
  ): void {
    const state = this.#stateOf(record.group, record.kind === 'open');
    switch (record.kind) {
      case 'open':
        break;
      case 'write': {
        const entries = checkConsecutive(readFrames(frames), record.first);
        state.log.check(
          record.truncateFrom > 0 ? { truncateFrom: record.truncateFrom, entries } : { entries },
        );
        state.write(record, entries, segment, place);
        break;
      }
      case 'prune':
        state.prune(record);
        break;
      case 'reset':
        state.reset(record);
        break;
      case 'copy': {
        const entries = checkConsecutive(readFrames(frames), record.first);
        invariant(entries.length === record.count, 'a copy has as many entries as it declares');
        state.copy(
          record,
          entries.map(({ frame }) => frame.length),
          segment,
          place,
        );
        break;
      }
    }
  }

  #stateOf(group: GroupId, make: boolean): GroupState {
    const known = this.groups.get(group);
    if (known !== undefined) return known;
    invariant(make, `group ${group} was opened`);
    const state = new GroupState(group, this.#segmentUse);
    this.groups.set(group, state);
    return state;
  }
}

/** Creates a `STORAGE_CORRUPT` error for a location. */
export function corruptError(
  { location, segment, offset }: BatchLocation,
  what: string,
  cause?: unknown,
): Error {
  return corrupt(location, segmentName(segment), offset, what, cause);
}

function checkConsecutive(entries: readonly Entry[], first: number): readonly Entry[] {
  for (const [i, { index }] of entries.entries()) invariant(index === first + i, 'entries follow each other');
  return entries;
}

/** Runs `work`, and reports a batch with valid checksums but inconsistent contents as corruption. */
function reportAsCorrupt<T>(where: BatchLocation, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof DecodeError || error instanceof InvariantError || error instanceof RangeError))
      throw error;
    throw corruptError(where, `a batch is invalid: ${error.message}`, error);
  }
}
