/*
 * This file encodes and decodes *log records*: notes that Raft itself writes into the log, and that the state
 * machine never sees. They record elections, clock changes and the cluster's origin, from which
 * `AncestryInLog` derives the epochs. docs/internals/log-records.md describes them.
 *
 * A record is the payload of an `empty` entry. It must not disturb a node of another release, so it
 * consists of a type byte and that type's fields, and readers
 * ignore unknown types and trailing bytes.
 */
import {
  ByteReader,
  ByteWriter,
  type ClusterId,
  type Entry,
  EntryKind,
  fromHex,
  payloadOf,
  toHex,
} from '@smalti/core';
import { type EntryDraft, FRAME_HEADER_BYTES } from '@smalti/core/internal';
import type { ClusterOrigin, Epoch } from '@smalti/core-internal';
import { type CalendarLeadChange, decodeCalendarLeadChange } from '../time/calendar.ts';

const RECORD_TYPES = { term: 1, clock: 2, table: 3, switch: 4, origin: 5 } as const;
const CLUSTER_ID_BYTES = 16;
export const RECORD_RANDOM_BYTES = 16;
export const EPOCH_ID_BYTES = 8;

/** Records repeat these fields, because log compaction deletes the entries that first set them. */
interface ClusterFields {
  /** A restore copies entries into a new cluster, which ignores the records that name the old one. */
  readonly cluster: ClusterId;
  /** The calendar offset: how far group time is ahead of calendar time. */
  readonly leadMs: number;
  readonly origin: ClusterOrigin | null;
}

/**
 * These fields identify a leader. Two copies of a cluster can elect the same node in the same term, so only
 * the random bytes tell their leaders apart.
 */
interface LeaderFields {
  readonly random: Uint8Array;
  readonly host: string;
}

export type LogRecord =
  /**
   * A new leader logs this record. `jumpMs` is how far group time jumped at its election, even if a tick
   * entry before this one has already made that jump.
   */
  | ({ readonly type: 'term'; readonly jumpMs: number } & LeaderFields)
  /** Group time has jumped or the calendar offset has changed, and no tick entry records that. */
  | { readonly type: 'clock'; readonly jumpMs: number; readonly offsetChange: CalendarLeadChange | null }
  /**
   * This record is a snapshot of the ancestry at the index `asOf`. The leader logs it just before the entry
   * that concludes a checkpoint, so that a replica which starts from that checkpoint learns the ancestry.
   */
  | ({ readonly type: 'table'; readonly asOf: number; readonly epochs: readonly Epoch[] } & ClusterFields)
  /** The group switches to layout 2 of the archive. This record begins the first epoch. */
  | ({ readonly type: 'switch' } & ClusterFields & LeaderFields)
  /** This record names the data from which the cluster was restored or recovered. */
  | { readonly type: 'origin'; readonly cluster: ClusterId; readonly origin: ClusterOrigin | null };

/** Encodes a record as an entry that the leader can propose. */
export function draftRecord(record: LogRecord): EntryDraft {
  const writer = new ByteWriter().u8(RECORD_TYPES[record.type]);
  if ('cluster' in record) writeOrigin(writer.raw(fromHex(record.cluster)), record.origin);
  if (record.type === 'term') writer.varint(record.jumpMs).raw(record.random).text(record.host);
  if (record.type === 'switch') writer.varint(record.leadMs).raw(record.random).text(record.host);
  if (record.type === 'table') writeEpochs(writer.varint(record.leadMs).varint(record.asOf), record.epochs);
  if (record.type === 'clock') {
    writer.varint(record.jumpMs).u8(record.offsetChange === null ? 0 : 1);
    if (record.offsetChange !== null)
      writer.varint(record.offsetChange.leadMs).varint(record.offsetChange.previousMs);
  }
  return { kind: EntryKind.empty, payload: writer.finish() };
}

