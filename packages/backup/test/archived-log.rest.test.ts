import { readFileSync } from 'node:fs';
import { oneIn } from '@smalti/config/thorough';
import { type ArchiveObject, type Entry, fromHex, payloadOf, SmaltiError } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { surveyCluster } from '../src/histories/reader.ts';
import {
  ArchivedHistory,
  CheckpointDownload,
  listCheckpoints,
  listClusters,
  type RestoreTarget,
} from '../src/index.ts';
import { CLUSTER, Replica, START_TIME, signal } from './replica.ts';
import { type Checkpoint, toChunkSource } from './support.ts';

const HOUR_MS = 3_600_000;

function listHistories({ client }: Replica): Promise<ArchivedHistory[]> {
  return ArchivedHistory.list(client, CLUSTER, signal);
}

async function historyOf(replica: Replica): Promise<ArchivedHistory> {
  const histories = await listHistories(replica);
  expect(histories).toHaveLength(1);
  return histories[0] as ArchivedHistory;
}

/** Returns the first and the last index of each range that `smalti verify --list` would offer. */
async function rangesOf(history: ArchivedHistory): Promise<number[][]> {
  const whole = await history.wholeCheckpoints(signal);
  const ranges = history.ranges(history.checkpoints.filter((each) => whole.has(each)));
  return ranges.map(({ from, to }) => [from.index, to.index]);
}

/**
 * Reads a state, checks that it is the replica's, and returns its index. Null if the archive does not have
 * it.
 */
async function expectRestore(replica: Replica, history: ArchivedHistory, target: RestoreTarget) {
  const point = await history.find(target, signal);
  if (point === null) return null;
  await (await CheckpointDownload.open(replica.client, point.checkpoint, signal)).verify();
  const entries: Entry[] = [];
  for await (const batch of point.entries(signal)) entries.push(...batch);
  const framesOf = (all: Entry[]): string[] => all.map(({ frame }) => Buffer.from(frame).toString('hex'));
  expect(framesOf(entries)).toEqual(framesOf(replica.entries.slice(point.checkpoint.index, point.index)));
  return point.index;
}

function segmentKeys({ objects }: MemoryArchive): string[] {
  return [...objects.keys()].filter((key) => key.includes('/segments-1/')).sort();
}

/**
 * Returns a replica with a checkpoint at index 1, and the commands 3 to 12 in two segments. Command `i` has
 * the time `i - 2` s.
 */
async function replicaWithBackup(archive = new MemoryArchive()): Promise<Replica> {
  const replica = new Replica(archive);
  await replica.backUp();
  for (let round = 0; round < 2; round++) {
    replica.write(5);
    await replica.uploadLog();
  }
  return replica;
}

describe('the archived log', () => {
  it('leads to every index, across checkpoints and leaders', async () => {
    const next = (await replicaWithBackup()).copy();
    next.write(3);
    await next.backUp();
    next.write(3);
    await next.uploadLog();
    const history = await historyOf(next);
    expect(await rangesOf(history)).toEqual([[1, 20]]);
    for (let index = 1; index <= 20; index++)
      expect(await expectRestore(next, history, { index })).toBe(index);
    expect(await expectRestore(next, history, null)).toBe(20);
    expect(await expectRestore(next, history, { index: 21 })).toBeNull();
    expect([next.logUploader.restorableIndex, next.warnings]).toEqual([20, []]);
  });

  it.each([
    [-1, null],
    [999, 2],
    [1_000, 3],
    [5_999, 7],
    [10_000, 12],
    [10_001, null],
  ])('gives for the time %i ms the index %s', async (ms, index) => {
    const replica = await replicaWithBackup();
    expect(await expectRestore(replica, await historyOf(replica), { time: START_TIME + ms })).toBe(index);
  });

  it('is selected by calendar time while group time is ahead', async () => {
    const replica = await replicaWithBackup();
    replica.leadMs = 1_000 * HOUR_MS;
    replica.now += replica.leadMs;
    replica.write(5);
    await replica.uploadLog();
    expect(await expectRestore(replica, await historyOf(replica), { time: START_TIME + 12_500 })).toBe(14);
  });

  it('dates a checkpoint from the record of another history, if its own history has none', async () => {
    const archive = new MemoryArchive();
    const original = Object.assign(new Replica(archive), { leadMs: HOUR_MS, now: START_TIME + HOUR_MS });
    await original.backUp();
    // The copy uploads no checkpoint, so it writes no record.
    const copy = original.copy();
    copy.write(5, 700);
    await copy.uploadLog();
    original.write(1);
    await original.backUp();
    const starts = (await listHistories(original)).map((history) => history.ranges()[0]?.from.time);
    expect(starts).toEqual([START_TIME, START_TIME]);
  });

  it('dates a checkpoint whose manifest arrives after the next leader has replaced its record', async () => {
    const archive = new MemoryArchive();
    const deposed = Object.assign(new Replica(archive), { leadMs: HOUR_MS, now: START_TIME + HOUR_MS });
    await deposed.backUp();
    const key = [...archive.objects.keys()].find((each) => each.includes('/manifests/')) as string;
    const manifest = archive.objects.get(key) as Uint8Array;
    await archive.delete(key, signal);
    const successor = deposed.copy();
    successor.write(1);
    await successor.backUp();
    await archive.put(key, manifest, signal);
    expect((await historyOf(successor)).ranges()[0]?.from).toEqual({ index: 1, time: START_TIME });
  });

  it('stays one history if a copy records a shared checkpoint long before its manifest arrives', async () => {
    const archive = new MemoryArchive();
    const original = await replicaWithBackup(archive);
    original.checkpoint();
    const copy = original.copy();
    const goOn = async (): Promise<void> => {
      original.write(3);
      await original.backUp();
      original.compact();
    };
    await goOn();
    const { manifest, chunks } = copy.checkpoints.at(-1) as Checkpoint;
    const upload = { manifest, parts: toChunkSource(chunks), signal };
    const crash = () => Promise.reject(new Error('crashed'));
    await expect(copy.uploader.upload({ ...upload, pace: crash })).rejects.toThrow('crashed');
    await goOn();
    await copy.uploader.upload(upload);
    await goOn();
    const [history] = await listHistories(original);
    expect(await rangesOf(history as ArchivedHistory)).toEqual([[1, original.commit]]);
  });

  it('is compressed, and costs no request while the group is idle', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    const keys = segmentKeys(archive);
    const raw = replica.entries.slice(-5).reduce((sum, { frame }) => sum + frame.length, 0);
    expect(archive.objects.get(keys.at(-1) ?? '')?.length).toBeLessThan(raw / 4);
    const refuse = () => expect.fail('a request was sent');
    Object.assign(archive, { put: refuse, get: refuse, list: refuse });
    await replica.uploadLog();
  });

  it('is continued by a new leader that has compacted its beginning', async () => {
    const replica = await replicaWithBackup();
    await replica.backUp();
    replica.compact();
    const next = replica.copy();
    await next.uploadLog();
    expect([next.logUploader.uploadedSegments, next.logUploader.restorableIndex]).toEqual([0, 14]);
  });

  it('has a reported gap if entries were compacted before their upload', async () => {
    const replica = await replicaWithBackup();
    replica.write(5);
    replica.checkpoint();
    replica.compact();
    await replica.uploadLog();
    expect(replica.warnings).toEqual([expect.stringContaining('the entries 13 to 18 were compacted')]);
    expect(replica.logUploader.restorableIndex).toBeNull();
    expect((await historyOf(replica)).hasLostSegmentAfter(12)).toBe(false);
    await replica.backUp();
    expect(await rangesOf(await historyOf(replica))).toEqual([
      [1, 12],
      [20, 21],
    ]);
    expect(replica.logUploader.gap).toBeNull();
  });

  it('ends before a missing segment, which the next leader uploads again', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    archive.objects.delete(segmentKeys(archive)[1] ?? '');
    const damaged = await historyOf(replica);
    expect([await rangesOf(damaged), damaged.end.index]).toEqual([[[1, 2]], 12]);
    expect(damaged.hasLostSegmentAfter(2)).toBe(true);
    await replica.copy().uploadLog();
    expect(await expectRestore(replica, await historyOf(replica), null)).toBe(12);
  });

  it('dates a cluster by its last entry', async () => {
    const { client } = await replicaWithBackup();
    expect(await listClusters(client, signal)).toEqual([{ cluster: CLUSTER, time: START_TIME + 10_000 }]);
  });

  it('reports a flipped bit, with the first index that it affects', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    const object = archive.objects.get(segmentKeys(archive)[2] ?? '') as Uint8Array;
    object[20] = (object[20] ?? 0) ^ 1;
    const history = await historyOf(replica);
    await expect(expectRestore(replica, history, null)).rejects.toMatchObject({
      code: 'STORAGE_CORRUPT',
      details: { segment: 8 },
    });
    expect(await expectRestore(replica, history, { index: 7 })).toBe(7);
  });

  // The sample must never be regenerated: every later release has to read it.
  it('is read from the sample of segments 1 and histories 1', async () => {
    const archive = new MemoryArchive();
    const sample = readFileSync(new URL('archived-log-1.sample.json', import.meta.url), 'utf8');
    for (const [key, hex] of Object.entries<string>(JSON.parse(sample)))
      archive.objects.set(key, fromHex(hex));
    const histories = await listHistories(new Replica(archive));
    expect(await Promise.all(histories.map(rangesOf))).toEqual([[[1, 7]], [[1, 5]]]);
    const point = await histories[0]?.find({ index: 5 }, signal);
    const commands: string[] = [];
    for await (const batch of point?.entries(signal) ?? [])
      commands.push(...batch.map((entry) => Buffer.from(payloadOf(entry)).toString('latin1', 0, 9)));
    expect(commands.slice(1)).toEqual(['command 3', 'command 4', 'command 5']);
  });
});

