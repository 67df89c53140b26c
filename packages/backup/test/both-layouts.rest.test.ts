import { SmaltiError } from '@smalti/core';
import { describe, expect, it, vi } from 'vitest';
import { type ArchivedHistory, chunkArchive } from '../src/index.ts';
import { inspectLocation } from '../src/internal.ts';
import { HOUR, KEEP_LITTLE, Leader } from './leader.ts';
import { CLUSTER, signal } from './replica.ts';

const OLD_KEY = /^(v1|log)\//;
const NEIGHBOUR = 'ab'.repeat(16);

/** Returns the next leader of a cluster whose archive has the indexes from 2 to 6 in layout 1. */
async function upgrade(options = {}): Promise<Leader> {
  const released = new Leader(undefined, options);
  await released.backUp();
  released.write(3);
  await released.uploadLog();
  return released.elect();
}

/** Lets the store refuse to list the matching prefixes. */
function denyListing({ archive }: Leader, pattern: RegExp): void {
  const list = archive.list.bind(archive);
  vi.spyOn(archive, 'list').mockImplementation((prefix, stop) => {
    if (pattern.test(prefix)) throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
    return list(prefix, stop);
  });
}

describe('the check of a location', () => {
  const REFUSAL = expect.stringMatching(/only in layout 1.*a new archive location/);
  const inspect = async ({ client }: Leader) =>
    (await inspectLocation(client, CLUSTER, signal))?.message ?? 'accepted';

  it.each([
    [[], 'accepted'],
    [['v1/notes', 'log/access'], 'accepted'],
    [[`v1/${NEIGHBOUR}/a`, `log/${NEIGHBOUR}/a`], 'accepted'],
    [[`v1/${CLUSTER}/a`], REFUSAL],
    [[`log/${CLUSTER}/a`], REFUSAL],
    [[`v1/${CLUSTER}/a`, `v2/awaiting-${CLUSTER}-9`, `v2/${CLUSTER}/access-check`], REFUSAL],
    [[`v1/${CLUSTER}/a`, `v2/${NEIGHBOUR}/checkpoints/1/manifests/a`], REFUSAL],
  ])('judges the keys %j', async (keys, result) => {
    const leader = new Leader();
    for (const key of keys) leader.archive.objects.set(key, Uint8Array.of(1));
    expect(await inspect(leader)).toEqual(result);
  });

  it('accepts a handover from its first checkpoint on', async () => {
    const leader = await upgrade();
    await leader.handOver();
    expect(await inspect(leader)).toBe('accepted');
    leader.lose('ends/');
    expect(await inspect(leader)).toBe('accepted');
    leader.lose(/^v2.*manifests/);
    expect(await inspect(leader)).toEqual(REFUSAL);
  });

  it('accepts a cluster that began in layout 2, although a copy has written layout 1', async () => {
    const leader = new Leader();
    await leader.save();
    await leader.elect('staging').backUp();
    expect(await inspect(leader)).toBe('accepted');
  });

  it("lists only the cluster's own folders, and those of layout 1 only without a checkpoint", async () => {
    const leader = new Leader();
    denyListing(leader, new RegExp(`^(?!v2/${CLUSTER}/)`));
    await expect(inspect(leader)).rejects.toThrow('access denied');
    await leader.save();
    expect(await inspect(leader)).toBe('accepted');
  });
});

