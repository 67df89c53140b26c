import { SmaltiError } from '@smalti/core';
import { MemoryArchive } from '@smalti/storage-memory';
import { describe, expect, it, vi } from 'vitest';
import { type ArchivedHistory, chunkArchive } from '../src/index.ts';
import { inspectLocation } from '../src/internal.ts';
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

/** Returns `ready` or `waits` after a leader's preparation, or the message of its failure. */
function prepare({ writer }: Leader): Promise<string> {
  return writer.prepare(signal).then(
    () => (writer.isReady ? 'ready' : 'waits'),
    ({ message }) => message,
  );
}

describe('the preparation of a leader', () => {
  const REFUSAL = expect.stringMatching(/layout 1.*a new archive location.*--archive-layout 2/);
  const OUTSIDE_OWN_FOLDERS = new RegExp(`^(?!\\w+/${CLUSTER}/)`);

  it('switches on request, and accepts only later checkpoints', async () => {
    const leader = await upgrade();
    expect([leader.writer.minCheckpointIndex, await prepare(leader)]).toEqual([Infinity, 'ready']);
    expect([leader.epochs.length, leader.writer.minCheckpointIndex]).toEqual([1, leader.commit]);
  });

  it('waits while a restarted leader has not applied the switch', async () => {
    const first = await upgrade();
    await first.save();
    const next = first.elect();
    next.stoppedAt = 5;
    expect([await prepare(next), next.epochs.length]).toEqual(['waits', 2]);
  });

  it.each([
    [[], 'ready'],
    [['v1/notes', 'log/access'], 'ready'],
    [[`v2/awaiting-${CLUSTER}-9`], 'ready'],
    [[`v1/${NEIGHBOUR}/a`], REFUSAL],
    [[`log/${NEIGHBOUR}/a`], REFUSAL],
    [[`v1/${CLUSTER}/a`], REFUSAL],
    [[`v1/${CLUSTER}/a`, `v2/awaiting-${CLUSTER}-9`], REFUSAL],
    [[`v1/${NEIGHBOUR}/a`, `v2/${NEIGHBOUR}/a`], 'ready'],
    [[`v1/${NEIGHBOUR}/a`, `v2/access-check-${NEIGHBOUR}`, `v2/awaiting-${NEIGHBOUR}-9`], REFUSAL],
  ])('judges the keys %j, also for a group that has switched elsewhere', async (keys, result) => {
    for (const hasSwitched of [false, true]) {
      const leader = new Leader();
      for (const key of keys) leader.archive.objects.set(key, Uint8Array.of(1));
      if (hasSwitched) await leader.switchLayout();
      expect(await prepare(leader)).toEqual(result);
    }
  });

  it('changes neither the log nor the location without a request, and inspects it again', async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    const keys = leader.keys();
    expect(await prepare(leader)).toEqual(REFUSAL);
    leader.write(1);
    await leader.writer.log.upload(signal);
    expect([leader.epochs, leader.keys()]).toEqual([[], keys]);
    leader.archive.objects.set(`v2/${NEIGHBOUR}/a`, Uint8Array.of(1));
    await leader.save();
    expect(await leader.verifiedRanges()).toEqual([[2, leader.commit]]);
  });

  it('ends a listing at the first key of layout 1', async () => {
    const leader = new Leader();
    leader.archive.list = async function* (prefix) {
      if (prefix !== 'v1/') return;
      yield { key: `v1/${NEIGHBOUR}/a`, bytes: 1 };
      throw new Error('the rest is too slow');
    };
    expect(await prepare(leader)).toEqual(REFUSAL);
  });

  it('needs no wider listing for a cluster with epochs in the location', async () => {
    const first = new Leader();
    await first.save();
    deny(first, OUTSIDE_OWN_FOLDERS, 'list');
    expect(await prepare(first.elect())).toBe('ready');
  });

  it('gives no verdict because the credentials fail for a moment', async () => {
    const first = new Leader();
    await first.save();
    const inspect = () => inspectLocation(first.createClient(), CLUSTER, BY_DEFAULT, signal);
    vi.spyOn(first.archive, 'list').mockImplementationOnce(() => {
      throw new SmaltiError('ARCHIVE_FAILED', 'access denied');
    });
    expect(await inspect()).toBeNull();
    vi.restoreAllMocks();
    deny(first, /^/, 'list');
    await expect(inspect()).rejects.toThrow('access denied');
  });

  it('fails without a request if the credentials cover only the folders of the cluster', async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    deny(leader, new RegExp(`^(?!(v1|log)/${CLUSTER})`), 'list');
    expect(await prepare(leader)).toMatch(/access denied.*let the nodes list all of it/);
    const { manifest } = leader.checkpoints.at(-1) as Checkpoint;
    const source = await chunkArchive(leader.client).open(CLUSTER, manifest.root, signal, () => {});
    expect(source.plan([manifest.root], Infinity)).toHaveLength(1);
  });

  it('succeeds on request if the credentials cover only the folders of the cluster', async () => {
    const leader = await upgrade();
    deny(leader, OUTSIDE_OWN_FOLDERS, 'list', 'get', 'put', 'delete');
    expect(await prepare(leader)).toBe('ready');
  });

  it.each(['put', 'get', 'list'] as const)('fails while the store refuses %s under v2/', async (method) => {
    const leader = await upgrade();
    const allow = deny(leader, /^v2\//, method);
    expect(await prepare(leader)).toMatch(/access denied.*the same permissions under v2\//);
    expect([leader.epochs, leader.keys(NEW_KEY)]).toEqual([[], []]);
    allow();
    expect([await prepare(leader), leader.keys(NEW_KEY)]).toEqual(['ready', []]);
  });

  it("leaves no key in the cluster's folder without a request, if its probe cannot clean up", async () => {
    const leader = await upgrade(undefined, BY_DEFAULT);
    leader.archive.objects.set(`v2/${NEIGHBOUR}/a`, Uint8Array.of(1));
    deny(leader, /^v2\//, 'get', 'delete');
    expect([await prepare(leader), leader.keys(`^v2/${CLUSTER}`)]).toEqual([
      expect.stringContaining('access denied'),
      [],
    ]);
  });

  it('succeeds in a store that refuses deletions', async () => {
    const leader = await upgrade();
    deny(leader, /^/, 'delete');
    expect(await prepare(leader)).toBe('ready');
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

  it.each([false, true])('joins old checkpoints that have no log (compacted: %s)', async (isCompacted) => {
    const released = new Leader(undefined, { isRequested: true });
    await released.backUp();
    released.lose('segments-1/');
    released.write(3);
    const start = released.checkpoint();
    if (isCompacted) released.compact();
    const leader = released.elect();
    const index = await leader.save();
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
      const original = new Leader(undefined, { isRequested: true });
      await original.backUp();
      const copy = original.elect('staging');
      const start = copy.checkpoint();
      copy.compact();
      original.write(end - original.commit, 10);
      await original.uploadLog();
      copy.write(5);
      const index = await copy.save();
      expect([start, index]).toEqual([5, 13]);
      expect(await copy.histories()).toHaveLength(2);
      expect(await copy.verifiedRanges()).toEqual([[index, copy.commit]]);
    },
  );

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
    await deposed.flush();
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
    expect(leader.writer.mayForgetOld).toBe(false);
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
      return leader.writer.mayForgetOld;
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
    for (await leader.check(); !leader.writer.mayForgetOld; await leader.check()) {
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