describe('a time, after the clock was set back', () => {
  /** Returns the index that a time selects, or the indexes that its refusal names. */
  async function selected(replica: Replica, ms: number) {
    await replica.uploadLog();
    return await expectRestore(replica, await historyOf(replica), { time: START_TIME + ms }).catch(
      (error) => {
        expect(error).toMatchObject({ code: 'BAD_OPTION', message: expect.stringContaining('is ambiguous') });
        return error.details.points.map(({ index }: { index: number }) => index);
      },
    );
  }

  /** Starts with a clock that is an hour behind, and writes the commands 15 and 16. */
  async function withStaleClock(): Promise<Replica> {
    const replica = await replicaWithBackup();
    replica.restart();
    await replica.setClockBack(HOUR_MS);
    replica.write(2);
    return replica;
  }

  it('selects the entry at which the clock showed it, and not the correction that jumped over it', async () => {
    const replica = await withStaleClock();
    await replica.setClockBack(-HOUR_MS);
    replica.write(2);
    expect([await selected(replica, 5_500), await selected(replica, 13_500)]).toEqual([7, 18]);
  });

  it('is refused if the clock may have shown it again just before a jump, but not if the jump passed it', async () => {
    const replica = await replicaWithBackup();
    await replica.setClockBack(8_000);
    replica.write(2);
    replica.jumpAhead(HOUR_MS, 2_000);
    await replica.setClockBack(-8_000);
    expect([await selected(replica, 5_500), await selected(replica, 6_500)]).toEqual([[7, 12, 15], 8]);
  });

  it('is refused if a stale clock has made up for its step, and may have shown it before its correction', async () => {
    const replica = await replicaWithBackup();
    await replica.setClockBack(2_000);
    replica.write(3);
    replica.jumpAhead(HOUR_MS, 2_000);
    await replica.setClockBack(-2_000);
    expect(await selected(replica, 12_000)).toEqual([12, 16]);
  });

  it.each([
    [1_000, [12, 14, 16, 18]],
    [30_000, [14, 16, 18]],
  ])(
    'is refused if it precedes the correction of a stale clock that wrote after %i ms, and a second one shows it',
    async (ms, expected) => {
      const replica = await replicaWithBackup();
      await replica.setClockBack(20_000);
      replica.write(1, ms);
      replica.jumpAhead(5_000, 70_000 - ms);
      await replica.setClockBack(-20_000);
      await replica.setClockBack(60_000);
      replica.write(2, 20_000);
      replica.restart();
      await replica.setClockBack(-60_000);
      expect(await selected(replica, 50_000)).toEqual(expected);
    },
  );

  it('selects the later entry if a jump in an idle group looks smaller than it was', async () => {
    const replica = await replicaWithBackup();
    replica.jumpAhead(2 * HOUR_MS, 64 * HOUR_MS);
    await replica.setClockBack(2 * HOUR_MS);
    replica.write(2, HOUR_MS / 3);
    expect(await selected(replica, 64.5 * HOUR_MS)).toBe(15);
  });

  it('is refused if only the correction passed it, because the stale entries may be older or newer', async () => {
    const replica = await withStaleClock();
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, 11_000)).toEqual([13, 16]);
  });

  it('is refused if a restart corrected the clock, which looks like an outage after a clock that was ahead', async () => {
    const replica = await withStaleClock();
    replica.restart();
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, 5_500)).toEqual([7, 13, 17]);
  });

  it('is refused if the clock showed it twice, or may still show it', async () => {
    const replica = await withStaleClock();
    expect(await selected(replica, 5_500)).toEqual([7, 16]);
    replica.write(2, HOUR_MS);
    expect(await selected(replica, 5_500)).toEqual([7, 16]);
  });

  it('is refused if it lies before an election, and a stale clock showed it again', async () => {
    const replica = await replicaWithBackup();
    replica.restart(HOUR_MS);
    await replica.setClockBack(2 * HOUR_MS);
    replica.write(3, HOUR_MS);
    expect(await selected(replica, HOUR_MS / 2)).toEqual([12, 15]);
  });

  it('selects the later entry, and names the jump, if a clock that was ahead had jumped over it', async () => {
    const replica = await replicaWithBackup();
    replica.restart(HOUR_MS);
    await replica.setClockBack(HOUR_MS);
    replica.write(3);
    expect(await selected(replica, 11_500)).toBe(15);
    const point = await (await historyOf(replica)).find({ time: START_TIME + 11_500 }, signal);
    expect(point?.skipped).toEqual([{ index: 12, time: START_TIME + 10_000 }]);
  });

  it.each([
    ['selects the later entry if an outage', true, 15],
    ['is refused if the same term', false, [12, 13, 15]],
  ])('%s gives back the calendar offset of a clock that was ahead', async (_, hasOutage, expected) => {
    const replica = await replicaWithBackup();
    replica.restart(HOUR_MS);
    await replica.setClockBack(HOUR_MS);
    replica.write(3);
    if (hasOutage) replica.restart(9 * HOUR_MS);
    await replica.setClockBack(-HOUR_MS);
    replica.write(1);
    expect(await selected(replica, 11_500)).toEqual(expected);
  });

  it('is refused if the entry that gives back the calendar offset is damaged, so that its term is unknown', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    replica.restart(HOUR_MS);
    await replica.setClockBack(HOUR_MS);
    replica.write(3);
    await replica.setClockBack(-HOUR_MS);
    const object = archive.objects.get(segmentKeys(archive).at(-1) ?? '') as Uint8Array;
    object[20] = (object[20] ?? 0) ^ 1;
    await expect((await historyOf(replica)).find({ time: START_TIME + 11_500 }, signal)).rejects.toThrow(
      'is ambiguous',
    );
  });

  /** Runs a day ahead for two hours, is set back an hour too far, and writes the commands 17 and 18. */
  async function withClockSetBackTooFar(): Promise<Replica> {
    const replica = await replicaWithBackup();
    replica.restart(24 * HOUR_MS);
    replica.write(2, HOUR_MS);
    await replica.setClockBack(25 * HOUR_MS);
    replica.write(2);
    return replica;
  }

  it('is refused before the second step of a correction that went too far, but not afterwards', async () => {
    const replica = await withClockSetBackTooFar();
    await replica.setClockBack(-HOUR_MS);
    replica.write(2);
    expect(await selected(replica, HOUR_MS + 11_500)).toEqual([12, 15, 17]);
    expect(await selected(replica, 2 * HOUR_MS + 11_500)).toEqual([12, 15, 18]);
    expect(await selected(replica, 2 * HOUR_MS + 13_500)).toBe(20);
  });

  it('is refused before the second step of a correction that fell short', async () => {
    const replica = await withStaleClock();
    await replica.setClockBack(60_000 - HOUR_MS);
    replica.write(2);
    await replica.setClockBack(-60_000);
    expect(await selected(replica, 13_500)).toEqual([13, 19]);
    // A suspension after a clock that was ahead would leave the same step.
    expect(await selected(replica, 5_500)).toEqual([7, 13, 19]);
  });

  it('is refused before the second step of a correction, although a small step back lies between', async () => {
    const replica = await withClockSetBackTooFar();
    await replica.setClockBack(2_000);
    replica.write(2, 60_000);
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, HOUR_MS + 90_000)).toEqual([12, 15, 20]);
  });

  it('is refused for as long after a step back as a later suspension lasts', async () => {
    const replica = await withClockSetBackTooFar();
    replica.write(11, HOUR_MS);
    await replica.setClockBack(-8 * HOUR_MS);
    expect(await selected(replica, 8.5 * HOUR_MS)).toEqual([12, 15, 25]);
    expect(await selected(replica, 9.5 * HOUR_MS)).toBe(26);
  });

  it('is not refused because an outage gives back a part of the calendar offset', async () => {
    const replica = await withClockSetBackTooFar();
    replica.restart();
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, HOUR_MS + 11_500)).toBe(17);
  });

  it('is not refused because the calendar offset decays, or long before a small step forward', async () => {
    const replica = await withClockSetBackTooFar();
    for (let i = 0; i < 8; i++) await replica.setClockBack(-250);
    expect(await selected(replica, HOUR_MS + 11_500)).toBe(17);
    replica.write(2, 60_000);
    await replica.setClockBack(-5_000);
    expect(await selected(replica, HOUR_MS + 90_000)).toBe(27);
  });

  /** Sets the clock back among three entries that are compacted before their upload. */
  async function setBackInGap(replica: Replica, ms: number, everyMs = 1_000): Promise<void> {
    await replica.uploadLog();
    replica.write(3, everyMs);
    replica.leadMs += ms;
    replica.checkpoint();
    replica.compact();
    await replica.backUp();
  }

  it('is refused if the clock may have shown it again in a gap of the log', async () => {
    const replica = await replicaWithBackup();
    await setBackInGap(replica, 6_000);
    expect([await selected(replica, 3_500), await selected(replica, 5_500)]).toEqual([5, [7, 12]]);
  });

  it('is refused after a jump of days that a gap undoes, but not before that jump', async () => {
    const replica = await replicaWithBackup();
    replica.restart(72 * HOUR_MS);
    replica.write(2);
    await setBackInGap(replica, 72 * HOUR_MS, 25 * HOUR_MS);
    expect(await selected(replica, 72 * HOUR_MS + 11_500)).toEqual([14, 15]);
    expect(await selected(replica, 5_500)).toBe(7);
  });

  it('is refused before a gap with a step of days, although no jump shows that the clock was ahead', async () => {
    const replica = await replicaWithBackup();
    await setBackInGap(replica, 72 * HOUR_MS, 25 * HOUR_MS);
    expect(await selected(replica, 5_500)).toEqual([7, 12]);
    expect(await expectRestore(replica, await historyOf(replica), { index: 7 })).toBe(7);
  });

  it('is refused if a gap holds the correction of a small jump, and a jump of days with its own', async () => {
    const replica = await replicaWithBackup();
    replica.jumpAhead(2 * HOUR_MS, 0);
    replica.write(2);
    await replica.uploadLog();
    replica.leadMs += 2 * HOUR_MS;
    replica.write(3, HOUR_MS);
    replica.jumpAhead(72 * HOUR_MS, 0);
    replica.leadMs += 72 * HOUR_MS;
    replica.checkpoint();
    replica.compact();
    await replica.backUp();
    expect(await selected(replica, 2 * HOUR_MS + 11_500)).toEqual([14, 15]);
  });

  it('is refused if a gap ends with a stale clock, which may have been right earlier in that gap', async () => {
    const replica = await replicaWithBackup();
    // The clock is six seconds ahead. In the gap, it is corrected, and later set back by an hour.
    replica.write(3, 3_000);
    replica.leadMs += 6_000 + HOUR_MS;
    // The checkpoint is not uploaded, so the gap ends at an entry whose term can be read.
    replica.checkpoint();
    replica.compact();
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, 5_500)).toEqual([7, 12, 17]);
  });

  it.each([
    ['a checkpoint', true],
    ['an entry', false],
  ])(
    'is refused if a gap ends at %s with a stale clock, and a second stale clock shows it',
    async (_, isUploaded) => {
      const replica = await replicaWithBackup();
      replica.write(3);
      replica.leadMs += HOUR_MS;
      replica.checkpoint();
      replica.compact();
      if (isUploaded) await replica.upload();
      replica.write(2);
      // This correction jumps over the time, as a clock would that goes ahead by mistake.
      await replica.setClockBack(-HOUR_MS);
      await replica.backUp();
      await replica.setClockBack(HOUR_MS);
      replica.write(2, HOUR_MS / 2);
      replica.restart();
      await replica.setClockBack(-HOUR_MS);
      expect(await selected(replica, 13_500)).toEqual([12, 19, 22, 24]);
    },
  );

  /** Begins the archive with a calendar offset of an hour. The commands 3 to 6 follow every `everyMs`. */
  async function withInitialOffset(everyMs: number, archive = new MemoryArchive()): Promise<Replica> {
    const replica = new Replica(archive);
    replica.leadMs = HOUR_MS;
    await replica.backUp();
    replica.write(4, everyMs);
    return replica;
  }

  it('is refused if the archive begins with a stale clock, until that has made up for its step', async () => {
    const replica = await withInitialOffset(HOUR_MS / 2);
    expect(await selected(replica, -1_000)).toBe(3);
    await replica.setClockBack(-HOUR_MS);
    expect([await selected(replica, -1_000), await selected(replica, 1_000)]).toEqual([[1, 3], 4]);
  });

  it('is refused if only the correction of that clock passed it, but not afterwards', async () => {
    const replica = await withInitialOffset(1_000);
    await replica.setClockBack(-HOUR_MS);
    replica.write(2);
    expect([await selected(replica, 1_500), await selected(replica, 5_500)]).toEqual([[1, 6], 8]);
  });

  it('is refused if it lies in an outage after which that clock was corrected', async () => {
    const replica = await withInitialOffset(1_000);
    replica.restart(9 * HOUR_MS);
    await replica.setClockBack(-HOUR_MS);
    expect(await selected(replica, 1_500)).toEqual([1, 6]);
  });

  it('is not refused because a checkpoint has lost the record with its calendar offset', async () => {
    const archive = new MemoryArchive();
    const replica = await withInitialOffset(1_000, archive);
    const isRecord = (key: string) => key.includes('/histories-1/');
    const records = [...archive.objects].filter(([key]) => isRecord(key));
    await replica.backUp();
    for (const key of [...archive.objects.keys()].filter(isRecord)) archive.objects.delete(key);
    for (const [key, bytes] of records) archive.objects.set(key, bytes);
    const history = await historyOf(replica);
    expect(history.checkpoints.map((each) => each.time - history.pointOf(each).time)).toEqual([HOUR_MS, 0]);
    expect(await expectRestore(replica, history, { time: START_TIME - HOUR_MS + 1_500 })).toBe(3);
  });

  it('is not refused long after a small step, although no entry lies between them', async () => {
    const replica = await replicaWithBackup();
    await replica.setClockBack(2_000);
    replica.write(1, HOUR_MS);
    replica.restart(HOUR_MS);
    await replica.setClockBack(-2_000);
    expect(await selected(replica, HOUR_MS / 2)).toBe(13);
  });

  it('is not refused because an estimated calendar offset varies by milliseconds', async () => {
    const replica = await replicaWithBackup();
    for (const leadMs of [2, 0]) {
      replica.leadMs = leadMs;
      replica.write(1, 10_000);
      await replica.uploadLog();
    }
    expect(await selected(replica, 25_000)).toBe(13);
  });
});

