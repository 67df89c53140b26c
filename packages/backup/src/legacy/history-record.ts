/*
 * This file reads the *history records* of archive layout 1. In a record, a leader lists the
 * checkpoints of its own history, and names checkpoints and log segments of other ("foreign") histories. A
 * record whose content does not match the hash in its key is ignored.
 *
 * The key is `log/<cluster>/histories-1/<index>-<hash>`. Numbers are varints, and names have 8 bytes. The
 * body consists of:
 *
 * 1. the number of checkpoints;
 * 2. for each checkpoint, in ascending order: its index, group time, calendar offset, size and short name;
 * 3. the name of each foreign checkpoint or segment.
 */
import { type ClusterId, type Hasher, toHex } from '@smalti/core';
import { type ArchiveClient, forEachConcurrently } from '../archive/archive-client.ts';
import { computeChecksum, decodeOrNull, MAX_OBJECT_BYTES } from '../archive/objects.ts';

const RECORD_NAME_PATTERN = /^\d{16}-[0-9a-f]{16}$/;
const NAME_BYTES = 8;
/**
 * Records accumulate in a store that refuses deletions. Each repeats its predecessors, so only this many of
 * the newest are read.
 */
const MAX_RECORDS_READ = 32;
const MAX_LISTINGS = 3;

/** A checkpoint in a history record. */
export interface RecordedCheckpoint {
  readonly index: number;
  /** Group time at that index. */
  readonly time: number;
  /** How far group time was ahead of calendar time, in milliseconds. */
  readonly leadMs: number;
  /** The size of the state, or 0 if it is unknown. */
  readonly bytes: number;
  readonly name: string;
}

/** A writer's statement of which archived states belong to its history, and which do not. */
export interface HistoryRecord {
  readonly key: string;
  /** At least one checkpoint, in ascending order. */
  readonly checkpoints: readonly RecordedCheckpoint[];
  readonly foreign: readonly string[];
}

/**
 * Returns the keys of a cluster's records, and the records that can be read. The checkpoints of the others
 * are judged without them.
 */
export async function readRecords(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<{ readonly keys: readonly string[]; readonly records: readonly HistoryRecord[] }> {
  for (let listings = 1; ; listings++) {
    const keys = await listRecordKeys(client, cluster, signal);
    const records: HistoryRecord[] = [];
    let isReplaced = false;
    await forEachConcurrently(keys.slice(-MAX_RECORDS_READ), async (key) => {
      const object = await client.get(key, { offset: 0, length: MAX_OBJECT_BYTES }, signal).catch((error) => {
        if (error?.details?.isCold !== true) throw error;
        return new Uint8Array(0);
      });
      const record = object && decodeRecord(key, object, client.ports.hasher);
      if (record !== null) records.push(record);
      isReplaced ||= object === null;
    });
    if (!isReplaced || listings >= MAX_LISTINGS)
      return { keys, records: records.sort((a, b) => (a.key < b.key ? -1 : 1)) };
  }
}

/** Lists the keys of a cluster's history records, in ascending order. */
export async function listRecordKeys(
  client: ArchiveClient,
  cluster: ClusterId,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const folder = recordFolder(cluster);
  const keys = (await client.list(folder, signal)).map(({ key }) => key);
  return keys.filter((key) => RECORD_NAME_PATTERN.test(key.slice(folder.length))).sort();
}

export function recordFolder(cluster: ClusterId): string {
  return `log/${cluster}/histories-1/`;
}

function decodeRecord(key: string, object: Uint8Array, hasher: Hasher): HistoryRecord | null {
  if (!key.endsWith(computeChecksum(object, hasher))) return null;
  return decodeOrNull(object, (reader) => {
    const checkpoints: RecordedCheckpoint[] = [];
    for (let left = reader.varint(); left > 0; left--) {
      const [index, time, leadMs, bytes] = [
        reader.varint(),
        reader.varint(),
        reader.varint(),
        reader.varint(),
      ];
      checkpoints.push({ index, time, leadMs, bytes, name: toHex(reader.raw(NAME_BYTES)) });
    }
    const foreign: string[] = [];
    while (reader.remaining > 0) foreign.push(toHex(reader.raw(NAME_BYTES)));
    return checkpoints.length === 0 ? null : { key, checkpoints, foreign };
  });
}
