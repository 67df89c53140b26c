import { SmaltiError } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { type ArchivedHistory, chunkArchive } from '../src/index.ts';
import { DAY, HOUR, KEEP_LITTLE, Leader } from './leader.ts';
import { CLUSTER, START_TIME, signal } from './replica.ts';
import type { Checkpoint } from './support.ts';

const NEW_KEY = /^v2\/[0-9a-f]{32}\//;
const OLD_KEY = /^(v1|log)\//;
const BY_DEFAULT = { isRequested: false };
const NEIGHBOUR = 'ab'.repeat(16);

/**
 * Returns the first upgraded leader of a cluster whose archive has the indexes from 2 to 6 in layout 1. By
 * default, its operator has asked for layout 2.
 */
async function upgrade(archive = new MemoryArchive(), options = {}): Promise<Leader> {
  const released = new Leader(archive, { isRequested: true, ...options });
  await released.backUp();
  released.write(3);
  await released.uploadLog();
  return released.elect();
}

async function layoutOf({ writer }: Leader, mayWait = true): Promise<number | null> {
  await writer.prepare(signal, mayWait);
  return writer.status.layout;
}

/**
 * Lets the store refuse these requests for the matching keys or prefixes, until the returned function is
 * called.
 */
function deny({ archive }: Leader, pattern: RegExp, ...methods: ('list' | 'get' | 'put' | 'delete')[]) {
  const spies = methods.map((method) => {
    const allowed = archive[method].bind(archive) as (...args: unknown[]) => never;
    return vi.spyOn(archive, method).mockImplementation((key: string, ...rest: unknown[]) => {
      if (pattern.test(key)) throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
      return allowed(key, ...rest);
    });
  });
  return (): void => {
    for (const spy of spies) spy.mockRestore();
  };
}

describe('the choice of the layout', () => {
  it('does not return to 1 while a restarted leader has not applied the switch', async () => {
    const first = await upgrade();
    await first.save();
    const next = first.elect();
    next.stoppedAt = 5;
    expect(await layoutOf(next, false)).toBeNull();
  });

  it.each([
    [[], 2],
    [['v1/notes', 'log/access'], 2],
    [[`v1/${NEIGHBOUR}/a`], 1],
    [[`log/${NEIGHBOUR}/a`], 1],
    [[`v1/${CLUSTER}/a`], 1],
    [[`v1/${NEIGHBOUR}/a`, `v2/${NEIGHBOUR}/a`], 2],
    [[`v1/${NEIGHBOUR}/a`, `v2/access-check-${NEIGHBOUR}`, `v2/awaiting-${NEIGHBOUR}-9`], 1],
  ])('beside the keys %j is %i, also for a group that has switched elsewhere', async (keys, layout) => {
    for (const hasSwitched of [false, true]) {
      const leader = new Leader(new MemoryArchive({ clock: { wallNow: () => START_TIME } }));
      for (const key of keys) {
        leader.archive.objects.set(key, Uint8Array.of(1));
        leader.archive.storedAt.set(key, START_TIME - 400 * DAY);
      }
      if (hasSwitched) await leader.switchLayout();
      expect(await layoutOf(leader)).toBe(layout);
    }
  });

  it('stays 1 after an upgrade, and the status names the way to layout 2', async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    await leader.workForDays();
    expect([leader.epochs, leader.keys(/^v2/)]).toEqual([[], []]);
    expect(leader.writer.status).toMatchObject({
      layout: 1,
      waitsFor: expect.stringContaining('a new archive location'),
    });
  });

  it('follows a location that another cluster has switched, within an hour', async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    await leader.save();
    leader.archive.objects.set(`v2/${NEIGHBOUR}/a`, Uint8Array.of(1));
    expect(await layoutOf(leader)).toBe(1);
    leader.now += HOUR;
    expect(await layoutOf(leader)).toBe(2);
  });

  it('is 2 for a cluster with epochs in the location, without a wider listing', async () => {
    const first = new Leader();
    await first.save();
    deny(first, new RegExp(`^(?!\\w+/${CLUSTER}/)`), 'list');
    expect(await layoutOf(first.elect())).toBe(2);
  });

  it('is 1 for a group that has switched elsewhere, if the store refuses everything under v2/', async () => {
    const leader = new Leader();
    await leader.switchLayout();
    deny(leader, /^v2/, 'list', 'get', 'put');
    await leader.save();
    expect(leader.keys(/^v1.*manifests/)).toHaveLength(1);
  });

  it('does not become 1 because the credentials fail for a moment', async () => {
    const first = new Leader();
    await first.save();
    const refusal = new SmaltiError('ARCHIVE_FAILED', 'access denied');
    vi.spyOn(first.archive, 'list').mockImplementationOnce(() => {
      throw refusal;
    });
    expect(await layoutOf(first.elect())).toBe(2);
    const [next, allow] = [first.elect(), deny(first, /^/, 'list')];
    await expect(layoutOf(next)).rejects.toThrow('access denied');
    allow();
    expect(await layoutOf(next)).toBe(2);
  });

  it('is 1 if the credentials cover only the folders of the cluster', async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    const list = leader.archive.list.bind(leader.archive);
    leader.archive.list = (prefix, stop) => {
      if (!prefix.startsWith(`v1/${CLUSTER}`) && !prefix.startsWith(`log/${CLUSTER}`))
        throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
      return list(prefix, stop);
    };
    await leader.save();
    expect(leader.writer.status).toMatchObject({
      layout: 1,
      waitsFor: expect.stringContaining('access denied'),
    });
    const { manifest } = leader.checkpoints.at(-1) as Checkpoint;
    const source = await chunkArchive(leader.client).open(CLUSTER, manifest.root, signal, () => {});
    expect(source.plan([manifest.root], Infinity)).toHaveLength(1);
  });

  it.each(['put', 'get', 'list'] as const)('is 1 while the store refuses %s under v2/', async (method) => {
    const leader = await upgrade();
    const allow = deny(leader, /^v2\//, method);
    await leader.save();
    expect([leader.epochs, leader.keys(NEW_KEY), leader.writer.status.waitsFor]).toEqual([
      [],
      [],
      expect.stringContaining('access denied'),
    ]);
    allow();
    leader.now += HOUR;
    expect([await layoutOf(leader), leader.keys(NEW_KEY)]).toEqual([2, []]);
  });

  it('is 2 in a store that refuses deletions', async () => {
    const leader = await upgrade();
    deny(leader, /^/, 'delete');
    expect(await layoutOf(leader)).toBe(2);
  });

  it('is 2 on request if the credentials cover only the folders of the cluster', async () => {
    const leader = await upgrade(undefined, { isRequested: true });
    deny(leader, new RegExp(`^(?!\\w+/${CLUSTER}/)`), 'list', 'get', 'put', 'delete');
    expect(await layoutOf(leader)).toBe(2);
  });
});