describe('a copy that has uploaded only its log', () => {
  it('has a history of its own if the first entries of two segments differ', async () => {
    const archive = new MemoryArchive();
    const original = await replicaWithBackup(archive);
    const copy = original.copy();
    await copy.uploadLog();
    original.write(2);
    copy.write(9, 700);
    for (const each of [original, copy]) await each.uploadLog();
    // The keys alone show the fork.
    const get = archive.get.bind(archive);
    archive.get = async (key, ...rest) => (key.includes('/segments-1/') ? null : await get(key, ...rest));
    expect((await listHistories(original)).map(({ end }) => end.index)).toEqual([21, 14]);
  });

  it('has a history of its own if the logs diverge inside a segment, and their times fit together', async () => {
    const original = await replicaWithBackup();
    original.write(2);
    const copy = original.copy();
    original.write(2);
    copy.write(9, 700);
    for (const each of [original, copy]) await each.uploadLog();
    const [ofCopy, ofOriginal] = (await listHistories(original)) as [ArchivedHistory, ArchivedHistory];
    expect([
      await expectRestore(copy, ofCopy, null),
      await expectRestore(original, ofOriginal, null),
    ]).toEqual([23, 16]);
  });

  it('is in no listed history if neither a checkpoint nor the common past leads to that log', async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    copy.write(3, 700);
    copy.checkpoint();
    copy.compact();
    copy.write(9);
    original.write(9);
    for (const each of [original, copy]) await each.uploadLog();
    const history = await historyOf(original);
    expect(await expectRestore(original, history, null)).toBe(21);
    const { orphans } = await surveyCluster(original.client, CLUSTER, signal);
    expect([orphans.at(0)?.first, orphans.at(-1)?.last]).toEqual([17, 26]);
  });

  it('does not fill a gap of the original, although it fits by index and time, if its term is higher', async () => {
    const original = await replicaWithBackup();
    await original.backUp();
    const copy = original.copy();
    original.write(9);
    original.checkpoint();
    original.compact();
    await original.backUp();
    copy.restart();
    copy.write(2);
    // A new leader uploads its last checkpoint again, and with it a record.
    const { manifest, chunks } = copy.checkpoints.at(-1) as Checkpoint;
    await copy.uploader.upload({ manifest, parts: toChunkSource(chunks), signal });
    await copy.uploadLog();
    const expected = async () => {
      const [ofOriginal, ofCopy] = (await listHistories(original)) as [ArchivedHistory, ArchivedHistory];
      expect(await expectRestore(original, ofOriginal, { index: 17 })).toBeNull();
      expect(await expectRestore(copy, ofCopy, null)).toBe(17);
    };
    await expected();
    original.write(1);
    await original.backUp();
    await expected();
  });

  it('does not fill that gap either if it has stopped before the original archives its next checkpoint', async () => {
    const original = await replicaWithBackup();
    await original.backUp();
    const copy = original.copy();
    copy.restart();
    copy.write(2);
    const { manifest, chunks } = copy.checkpoints.at(-1) as Checkpoint;
    await copy.uploader.upload({ manifest, parts: toChunkSource(chunks), signal });
    await copy.uploadLog();
    original.write(9);
    original.checkpoint();
    original.compact();
    await original.backUp();
    const [ofOriginal, ofCopy] = (await listHistories(original)) as [ArchivedHistory, ArchivedHistory];
    expect(await expectRestore(original, ofOriginal, { index: 17 })).toBeNull();
    expect(await expectRestore(copy, ofCopy, null)).toBe(17);
  });
});