/** Decodes an entry's record. Returns null if the entry has none that this release can read. */
export function recordOf(entry: Entry, onMalformed?: (error: Error) => void): LogRecord | null {
  if (entry.kind !== EntryKind.empty || entry.frame.length === FRAME_HEADER_BYTES) return null;
  try {
    return readRecord(new ByteReader(payloadOf(entry)));
  } catch (error) {
    onMalformed?.(error as Error);
    return null;
  }
}

/** Returns the change of the calendar offset that a tick entry or a record holds, or null. */
export function leadChangeOf(entry: Entry): CalendarLeadChange | null {
  if (entry.kind === EntryKind.tick) return decodeCalendarLeadChange(payloadOf(entry));
  const record = recordOf(entry);
  return record?.type === 'clock' ? record.offsetChange : null;
}

function readRecord(reader: ByteReader): LogRecord | null {
  const readCluster = () => ({ cluster: readClusterId(reader), origin: readOrigin(reader) });
  const readLeader = () => ({ random: reader.raw(RECORD_RANDOM_BYTES), host: reader.text() });
  const readOffsetChange = () =>
    reader.u8() === 0 ? null : { leadMs: reader.varint(), previousMs: reader.varint() };
  switch (reader.u8()) {
    case RECORD_TYPES.term:
      return { type: 'term', jumpMs: reader.varint(), ...readLeader() };
    case RECORD_TYPES.clock:
      return { type: 'clock', jumpMs: reader.varint(), offsetChange: readOffsetChange() };
    case RECORD_TYPES.table:
      return {
        type: 'table',
        ...readCluster(),
        leadMs: reader.varint(),
        asOf: reader.varint(),
        epochs: readEpochs(reader),
      };
    case RECORD_TYPES.switch:
      return { type: 'switch', ...readCluster(), leadMs: reader.varint(), ...readLeader() };
    case RECORD_TYPES.origin:
      return { type: 'origin', ...readCluster() };
    default:
      return null;
  }
}

function readClusterId(reader: ByteReader): ClusterId {
  return toHex(reader.raw(CLUSTER_ID_BYTES)) as ClusterId;
}

function writeOrigin(writer: ByteWriter, origin: ClusterOrigin | null): void {
  writer.u8(origin === null ? 0 : 1);
  if (origin !== null)
    writer
      .raw(fromHex(origin.cluster))
      .varint(origin.index)
      .text(origin.history ?? '');
}

function readOrigin(reader: ByteReader): ClusterOrigin | null {
  if (reader.u8() === 0) return null;
  return { cluster: readClusterId(reader), index: reader.varint(), history: reader.text() || null };
}

/** Each epoch is the parent of the next, so only the first parent is written. */
function writeEpochs(writer: ByteWriter, epochs: readonly Epoch[]): void {
  const parent = epochs[0]?.parent ?? null;
  writer.u8(parent === null ? 0 : 1);
  if (parent !== null) writer.raw(fromHex(parent));
  writer.varint(epochs.length);
  for (const { id, first, time, leadMs, previousLeadMs, jumpMs, host } of epochs) {
    writer.raw(fromHex(id)).varint(first).varint(time);
    writer.varint(leadMs).varint(previousLeadMs).varint(jumpMs).text(host);
  }
}

function readEpochs(reader: ByteReader): Epoch[] {
  const firstParent = reader.u8() === 0 ? null : toHex(reader.raw(EPOCH_ID_BYTES));
  const epochs: Epoch[] = [];
  for (let left = reader.varint(); left > 0; left -= 1) {
    epochs.push({
      id: toHex(reader.raw(EPOCH_ID_BYTES)),
      parent: epochs.at(-1)?.id ?? firstParent,
      first: reader.varint(),
      time: reader.varint(),
      leadMs: reader.varint(),
      previousLeadMs: reader.varint(),
      jumpMs: reader.varint(),
      host: reader.text(),
    });
  }
  return epochs;
}