describe('a leader', () => {
  it('switches a group without epochs, and accepts only later checkpoints', async () => {
    const leader = await upgrade();
    expect(leader.writer.minCheckpointIndex).toBe(Infinity);
    await leader.writer.prepare(signal);
    expect([leader.epochs.length, leader.writer.minCheckpointIndex]).toEqual([1, leader.commit]);
  });

  it('uploads nothing while it has not applied the switch after a restart', async () => {
    const first = new Leader();
    first.write(3);
    await first.save();
    const [next, keys] = [first.elect(), first.keys()];
    next.stoppedAt = 3;
    await next.check();
    expect([next.writer.isReady, next.epochs.length, next.keys()]).toEqual([false, 2, keys]);
  });

  it('begins a second history beside layout 1 if its start could not check the location', async () => {
    const leader = await upgrade(KEEP_LITTLE);
    const keys = leader.keys(OLD_KEY);
    const index = await leader.save();
    const [, old] = await leader.histories();
    expect([await leader.verifiedRanges(), await leader.verifiedRanges(old)]).toEqual([
      [[index, leader.commit]],
      [[2, 6]],
    ]);
    await leader.workForDays();
    expect(leader.keys(OLD_KEY)).toEqual(keys);
  });

  it('continues a handover that was cut short at any write, and keeps every index restorable', async () => {
    for (let writes = 0, isDone = false; !isDone; writes++) {
      const first = await upgrade();
      const put = first.archive.put.bind(first.archive);
      let left = writes;
      first.archive.put = (...args) =>
        left-- > 0 ? put(...args) : Promise.reject(new SmaltiError('ARCHIVE_FAILED', 'crashed'));
      isDone = await first.handOver().then(
        () => true,
        () => false,
      );
      left = Infinity;
      if ((await inspectLocation(first.client, CLUSTER, signal)) !== null) {
        expect(await first.verifiedRanges()).toEqual([[2, expect.toSatisfy((last) => last >= 6)]]);
        continue;
      }
      const next = first.elect();
      await next.save();
      expect(await next.histories()).toMatchObject([{ lateOld: null }]);
      expect(await next.verifiedRanges()).toEqual([[2, next.commit]]);
    }
  });

  it('neither adds nor deletes an old object after a handover', async () => {
    const first = await upgrade(KEEP_LITTLE);
    const { name } = await first.history();
    await first.handOver();
    const keys = first.keys(OLD_KEY);
    const next = first.elect();
    await next.workForDays();
    expect(next.keys(OLD_KEY)).toEqual(keys);
    expect(await next.histories()).toMatchObject([{ name: next.name, lateOld: null }]);
    expect([(await next.history()).isNamed(name), next.warnings]).toEqual([true, []]);
  });
});

describe('the reader of a handover', () => {
  it.each([false, true])('joins old checkpoints that have no log (compacted: %s)', async (isCompacted) => {
    const released = new Leader();
    await released.backUp();
    released.lose('segments-1/');
    released.write(3);
    const start = released.checkpoint();
    if (isCompacted) released.compact();
    const leader = released.elect();
    const index = await leader.handOver();
    expect(await leader.histories()).toHaveLength(1);
    expect([start, await leader.verifiedRanges()]).toEqual([
      7,
      isCompacted
        ? [
            [2, 2],
            [index, leader.commit],
          ]
        : [[2, leader.commit]],
    ]);
  });

  it.each([6, 10, 13])(
    'does not give a copy the past of an original whose log ends at index %i',
    async (end) => {
      const original = new Leader();
      await original.backUp();
      const copy = original.elect('staging');
      const start = copy.checkpoint();
      copy.compact();
      original.write(end - original.commit, 10);
      await original.uploadLog();
      copy.write(5);
      const index = await copy.handOver();
      expect([start, index]).toEqual([5, 13]);
      expect(await copy.histories()).toHaveLength(2);
      expect(await copy.verifiedRanges()).toEqual([[index, copy.commit]]);
    },
  );

  it('knows of an outage between the switch and the first new checkpoint', async () => {
    const first = await upgrade();
    await first.switchLayout();
    const [time, jumps] = [first.date + HOUR / 2, [first.commit]];
    const next = first.elect(first.host, HOUR);
    await next.handOver();
    expect(await next.select(time)).toEqual({ index: first.commit, jumps });
    next.stepClock(-HOUR);
    next.write(1, HOUR);
    await next.flush();
    expect(await next.select(time)).toEqual({ index: next.commit - 1, jumps });
  });

  it('reports what an older release has written afterwards', async () => {
    const leader = await upgrade();
    await leader.handOver();
    const rolledBack = leader.elect();
    rolledBack.write(3);
    await rolledBack.backUp();
    const history = await leader.history();
    const late = history.lateOld as ArchivedHistory;
    expect([history.isNamed(late.name), await leader.verifiedRanges()]).toEqual([
      false,
      [[2, leader.commit]],
    ]);
    expect(await rolledBack.verifiedRanges(late)).toEqual([[2, rolledBack.commit]]);
  });

  it('serves a catch-up from either layout', async () => {
    const leader = await upgrade();
    await leader.handOver();
    for (const { manifest, chunks } of leader.checkpoints) {
      const source = await chunkArchive(leader.client).open(CLUSTER, manifest.root, signal, () => {});
      const read = await Promise.all(source.plan(chunks.keys(), Infinity).map((each) => each.run(signal)));
      expect(read.flat().filter((each) => each !== null)).toHaveLength(chunks.size);
    }
  });
});