describe('the search of a log', () => {
  it('reports a segment that it may not read, and goes on', async () => {
    const archive = new MemoryArchive();
    const history = await historyOf(await replicaWithBackup(archive));
    const [get, denied] = [archive.get.bind(archive), segmentKeys(archive).at(-2)];
    const refusal = new SmaltiError('ARCHIVE_FAILED', 'access denied', { retryable: false });
    archive.get = (key, ...rest) => (key === denied ? Promise.reject(refusal) : get(key, ...rest));
    const [unread, indexes] = [vi.fn(), [] as number[]];
    for await (const { entries } of history.log(signal, unread))
      indexes.push(...entries.map(({ index }) => index));
    expect([unread.mock.calls, indexes]).toEqual([[[refusal]], [2, 8, 9, 10, 11, 12]]);
  });
});

describe('a store that only seems to work', () => {
  it('fails the uploads if it drops what is written', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    archive.put = async () => {};
    replica.write(1);
    await expect(replica.uploadLog()).rejects.toThrow(/did not return log\/.* after it was written/);
    await expect(replica.backUp()).rejects.toMatchObject({ code: 'ARCHIVE_FAILED' });
  });

  it('is noticed and filled again after it was emptied', async () => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    expect(await replica.uploader.hasChanged(signal)).toBe(false);
    archive.objects.clear();
    expect(await replica.uploader.hasChanged(signal)).toBe(true);
    await replica.backUp();
    expect(replica.uploader.warnings).toEqual([expect.stringContaining('has lost all earlier backups')]);
    expect(await expectRestore(replica, await historyOf(replica), null)).toBe(14);
  });

  it.each(['/packs/', '/segments-1/'])('offers nothing that needs %s in cold storage', async (kind) => {
    const archive = new MemoryArchive();
    const replica = await replicaWithBackup(archive);
    const cold = new Set([...archive.objects.keys()].filter((key) => key.includes(kind)));
    const list = archive.list.bind(archive);
    archive.list = async function* (prefix): AsyncGenerator<ArchiveObject, void> {
      for await (const object of list(prefix, signal)) yield { ...object, isCold: cold.has(object.key) };
    };
    expect(await rangesOf(await historyOf(replica))).toEqual(kind === '/packs/' ? [] : [[1, 1]]);
    await replica.backUp();
    expect((await rangesOf(await historyOf(replica))).at(-1)).toEqual([13, 14]);
  });

  it('shows its last checkpoint to a new leader if it refuses writes', async () => {
    const archive = new MemoryArchive();
    const next = (await replicaWithBackup(archive)).copy();
    archive.put = () => Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'access denied'));
    await expect(next.backUp()).rejects.toThrow('access denied');
    expect(next.uploader.listed?.newest?.index).toBe(1);
    for (const key of archive.objects.keys()) if (key.includes('/packs/')) archive.objects.delete(key);
    await expect(next.backUp()).rejects.toThrow('access denied');
    expect(next.uploader.listed?.newest).toBe(null);
  });
});

