import { ByteWriter, type StoreIdentity } from '@smalti/core';
import { batchSectors } from '../format/batch.ts';
import { type GroupRecord, writeRecord } from '../format/records.ts';
import type { GroupState } from '../group/group-state.ts';

/** The number and size of a segment, as recorded in its header. */
export interface SegmentInfo {
  readonly number: number;
  readonly bytes: number;
}

/** The predecessor of a segment, and its number of valid sectors. */
export interface Predecessor {
  readonly previous: number;
  readonly previousSectors: number;
}

/**
 * Encodes the table of a segment's first batch. It holds everything that recovery needs to start from this
 * segment.
 */
export function encodeSegmentHead(
  identity: StoreIdentity,
  begins: SegmentInfo,
  continued: Predecessor,
  groups: Iterable<GroupState>,
): Uint8Array {
  const writer = new ByteWriter(1024);
  writeRecord(writer, {
    kind: 'segment',
    ...identity,
    number: begins.number,
    bytes: begins.bytes,
    ...continued,
  });
  for (const state of groups) writeRecord(writer, groupRecord(state));
  return writer.finish();
}

/** Returns the maximum number of sectors that a segment header needs. */
export function headSectors(identity: StoreIdentity, groups: Iterable<GroupState>): number {
  const largest = 2 ** 32;
  const continued = { previous: largest, previousSectors: largest };
  return batchSectors(
    encodeSegmentHead(identity, { number: largest, bytes: largest }, continued, groups).length,
    0,
  );
}

export function groupRecord({ group, hardState, log }: GroupState): GroupRecord {
  const { base, last, terms, configurations } = log;
  return { kind: 'group', group, hardState, base, last, terms, configurations };
}