describe('the handover', () => {
  it('joins both layouts, and neither adds nor deletes an old object afterwards', async () => {
    const first = await upgrade(undefined, KEEP_LITTLE);
    const { name } = await first.history();
    await first.save();
    const keys = first.keys(OLD_KEY);
    expect(await first.verifiedRanges()).toEqual([[2, first.commit]]);
    const next = first.elect();
    await next.workForDays();
    expect(next.keys(OLD_KEY)).toEqual(keys);
    expect(await next.histories()).toMatchObject([{ name: next.name, lateOld: null }]);
    expect([(await next.history()).isNamed(name), first.warnings, next.warnings]).toEqual([true, [], []]);
  });

  it('is finished by the next leader after a crash at any write', async () => {
    for (let writes = 0, isDone = false; !isDone; writes++) {
      const first = await upgrade();
      const put = first.archive.put.bind(first.archive);
      let left = writes;
      first.archive.put = (...args) => (left-- > 0 ? put(...args) : Promise.reject(new Error('crashed')));
      isDone = await first.save().then(
        () => true,
        () => false,
      );
      expect(await first.verifiedRanges()).toEqual([
        [2, expect.toSatisfy((last) => last >= (first.writer.log.restorableIndex ?? 6))],
      ]);
      left = Infinity;
      const next = first.elect();
      await next.save();
      expect(await next.histories()).toMatchObject([{ lateOld: null }]);
      expect([await next.verifiedRanges(), next.keys('ends/').length]).toEqual([[[2, next.commit]], 1]);
    }
  });

  it('is not repeated by a restarted leader that has not applied the end yet', async () => {
    const first = await upgrade();
    const index = await first.save();
    const keys = first.keys(OLD_KEY);
    first.write(3);
    const next = first.elect();
    next.stoppedAt = index;
    await next.flush();
    next.stoppedAt = null;
    await next.flush();
    expect(await next.histories()).toMatchObject([{ lateOld: null }]);
    expect([next.keys(OLD_KEY), await next.verifiedRanges()]).toEqual([keys, [[2, next.commit]]]);
  });

  it.each([0, 1])('replaces a new checkpoint whose pack %i is corrupt', async (position) => {
    const leader = await upgrade(undefined, { packBytes: 512 });
    const put = leader.archive.put.bind(leader.archive);
    let left = position;
    leader.archive.put = (key, bytes, stop) =>
      put(key, key.includes('packs/') && left-- === 0 ? bytes.map((byte) => ~byte) : bytes, stop);
    await leader.save();
    expect(leader.warnings).toEqual([expect.stringContaining('uploading a full copy')]);
    expect([leader.keys(/^v2.*manifests/).length, leader.keys('ends/').length]).toEqual([1, 1]);
  });

  it('keeps every write restorable while the new checkpoint fails', async () => {
    const leader = await upgrade();
    const put = leader.archive.put.bind(leader.archive);
    leader.archive.put = (key, ...rest) =>
      key.includes('packs/') ? Promise.reject(new Error('full')) : put(key, ...rest);
    await expect(leader.save()).rejects.toThrow('full');
    leader.write(5);
    await leader.flush();
    expect([await leader.verifiedRanges(), leader.writer.log.restorableIndex]).toEqual([
      [[2, leader.commit]],
      leader.commit,
    ]);
    expect(await leader.select(leader.date - 1)).toEqual({ index: leader.commit - 1, jumps: [] });
  });

  it('knows of an outage between the switch and the first new checkpoint', async () => {
    const first = await upgrade();
    await first.switchLayout();
    const [time, jumps] = [first.date + HOUR / 2, [first.commit]];
    const next = first.elect(first.host, HOUR);
    await next.save();
    expect(await next.select(time)).toEqual({ index: first.commit, jumps });
    next.stepClock(-HOUR);
    next.write(1, HOUR);
    await next.flush();
    expect(await next.select(time)).toEqual({ index: next.commit - 1, jumps });
  });

  it("keeps a deposed leader's last upload before the end", async () => {
    const deposed = await upgrade();
    const allow = deny(deposed, NEW_KEY, 'put');
    await deposed.flush();
    allow();
    const next = deposed.elect();
    await next.save();
    next.write(3);
    deposed.entries = next.entries;
    await deposed.flush();
    expect(await next.histories()).toMatchObject([{ lateOld: null }]);
  });

  it('reports what an older release has written afterwards, and suggests no deletion', async () => {
    const leader = await upgrade();
    await leader.save();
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
    leader.now += 8 * DAY;
    await leader.check();
    expect(leader.writer.status.mayForgetOld).toBe(false);
  });

  it("suggests the deletion of old objects after the retention period, by the store's clock too", async () => {
    const wallNow = vi.fn(() => START_TIME);
    const retention = { generations: 1, days: 7 };
    const first = await upgrade(new MemoryArchive({ clock: { wallNow } }), { retention });
    await first.save();
    const leader = first.elect();
    const suggestsAfter = async (ms: number): Promise<boolean> => {
      leader.write(1, ms);
      await leader.save();
      await leader.check();
      return leader.writer.status.mayForgetOld;
    };
    for (let day = 1; day <= 10; day++) expect(await suggestsAfter(DAY)).toBe(false);
    for (let day = 1; day <= 7; day++) {
      wallNow.mockReturnValue(START_TIME + day * DAY);
      expect(await suggestsAfter(DAY)).toBe(day === 7);
    }
    leader.lose(OLD_KEY);
    expect(await suggestsAfter(0)).toBe(false);
  });

  it.each([
    [{ generations: 1, days: 0 }, 0],
    [{ generations: 2, days: 0 }, 8],
    [{ generations: 3, days: 0 }, 16],
    [{ generations: 1, days: 3 }, 3],
  ])('suggests no deletion while the retention %o keeps an old backup', async (retention, days) => {
    const released = new Leader(undefined, { retention, isRequested: true });
    await released.backUp();
    // The last checkpoint of the first day lies in layout 1.
    const leader = released.elect(undefined, DAY);
    const start = leader.now;
    await leader.save();
    for (await leader.check(); !leader.writer.status.mayForgetOld; await leader.check()) {
      expect(leader.now - start).toBeLessThan((days + 1) * DAY);
      leader.write(1, DAY);
      await leader.save();
    }
    expect(Math.round((leader.now - start) / DAY)).toBe(days);
  });

  it('needs no access to layout 1 once it has ended', async () => {
    const first = await upgrade();
    await first.save();
    first.lose(OLD_KEY);
    const allow = deny(first, OLD_KEY, 'list', 'get', 'put', 'delete');
    first.now += 8 * DAY;
    await first.check();
    const next = first.elect();
    await next.save();
    await next.check();
    allow();
    expect((await next.verifiedRanges()).at(-1)?.[1]).toBe(next.commit);
  });

  it('is not skipped because layout 1 cannot be listed', async () => {
    const leader = await upgrade(undefined, { isRequested: true });
    await leader.switchLayout();
    deny(leader, OLD_KEY, 'list');
    await expect(leader.save()).rejects.toThrow('access denied');
  });

  it('serves a catch-up from either layout', async () => {
    const leader = await upgrade();
    await leader.save();
    for (const { manifest, chunks } of leader.checkpoints) {
      const source = await chunkArchive(leader.client).open(CLUSTER, manifest.root, signal, () => {});
      const read = await Promise.all(source.plan(chunks.keys(), Infinity).map((each) => each.run(signal)));
      expect(read.flat().filter((each) => each !== null)).toHaveLength(chunks.size);
    }
  });
});