describe('a backup that fails at any request', () => {
  const OPTIONS = { packBytes: 1_024, retention: { generations: 1, days: 0 } };
  const METHODS = ['put', 'get', 'delete'] as const;

  /**
   * Returns an archive, and a function that resets it and returns a writer whose next backup deletes a
   * generation.
   */
  async function beforeSweep() {
    const archive = new MemoryArchive();
    const replica = Object.assign(new Replica(archive, OPTIONS), { size: 8 });
    await replica.backUp();
    for (;;) {
      const [before, objects] = [replica.copy(), new Map(archive.objects)];
      replica.write(2, HOUR_MS);
      await replica.backUp();
      const isSwept = [...objects.keys()].some((key) => key.includes('/packs/') && !archive.objects.has(key));
      if (!isSwept) continue;
      const reset = (): Replica => {
        archive.objects.clear();
        for (const [key, bytes] of objects) archive.objects.set(key, bytes);
        return before.copy();
      };
      return { archive, reset };
    }
  }

  it.each(oneIn(2, ['before', 'after']))(
    '%s its effect leaves every listed checkpoint whole',
    async (when) => {
      const { archive, reset } = await beforeSweep();
      let [requests, failing] = [0, 0];
      for (const name of METHODS) {
        const method = archive[name].bind(archive) as (...args: unknown[]) => Promise<never>;
        archive[name] = async (...args: unknown[]) => {
          if (++requests !== failing) return await method(...args);
          if (when === 'after') await method(...args);
          throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
        };
      }
      /** Backs up with one failing request, or none for 0. Returns the number of requests. */
      const run = async (request: number): Promise<number> => {
        const replica = reset();
        const earlier = replica.commit;
        [requests, failing] = [0, request];
        replica.write(2, HOUR_MS);
        const acknowledged = await replica.backUp().then(
          () => replica.commit,
          () => earlier,
        );
        const count = requests;
        failing = 0;
        for (const each of await listCheckpoints(replica.client, signal))
          await (await CheckpointDownload.open(replica.client, each, signal)).verify();
        expect(await expectRestore(replica, await historyOf(replica), null)).toBeGreaterThanOrEqual(
          acknowledged,
        );
        await replica.backUp();
        expect(await expectRestore(replica, await historyOf(replica), null)).toBe(replica.commit);
        return count;
      };
      const count = await run(0);
      for (let request = 1; request <= count; request++) await run(request);
    },
  );

  it('reports no failed deletion if it is aborted', async () => {
    const { archive, reset } = await beforeSweep();
    const before = reset();
    const stop = new AbortController();
    archive.delete = async () => stop.abort();
    before.write(2, HOUR_MS);
    before.checkpoint();
    const { manifest, chunks } = before.checkpoints.at(-1) as Checkpoint;
    await before.uploader.upload({ manifest, parts: toChunkSource(chunks), signal: stop.signal });
    expect([stop.signal.aborted, before.warnings]).toEqual([true, []]);
  });
});

