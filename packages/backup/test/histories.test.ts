import { describe, expect, it, vi } from 'vitest';
import { listSegments } from '../src/archive/log-layout.ts';
import { listClusters } from '../src/index.ts';
import { HOUR, KEEP_LITTLE, Leader, MINUTE } from './leader.ts';
import { CLUSTER, signal } from './replica.ts';
import { moveToColdStorage } from './support.ts';

const segmentAt = (first: number): string => `segments/0*${first}-`;

/** Returns a leader that has archived a checkpoint at index 3, and its log up to 7. */
async function start(options = {}): Promise<Leader> {
  const leader = new Leader(undefined, options);
  await leader.save();
  leader.write(3);
  await leader.flush();
  return leader;
}

describe('the log in layout 2', () => {
  it('is one history across terms, although the segments of two leaders overlap', async () => {
    const first = await start();
    first.write(2);
    const second = first.elect();
    second.stoppedAt = 8;
    await second.flush();
    await first.flush();
    second.stoppedAt = null;
    await second.save();
    first.hasQuorum = false;
    expect([await first.check(), await second.check()]).toEqual([false, false]);
    await first.saveAgain();
    expect(await second.histories()).toMatchObject([{ name: second.name, branchedAt: null }]);
    expect(await second.verifiedRanges()).toEqual([[3, second.commit]]);
    expect([...first.warnings, ...second.warnings, ...first.keys(/^(v1|log)/)]).toEqual([]);
    expect(second.recordedEpoch).toBe(second.epochs.at(-1)?.id);
  });

  it('is not uploaded again by a leader that is still applying it', async () => {
    const next = (await start()).elect();
    next.stoppedAt = 5;
    await next.check();
    next.stoppedAt = null;
    await next.flush();
    expect(next.writer.log).toMatchObject({ uploadedSegments: 1, restorableIndex: next.commit });
    expect(next.warnings).toEqual([]);
  });

  it('reaches the applied entry of a leader whose machine has failed in an earlier term', async () => {
    const first = await start();
    first.write(4);
    const next = first.elect();
    next.stoppedAt = 10;
    await next.flush();
    expect(await next.verifiedRanges()).toEqual([[3, 10]]);
  });

  it('reports entries that were compacted before their upload, until a checkpoint closes the gap', async () => {
    const leader = await start();
    leader.write(2);
    const index = leader.checkpoint();
    leader.compact();
    await leader.flush();
    expect(leader.writer.log).toMatchObject({
      restorableIndex: null,
      gap: expect.stringContaining('8 to 10 were compacted'),
    });
    expect((await leader.history()).hasLostSegmentAfter(7)).toBe(false);
    await leader.saveAgain();
    expect(leader.writer.log).toMatchObject({ restorableIndex: leader.commit, gap: null });
    expect(await leader.verifiedRanges()).toEqual([
      [3, 7],
      [index, leader.commit],
    ]);
    expect(leader.warnings).toHaveLength(1);
  });

  it('uploads only the lost segment again', async () => {
    const leader = await start();
    leader.write(1);
    await leader.flush();
    const [keys, sent] = [leader.keys(), leader.writer.log.uploadedSegments];
    leader.lose(segmentAt(5));
    expect((await leader.history()).hasLostSegmentAfter(4)).toBe(true);
    await leader.check();
    expect([leader.keys(), leader.writer.log.uploadedSegments]).toEqual([keys, sent + 1]);
    expect(leader.warnings).toEqual([expect.stringContaining('lost log entries after 4')]);
  });

  it('reports a cold segment whose entries are compacted', async () => {
    const leader = await start();
    leader.checkpoint();
    await leader.flush();
    leader.compact();
    moveToColdStorage(leader.archive, leader.keys(segmentAt(5))[0] as string);
    await leader.check();
    expect(leader.writer.log).toMatchObject({
      restorableIndex: null,
      gap: expect.stringContaining('5 to 7 are lost or in cold'),
    });
    expect(await leader.verifiedRanges()).toEqual([[3, 4]]);
  });

  it.each(['epochs/', ''])('is whole again after the loss of all keys with "%s"', async (lost) => {
    const leader = (await start()).elect();
    await leader.saveAgain();
    leader.lose(lost);
    expect(await leader.writer.checkpoints.isEmptied(signal)).toBe(true);
    expect(await leader.check()).toBe(true);
    await leader.saveAgain();
    expect(await leader.check()).toBe(false);
    expect(await leader.verifiedRanges()).toEqual([[3, leader.commit]]);
  });

  it.each([
    [9_990, 10_005],
    [9_999, 10_000],
    [8_700, 10_400],
    [1, 5],
    [1_234, 1_234],
    [5_555, 6_500],
  ])('lists little more than the segments from %i to %i', async (low, high) => {
    const { archive, client } = new Leader();
    const list = vi.spyOn(archive, 'list');
    await listSegments(client, 2, CLUSTER, signal, [low, high]);
    const prefixes = list.mock.calls.map(([prefix]) => prefix.split('/').at(-1) as string);
    const [starts = [], ends = []] = ['0', '9'].map((digit) =>
      prefixes.map((each) => Number(each.padEnd(16, digit))),
    );
    expect(starts[0]).toBeLessThanOrEqual(low);
    expect(starts[0]).toBeGreaterThanOrEqual(low - Math.max(10, high - low + 1));
    expect(starts.slice(1)).toEqual(ends.slice(0, -1).map((end) => end + 1));
    expect(ends.at(-1)).toBeGreaterThanOrEqual(high);
    expect(prefixes.length).toBeLessThanOrEqual(10);
  });
});

