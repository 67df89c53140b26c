/**
 * This file reads `archives.tar.gz`, which has handovers from layout 1, and snapshots of that layout.
 *
 * A simulation has let the uploaders of 0.8.0 write layout 1 for ten days, under faults, wrong clocks and a
 * second writer. Each *snapshot* is its archive at one of the simulation's audits, which compared the answers
 * of the reader of 0.9.0 with the true logs.
 */
import { createHash } from 'node:crypto';
import { ArchiveClient, ArchivedHistory, CheckpointDownload, type RestoreTarget } from '@smalti/backup';
import type { ClusterId, SmaltiError } from '@smalti/core';
import { nodePlatform } from '@smalti/platform-node';
import { MemoryArchive } from '@smalti/storage-memory';
import { findRelease, recordedFile, recordedJson, scratchFolder, unpack } from './released.ts';
import type { SampleFacts } from './sample-facts.ts';

const RELEASE = findRelease('0.9.0');
const { signal } = new AbortController();

/** The snapshots of one seed. */
export interface SeedRecord {
  readonly cluster: ClusterId;
  /** Each object that a snapshot has, with its key, the time of its upload, and its content in base64. */
  readonly objects: readonly (readonly [string, number, string])[];
  readonly snapshots: readonly Snapshot[];
}

export interface Snapshot {
  /** The positions of the archive's objects in {@link SeedRecord.objects}. */
  readonly objects: readonly number[];
  /** The calendar times that the reader is asked for. */
  readonly times: readonly number[];
  /** The result of {@link readSnapshot} in 0.9.0. */
  readonly histories: unknown;
}

export function readSeedRecord(seed: number): SeedRecord {
  return JSON.parse(recordedJson(RELEASE, `seed-${seed}`, 'archives'));
}

/** Returns what the command of 0.9.0 has read in the archives of the handovers, and their states. */
export function readHandoverFacts(): Pick<SampleFacts, 'at' | 'readings' | 'states'> {
  return JSON.parse(recordedJson(RELEASE, 'facts', 'archives'));
}

/** Unpacks the handovers into a temporary folder, which is deleted on disposal. */
export function unpackHandovers(): ReturnType<typeof scratchFolder> {
  const scratch = scratchFolder();
  unpack(recordedFile(RELEASE, 'archives.tar.gz'), scratch.path);
  return scratch;
}

/** Lists the histories, verifies their checkpoints, restores the end of each range, and selects each time. */
export async function readSnapshot(
  { cluster, objects }: Omit<SeedRecord, 'snapshots'>,
  snapshot: Omit<Snapshot, 'histories'>,
): Promise<unknown> {
  const archive = new MemoryArchive();
  for (const [key, storedAt, content] of snapshot.objects.map((at) => objects[at] as (typeof objects)[0])) {
    archive.objects.set(key, Uint8Array.fromBase64(content));
    archive.storedAt.set(key, storedAt);
  }
  const client = new ArchiveClient(archive, nodePlatform());
  const readings = [];
  for (const history of await ArchivedHistory.list(client, cluster, signal)) {
    const sizes = await history.wholeCheckpoints(signal);
    const whole = history.checkpoints.filter((each) => sizes.has(each));
    const find = (target: RestoreTarget) => history.find(target, signal, whole);
    for (const each of whole) await (await CheckpointDownload.open(client, each, signal)).verify();

    const ranges = [];
    for (const { from, to } of history.ranges(whole)) {
      const point = await find({ index: to.index });
      const hash = createHash('sha256').update(point?.checkpoint.root ?? '');
      for await (const entries of point?.entries(signal) ?? [])
        for (const { frame } of entries) hash.update(frame);
      ranges.push({ from, to, restored: hash.digest('hex').slice(0, 16) });
    }
    const selections = [];
    for (const time of snapshot.times)
      selections.push(
        await find({ time }).then(
          (point) => point && [point.index, ...point.skipped.map(({ index }) => index)],
          (error: SmaltiError) => error.code,
        ),
      );
    const checkpoints = whole.map((each) => history.pointOf(each));
    readings.push({ name: history.name, checkpoints, ranges, selections });
  }
  return readings;
}
