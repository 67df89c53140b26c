/*
 * This file writes checkpoints in archive layout 1 as releases up to 0.8.0 did, for the tests of its readers.
 * Copies of a cluster can write to the same archive, and the keys of that layout do not show which copy wrote
 * a checkpoint.
 *
 * So an uploader stores a record before each checkpoint's manifest, which is the object that completes the
 * upload. The record lists the checkpoints of the uploader's own history, with their calendar offsets and
 * sizes, and the last known checkpoints or log segments of other ("foreign") histories. Restores and
 * retention use the records to keep the histories apart.
 */
import { ByteWriter, type ClusterId, fromHex, type Hasher } from '@smalti/core';
import { type ArchiveClient, forEachConcurrently } from '../../src/archive/archive-client.ts';
import { byIndex, padIndex } from '../../src/archive/layout.ts';
import { shortName } from '../../src/archive/log-layout.ts';
import { computeChecksum, readManifestObject } from '../../src/archive/objects.ts';
import { listCluster, pointOf } from '../../src/legacy/claims.ts';
import { type HistoryRecord, listRecordKeys, recordFolder } from '../../src/legacy/history-record.ts';
import { CheckpointUploader, type UploaderOptions } from '../../src/upload/checkpoint-uploader.ts';
import type {
  HistoryKeeper,
  ListedHistory,
  PendingCheckpoint,
  RecordedHistory,
} from '../../src/upload/history-keeper.ts';
import { type HistoryEvidence, OwnHistory } from './own-history.ts';

/**
 * A record keeps at most this many checkpoints whose manifests are not in the archive. A deposed leader may
 * still finish uploading such a checkpoint, and only a record has the calendar offset that gives its date.
 */
const MAX_UNLISTED_CHECKPOINTS = 8;

/** Before each checkpoint, this uploader stores a record of the checkpoints that belong to its history. */
export class ArchiveUploader extends CheckpointUploader {
  constructor(client: ArchiveClient, options: UploaderOptions, evidence: HistoryEvidence) {
    super(client, new RecordKeeper(client, evidence), options);
  }
}

/** Keeps the record of an uploader's history up to date, and notices when the archive's records change. */
class RecordKeeper implements HistoryKeeper {
  readonly layout = 1;
  readonly delaysDeletion = false;
  readonly #client: ArchiveClient;
  readonly #evidence: HistoryEvidence;
  #lastHistory: {
    readonly cluster: ClusterId;
    readonly history: OwnHistory;
    readonly recordKey: string;
  } | null = null;

  constructor(client: ArchiveClient, evidence: HistoryEvidence) {
    this.#client = client;
    this.#evidence = evidence;
  }

  /**
   * Lists the archive, finds the history of `pending` in it, and writes that history's record unless the
   * archive has it.
   */
  async update(
    pending: PendingCheckpoint,
    onListed: (history: ListedHistory) => void,
    signal: AbortSignal,
  ): Promise<RecordedHistory> {
    const { cluster, leadMs, stateBytes } = pending;
    const uploaded = { ...pointOf(pending), leadMs, bytes: stateBytes };
    const client = this.#client;
    const listing = await listCluster(client, cluster, signal);
    // `evidence` gives access to this node's committed entries, with which the archived objects are compared.
    // The result has groups of objects ("claims"): `adopted` are those that count as this history's, and
    // `foreign` are those that certainly belong to another history.
    const history = await OwnHistory.of(listing, uploaded, this.#evidence, signal);
    onListed(history);
    const recorded = listing.records.flatMap(({ checkpoints }) => checkpoints);
    const known = new Map([uploaded, ...recorded].map((each) => [each.name, each]));
    const own = new Map(
      listing.checkpoints.filter((each) => history.has(each)).map((each) => [shortName(each), each]),
    );
    await forEachConcurrently(own, async ([name, checkpoint]) => {
      if (known.has(name)) return;
      // Release 0.3.0 has uploaded this checkpoint. Its size only guides retention, so an unreadable manifest
      // is no reason to fail.
      const object = await readManifestObject(client, checkpoint, signal).catch(() => null);
      known.set(name, { ...pointOf(checkpoint), leadMs: 0, bytes: object?.manifest.bytes ?? 0 });
    });
    const adopted = history.adopted.flatMap(({ record }) => record?.checkpoints ?? []).sort(byIndex);
    const unlisted = [...new Set(adopted.map(({ name }) => name))]
      .filter((name) => !own.has(name) && name !== uploaded.name)
      .slice(-MAX_UNLISTED_CHECKPOINTS);
    const checkpoints = [...known.values()]
      .filter(({ name }) => own.has(name) || name === uploaded.name || unlisted.includes(name))
      .sort(byIndex);
    const { key, object } = encodeRecord(
      cluster,
      { checkpoints, foreign: history.foreignNames },
      client.ports.hasher,
    );
    if (!listing.records.some((each) => each.key === key)) await client.put(key, object, signal);
    this.#lastHistory = { cluster, history, recordKey: key };
    return {
      history,
      keyFields: {},
      prune: async (stop) => {
        for (const { record } of history.adopted)
          if (record && record.key < key) await client.delete(record.key, stop).catch(() => {});
      },
      foreignStates: history.foreign.flatMap(({ record }) => record?.checkpoints.slice(-1) ?? []),
      delaysDeletion: false,
      sizeOf: (each) => known.get(shortName(each))?.bytes ?? 0,
    };
  }

  /** Returns true if the last record is gone. It costs one small read. */
  async isEmptied(signal: AbortSignal): Promise<boolean> {
    return this.#lastHistory !== null && !(await this.#client.has(this.#lastHistory.recordKey, signal));
  }

  /**
   * Returns true if the last record is gone, or an unknown writer has added a record or one of `segments`. It
   * costs one short listing.
   * @param segments the ids of archived segments that the caller has not written.
   */
  async hasChanged(signal: AbortSignal, segments: readonly string[]): Promise<boolean> {
    if (this.#lastHistory === null) return false;
    const { cluster, history, recordKey } = this.#lastHistory;
    const { listing, foreign } = history;
    const keys = await listRecordKeys(this.#client, cluster, signal);
    const known = new Set([recordKey, ...listing.recordKeys, ...listing.segments.map(({ id }) => id)]);
    const hasNews = [...keys, ...segments].some((name) => !known.has(name));
    // A second writer that is already known adds objects all the time.
    return !keys.includes(recordKey) || (foreign.length === 0 && hasNews);
  }
}

function encodeRecord(
  cluster: ClusterId,
  { checkpoints, foreign }: Omit<HistoryRecord, 'key'>,
  hasher: Hasher,
): { readonly key: string; readonly object: Uint8Array } {
  const writer = new ByteWriter().varint(checkpoints.length);
  for (const { index, time, leadMs, bytes, name } of checkpoints)
    writer.varint(index).varint(time).varint(leadMs).varint(bytes).raw(fromHex(name));
  for (const name of foreign.toSorted()) writer.raw(fromHex(name));
  const object = writer.finish();
  return { key: recordKey(cluster, checkpoints.at(-1)?.index ?? 0, computeChecksum(object, hasher)), object };
}

function recordKey(cluster: ClusterId, index: number, hash: string): string {
  return `${recordFolder(cluster)}${padIndex(index)}-${hash}`;
}