describe('retention', () => {
  /** Backs up every hour. Each checkpoint has new content, so a generation is full after a few. */
  async function run(replica: Replica, hours: number): Promise<void> {
    for (let left = hours; left > 0; left--) {
      replica.write(2, HOUR_MS / 2);
      await replica.backUp();
      replica.compact();
    }
  }

  it('keeps every point of the last day, and the entries around a large drop in size', async () => {
    const replica = new Replica(new MemoryArchive(), { packBytes: 4_096 });
    await run(replica, 30);
    const beforeDrop = replica.commit + 1;
    replica.size = 1;
    await run(replica, 60);
    const history = await historyOf(replica);
    expect(await expectRestore(replica, history, { time: replica.now - 24 * HOUR_MS })).not.toBeNull();
    expect(await expectRestore(replica, history, { index: beforeDrop })).toBe(beforeDrop);
    expect(await expectRestore(replica, history, { index: 3 * 4 + 1 })).toBeNull();
  });

  it('keeps the log from the earlier one if the last day begins between two checkpoints', async () => {
    const replica = Object.assign(new Replica(new MemoryArchive()), { size: 1 });
    await run(replica, 1);
    const firstOfLastDay = replica.commit + 1;
    await run(replica, 24);
    replica.write(1, HOUR_MS / 2);
    await replica.backUp();
    const time = replica.now - 24 * HOUR_MS;
    expect(await expectRestore(replica, await historyOf(replica), { time })).toBe(firstOfLastDay);
  });

  it('leaves the common past to the original, if a copy has written first', async () => {
    const original = await replicaWithBackup();
    await original.backUp();
    const copy = original.copy();
    copy.write(1, 500);
    await copy.backUp();
    original.write(3);
    await original.backUp();
    const histories = await listHistories(original);
    expect(await Promise.all(histories.map(rangesOf))).toEqual([[[1, 19]], [[1, 17]]]);
    expect(await expectRestore(original, histories[0] as ArchivedHistory, { index: 16 })).toBe(16);
    expect(await expectRestore(copy, histories[1] as ArchivedHistory, { index: 16 })).toBe(16);
  });

  it("does not fill a gap in the original's history with the log of a copy", async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    copy.write(6, 500);
    original.write(5);
    for (const each of [original, copy]) await each.uploadLog();
    original.write(5);
    original.checkpoint();
    original.compact();
    const newest = await original.backUp();
    const history = (await listHistories(original)).find(({ end }) => end.index > newest) as ArchivedHistory;
    expect(await expectRestore(original, history, null)).toBe(original.commit);
    expect(await history.find({ index: copy.commit }, signal)).toBeNull();
  });

  it("leaves a path of the original alone, if only the original's record has its checkpoint", async () => {
    const archive = new MemoryArchive();
    const original = await replicaWithBackup(archive);
    const copy = Object.assign(
      new Replica(archive, { retention: { generations: 1, days: 0 }, packBytes: 512 }),
      {
        entries: [...original.entries],
        now: original.now,
      },
    );
    /** Leaves a gap in the archived log. */
    const skip = async (replica: Replica, count: number, everyMs: number): Promise<void> => {
      replica.write(count, everyMs);
      replica.checkpoint();
      replica.compact();
      await replica.backUp();
    };
    await skip(original, 3, 1_000);
    original.write(2);
    await original.uploadLog();
    const [keys, end] = [segmentKeys(archive).slice(-2), original.commit];
    await skip(original, 200, 1_000);
    // The copy's entries are later than that path, so only its checkpoint shows where the path belongs.
    await skip(copy, 20, 1_000);
    await run(copy, 28);
    expect(segmentKeys(archive)).toEqual(expect.arrayContaining(keys));
    const histories = await listHistories(copy);
    const ofCopy = histories.find((each) => each.end.index === copy.commit) as ArchivedHistory;
    expect(await ofCopy.find({ index: end }, signal)).toBeNull();
  });

  it.each([
    ['a drop in size keeps them', 4],
    ['a drop in size keeps them before the copy appears', 28],
    ['the store refuses to delete them', 4],
    ['a deposed leader has uploaded them too', 4],
  ])("does not leave the original's first entries after a fork to the copy, if %s", async (cause, hours) => {
    const archive = new MemoryArchive();
    const original = await replicaWithBackup(archive);
    const copy = original.copy();
    original.write(2);
    await original.uploadLog();
    const [keys, index] = [segmentKeys(archive), original.commit];
    const remove = archive.delete.bind(archive);
    if (cause.includes('drop')) original.size = 1;
    else if (cause.includes('deposed')) {
      const deposed = original.copy();
      await deposed.uploadLog();
      original.write(2);
      await original.uploadLog();
      deposed.write(1);
      await deposed.uploadLog();
    } else
      archive.delete = async (key, ...rest) => {
        if (keys.includes(key)) throw new SmaltiError('BAD_OPTION', 'the object is locked');
        await remove(key, ...rest);
      };
    await original.backUp();
    await run(original, hours);
    // The copy has a gap in its log, into which those entries fit by index, time and term.
    copy.write(9);
    copy.checkpoint();
    copy.compact();
    await copy.upload([1]);
    await run(original, 28);
    const histories = await listHistories(copy);
    expect(histories.map(({ end }) => end.index)).toEqual([original.commit, copy.commit]);
    expect((await histories[1]?.find({ index }, signal))?.index).toBeUndefined();
  });

  it('keeps the path of a copy in its history, although the original shares its first segments', async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    await copy.uploadLog();
    original.write(20);
    await original.backUp();
    copy.write(2, 500);
    await copy.backUp();
    copy.uploadLog = async () => {};
    await copy.backUp();
    const histories = await listHistories(original);
    expect(await Promise.all(histories.map(rangesOf))).toEqual([
      [[1, 34]],
      [
        [1, 16],
        [17, 17],
      ],
    ]);
  });

  it('adds to neither history the checkpoint of a leader that cannot tell which one it continues', async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    original.write(3);
    await original.backUp();
    copy.write(9);
    await copy.backUp();
    // This leader has installed a later checkpoint, and knows nothing of the entries before it.
    const late = copy.copy();
    late.write(5);
    late.checkpoint();
    late.compact();
    const newest = await late.backUp();
    const ofOriginal = (await listHistories(original)).find(({ checkpoints }) =>
      checkpoints.some(({ index }) => index === 16),
    );
    expect(await ofOriginal?.find({ index: newest }, signal)).toBeNull();
  });

  it("does not add to the original a copy's checkpoint whose record shares only the common past", async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    const fork = original.commit;
    const backUpAfterGap = async (replica: Replica, count: number, everyMs: number): Promise<number> => {
      replica.write(count, everyMs);
      const index = replica.checkpoint();
      replica.compact();
      await replica.upload([fork]);
      return index;
    };
    const ofOriginal = await backUpAfterGap(original, 3, 1_000);
    await backUpAfterGap(copy, 9, 100);
    // The copy's next leader remembers nothing after the fork, and its checkpoint fits both histories by
    // index and time.
    const ofCopy = await backUpAfterGap(copy.copy(), 5, 1_000);
    const histories = await listHistories(original);
    const offered = histories.map(({ checkpoints }) => checkpoints.map(({ index }) => index));
    expect(offered.filter((indexes) => indexes.includes(ofOriginal))).toEqual([[1, ofOriginal]]);
    expect(offered.flat()).toContain(ofCopy);
  });

  it.each([
    ['only that checkpoint', [1]],
    ['an election after the fork too', [1, 14]],
  ])(
    'does not side with a copy that recorded a shared checkpoint, if it remembers %s',
    async (_, indexes) => {
      const original = await replicaWithBackup();
      const copy = original.copy();
      original.write(30);
      await original.backUp();
      copy.write(2, 10_000);
      await copy.upload();
      const backUpAfterGap = async (replica: Replica, remembered: number[]): Promise<number> => {
        const leader = replica.copy();
        leader.write(5, 60_000);
        const index = leader.checkpoint();
        leader.compact();
        await leader.upload(remembered);
        return index;
      };
      const ends = [await backUpAfterGap(copy, []), await backUpAfterGap(original, indexes)];
      const histories = await listHistories(original);
      const offered = histories.map(({ checkpoints }) => checkpoints.map(({ index }) => index));
      expect(offered.flat()).toEqual(expect.arrayContaining(ends));
      expect(offered).not.toContainEqual(expect.arrayContaining(ends));
    },
  );

  it.each([
    ['listed', false],
    ['late', true],
  ])(
    "survives a deposed leader that finds a copy's record of a shared checkpoint with a %s manifest",
    async (_, isLate) => {
      const archive = new MemoryArchive();
      const original = new Replica(archive);
      const backUp = (): Promise<number> => {
        original.write(10);
        return original.backUp();
      };
      const indexes = [await backUp(), original.checkpoint()];
      const copy = original.copy();
      indexes.push(await backUp());
      copy.write(2, 10_000);
      const before = new Set(archive.objects.keys());
      await copy.upload();
      const late = [...archive.objects].filter(
        ([key]) => isLate && !before.has(key) && key.includes('/manifests/'),
      );
      for (const [key] of late) archive.objects.delete(key);
      const deposed = Object.assign(original.copy(), { hasQuorum: false });
      deposed.compact();
      indexes.push(await backUp());
      await deposed.upload();
      for (const [key, object] of late) archive.objects.set(key, object);
      indexes.push(await backUp(), await backUp());
      const histories = await listHistories(original);
      const offered = histories.map(({ checkpoints }) => [...new Set(checkpoints.map(({ index }) => index))]);
      expect(offered).toEqual([indexes, indexes.slice(0, 2)]);
    },
  );

  it('adopts no record that shares a state with one of two conflicting claims', async () => {
    const original = await replicaWithBackup();
    const copy = original.copy();
    original.write(10);
    original.checkpoint();
    await original.uploadLog();
    // The copy's record names only the original's log, so it does not conflict with the original's later
    // records.
    await copy.upload();
    await original.upload();
    original.write(10);
    const ofOriginal = await original.backUp();
    copy.write(50);
    const ofCopy = copy.checkpoint();
    copy.compact();
    await copy.upload();
    const histories = await listHistories(original);
    const offered = histories.map(({ checkpoints }) => checkpoints.map(({ index }) => index));
    expect(offered.flat()).toEqual(expect.arrayContaining([ofOriginal, ofCopy]));
    expect(offered).not.toContainEqual(expect.arrayContaining([ofOriginal, ofCopy]));
  });

  it("deletes nothing of the original if only the copy's own log shows the fork", async () => {
    const archive = new MemoryArchive();
    const original = new Replica(archive, { packBytes: 512, retention: { generations: 1, days: 0 } });
    await original.backUp();
    const copy = original.copy();
    original.write(3);
    await original.backUp();
    const keys = [...archive.objects.keys()];
    // The copy's checkpoints have higher indexes and later times, and none of its segments reaches the
    // archive.
    copy.uploadLog = async () => {};
    copy.write(9, 2_000);
    await run(copy, 8);
    expect([...archive.objects.keys()]).toEqual(expect.arrayContaining(keys));
    expect(copy.warnings).toEqual([expect.stringContaining('a second history')]);
  });

  it('keeps both histories of a cluster that was rolled back', async () => {
    const original = await replicaWithBackup();
    const rolledBack = original.copy();
    await run(original, 2);
    rolledBack.now = original.now;
    await run(rolledBack, 1);
    const histories = await listHistories(original);
    expect(await Promise.all(histories.map(rangesOf))).toEqual([[[1, 20]], [[1, 16]]]);
    expect(await expectRestore(rolledBack, histories[1] as ArchivedHistory, { index: 13 })).toBe(13);
  });

  it('deletes nothing of the original when a copy of it writes to the same archive', async () => {
    const archive = new MemoryArchive();
    const original = new Replica(archive, { packBytes: 1_024, retention: { generations: 1, days: 0 } });
    await run(original, 1);
    const copy = original.copy();
    await run(original, 3);
    const keys = [...archive.objects.keys()];
    copy.now += 1;
    await run(copy, 20);
    expect([...archive.objects.keys()]).toEqual(expect.arrayContaining(keys));
    expect(copy.uploader.warnings).toEqual([expect.stringContaining('a second history')]);
    const [ofCopy, ofOriginal] = (await listHistories(copy)) as [ArchivedHistory, ArchivedHistory];
    expect(await expectRestore(copy, ofCopy, null)).toBe(copy.commit);
    expect(await expectRestore(original, ofOriginal, null)).toBe(original.commit);
  });

  describe('by a leader whose log begins after the end of a record', () => {
    /**
     * Returns two replicas that share the checkpoint at index 1 and the entries up to 2, and that keep only
     * one generation.
     */
    async function fork() {
      const archive = new MemoryArchive();
      const original = new Replica(archive, { packBytes: 512, retention: { generations: 1, days: 0 } });
      await original.backUp();
      return { archive, original, copy: original.copy() };
    }

    /** Archives a checkpoint without the log before it, and returns its index. */
    async function backUpAfterGap(replica: Replica, remembered: number[]): Promise<number> {
      replica.write(10);
      const index = replica.checkpoint();
      replica.compact();
      await replica.upload(remembered);
      return index;
    }

    /**
     * Compacts the log up to a checkpoint that the archive skips. The next leader then backs up every hour.
     */
    async function runSuccessor(replica: Replica, hours = 8): Promise<Replica> {
      replica.write(2);
      replica.checkpoint();
      await replica.uploadLog();
      replica.compact();
      const successor = replica.copy();
      await run(successor, hours);
      return successor;
    }

    async function archivedIndexes({ client }: Replica): Promise<number[]> {
      return (await listCheckpoints(client, signal)).map(({ index }) => index);
    }

    it("deletes its own expired checkpoint, and keeps a copy's backups", async () => {
      const { original, copy } = await fork();
      copy.write(3, 500);
      await copy.backUp();
      const expired = await backUpAfterGap(original, [3, copy.commit - 1]);
      const successor = await runSuccessor(original, 20);
      expect(await archivedIndexes(successor)).not.toContain(expired);
      expect(successor.uploader.warnings).toEqual([expect.stringContaining('a second history')]);
      const [own, ofCopy] = (await listHistories(successor)) as [ArchivedHistory, ArchivedHistory];
      expect(await own.find({ index: copy.commit }, signal)).toBeNull();
      for (let index = 1; index <= copy.commit; index++)
        expect(await expectRestore(copy, ofCopy, { index })).toBe(index);
    });

    it('keeps the log of a copy whose record ends at a shared checkpoint', async () => {
      const { archive, original, copy } = await fork();
      original.write(5);
      await original.uploadLog();
      // The copy's record names the original's path as foreign. It arrives, with the copy's log, after the
      // original's next record.
      const before = new Map(archive.objects);
      copy.write(3, 500);
      await copy.upload();
      const late = [...archive.objects].filter(([key]) => !before.has(key));
      for (const [key] of late) await archive.delete(key, signal);
      await backUpAfterGap(original, []);
      for (const [key, object] of late) await archive.put(key, object, signal);
      await original.upload();
      await runSuccessor(original);
      expect([...archive.objects.keys()]).toEqual(expect.arrayContaining(late.map(([key]) => key)));
      expect(await archivedIndexes(copy)).toContain(1);
    });

    it("keeps a copy's log after a shared checkpoint, although it fits into a gap of the original", async () => {
      const { archive, original, copy } = await fork();
      await backUpAfterGap(original, []);
      await backUpAfterGap(original, []);
      const before = segmentKeys(archive);
      copy.write(3, 100);
      await copy.uploadLog();
      const ofCopy = segmentKeys(archive).filter((key) => !before.includes(key));
      // Only the copy's later checkpoints conflict with the original.
      for (const count of [10, 30]) {
        const remembered = [copy.base + 1, copy.commit];
        copy.write(count, 100);
        copy.checkpoint();
        copy.compact();
        await copy.upload(remembered);
      }
      await runSuccessor(original, 14);
      expect(ofCopy).toHaveLength(1);
      expect(segmentKeys(archive)).toEqual(expect.arrayContaining(ofCopy));
      expect(segmentKeys(archive)).not.toContain(before.at(-1));
    });

    it("keeps a copy's checkpoint if the records are lost, although it fits before a confirmed one", async () => {
      const { archive, original, copy } = await fork();
      original.write(20, 100);
      await original.uploadLog();
      copy.uploadLog = async () => {};
      const ofCopy = await backUpAfterGap(copy, []);
      await backUpAfterGap(original, [ofCopy]);
      for (const key of [...archive.objects.keys()])
        if (key.includes('/histories-1/')) await archive.delete(key, signal);
      expect(await archivedIndexes(await runSuccessor(original))).toContain(ofCopy);
    });
  });
});