describe('a copy of a data directory', () => {
  it("does not fill a gap of the original's log, although its indexes, terms and times fit", async () => {
    const original = await start();
    const copy = original.elect('staging');
    await copy.save();
    original.write(9);
    const later = original.elect();
    const index = later.checkpoint();
    later.compact();
    await later.saveAgain();
    expect(await later.verifiedRanges()).toEqual([
      [3, 7],
      [index, later.commit],
    ]);
    expect(await copy.verifiedRanges()).toEqual([[3, copy.commit]]);
    expect(await later.histories()).toMatchObject([
      { host: 'production', branchedAt: null },
      { host: 'staging', branchedAt: { index: 7 } },
    ]);
    expect((await later.histories()).map((each) => each.isNamed(original.name))).toEqual([true, false]);
    expect(later.writer.checkpoints.hasSecondWriter).toBe(true);
  });

  it('replaces the segment that straddles its branch', async () => {
    const original = await start();
    original.write(2);
    const copy = original.elect('staging');
    original.write(2);
    await original.flush();
    await copy.flush();
    for (const each of [original, copy]) expect(await each.verifiedRanges()).toEqual([[3, each.commit]]);
  });

  it('makes an idle original archive one entry, after which both rest', async () => {
    const original = await start(KEEP_LITTLE);
    const copy = original.elect('staging');
    await copy.saveAgain();
    for (const each of [original, copy]) {
      expect(await each.check()).toBe(true);
      await each.saveAgain();
      expect(each.warnings).toEqual([expect.stringContaining('second history')]);
    }
    expect([await original.check(), await copy.check(), original.commit, copy.commit]).toEqual([
      false,
      false,
      8,
      8,
    ]);
    await copy.workForDays();
    expect(await original.verifiedRanges()).toEqual([[3, 8]]);
    expect((await copy.history()).checkpoints.length).toBeLessThan(10);
  });

  it('keeps its past while one of its epochs is lost', async () => {
    const original = await start(KEEP_LITTLE);
    const first = original.elect('staging');
    const second = first.elect();
    await second.flush();
    original.lose(`epochs/${first.name}`);
    await original.workForDays();
    expect(original.warnings.filter((each) => each.includes(`lost epoch ${first.name}`))).toHaveLength(1);
    await second.check();
    expect(await second.verifiedRanges()).toEqual([[3, second.commit]]);
  });
});

describe('retention in layout 2', () => {
  it('deletes expired objects of earlier terms, does not upload them again, and keeps the epochs', async () => {
    const leader = (await start(KEEP_LITTLE)).elect();
    leader.epochs = leader.epochs.slice(-1);
    await leader.workForDays();
    expect((await leader.verifiedRanges())[0]?.[0]).toBeGreaterThan(8);
    expect([leader.keys(segmentAt(5)).length, leader.keys('epochs/').length, leader.warnings]).toEqual([
      0,
      2,
      [],
    ]);
  });

  it('waits five minutes after the epoch of its term, and then asks for another upload', async () => {
    let leader = await start(KEEP_LITTLE);
    const keys = leader.keys();
    for (let left = 10; left > 0; left--) {
      leader = leader.elect(undefined, 12 * HOUR);
      await leader.save();
    }
    leader.now += 5 * MINUTE - 1;
    expect(await leader.check()).toBe(false);
    expect(leader.keys()).toEqual(expect.arrayContaining(keys));
    leader.now += 1;
    expect(await leader.check()).toBe(true);
    await leader.saveAgain();
    expect([await leader.check(), leader.keys(segmentAt(5))]).toEqual([false, []]);
  });

  it('keeps the packs beside a manifest that it cannot parse', async () => {
    const leader = await start(KEEP_LITTLE);
    const [[manifest], packs] = [leader.keys('manifests/'), leader.keys('packs/')];
    leader.archive.objects.set(`${manifest}-future`, Uint8Array.of(1));
    await leader.workForDays();
    expect(leader.keys()).toEqual(expect.arrayContaining([...packs, `${manifest}-future`]));
    expect(leader.keys()).not.toContain(manifest);
  });
});

it('lists hosts and origins, and loses only those with the body of an epoch', async () => {
  const leader = new Leader();
  leader.origin = { cluster: CLUSTER, index: 12, history: 'abcdef01' };
  await leader.save();
  expect(await listClusters(leader.client, signal)).toMatchObject([
    { hosts: ['production'], origin: leader.origin },
  ]);
  for (const body of ['{', 'null', '{"host":3}']) {
    leader.archive.objects.set(leader.keys('epochs/')[0] as string, Buffer.from(body));
    expect(await leader.histories()).toMatchObject([{ host: null, origin: null, end: { index: 4 } }]);
  }
});
