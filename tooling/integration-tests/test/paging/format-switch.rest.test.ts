import { type Manifest, SmaltiError, type StoreCallback } from '@smalti/core';
import { type CheckpointFormat, decodeRoot, nameOfChunk } from '@smalti/core/checkpoint';
import { simHasher } from '@smalti/simulator';
import { describe, expect, it, vi } from 'vitest';
import { Cluster, type Options, slowDown } from './counters-cluster.ts';

const PAGED = { paging: { cacheBytes: 0, overlayBytes: 4096 } };
const ROWS = 400;

class SwitchingCluster extends Cluster {
  /** The nodes whose stores do not declare `checkpointVersion` at their next start. */
  readonly oldStores = new Set(['n3']);
  /** The free bytes that the store of n3 reports, or the error of its measurement. */
  freeSpace: number | SmaltiError = 2 ** 30;
  freeSpaceOfN2 = 2 ** 30;

  override joinOptions(id: string) {
    const options = super.joinOptions(id);
    if (this.oldStores.has(id)) Object.assign(this.store(id), { checkpointVersion: undefined });
    const measureFreeSpace = (done: StoreCallback<number>): void => {
      const free = id === 'n2' ? this.freeSpaceOfN2 : this.freeSpace;
      if (typeof free === 'number') done(null, free);
      else done(free, 0);
    };
    if (id === 'n2' || id === 'n3') Object.assign(this.store(id), { measureFreeSpace });
    return options;
  }

  /** Returns the format of a node's newest agreed checkpoint. */
  format(id = 'n1'): CheckpointFormat {
    const store = this.store(id);
    const { root } = store.manifests().findLast(({ agreed }) => agreed) as Manifest;
    return decodeRoot(store.getNow(root) as Uint8Array).format;
  }

  async reboot(id: string): Promise<void> {
    this.kill(id);
    await this.boot(id);
  }

  async startConversion(): Promise<void> {
    this.oldStores.clear();
    await this.reboot('n3');
    expect(
      await this.runUntil(() => this.running.every(({ id }) => this.format(id).version === 2), 20_000),
    ).toBe(true);
    expect(this.format().unconverted).toBeDefined();
  }

  async expectConverted(total = ROWS): Promise<void> {
    expect(await this.runUntil(() => this.format().unconverted === undefined, 30_000)).toBe(true);
    await this.expectHealthy(total);
    expect(this.format().version).toBe(2);
  }
}

/** Returns a cluster with a checkpoint of format 1, which the store of n3 keeps from being converted. */
async function setUp(options: (id: string) => Options = () => PAGED): Promise<SwitchingCluster> {
  const cluster = await new SwitchingCluster(3, options).ready();
  await cluster.add(0, ROWS);
  await cluster.checkpoint();
  await cluster.sim.runFor(3_000);
  expect(cluster.format().version).toBe(1);
  return cluster;
}

describe('the conversion to checkpoint format 2', () => {
  it('ends in an idle group with one paged member, in several steps, and then causes no more checkpoints', async () => {
    const cluster = await setUp((id) => (id === 'n3' ? PAGED : {}));
    const count = () => new Set(cluster.committedCheckpoints.map(({ root }) => root)).size;
    const before = count();
    await cluster.startConversion();
    await cluster.expectConverted();
    const after = count();
    expect(after - before).toBeGreaterThan(4);
    await cluster.sim.runFor(5_000);
    expect(count()).toBe(after);
  });

  it.each([['n3'], ['n1', 'n2', 'n3']].map((ids) => ({ ids })))(
    'repeats a step that fails on $ids in an idle group, with backoff',
    async ({ ids }) => {
      const cluster = await setUp();
      await cluster.startConversion();
      const captures = ids.map((id) =>
        vi.spyOn(cluster.member(id).machine, 'createSnapshot').mockImplementation(() => {
          throw new Error('out of memory');
        }),
      );
      // The step fails at once, and again after 5 and 15 seconds.
      await cluster.sim.runFor(25_000);
      expect(captures[0]).toHaveBeenCalledTimes(3);
      for (const capture of captures) capture.mockRestore();
      await cluster.expectConverted();
    },
  );

  it('does not start if no member pages', async () => {
    const cluster = await setUp(() => ({}));
    cluster.oldStores.clear();
    await cluster.reboot('n3');
    await cluster.untilServing('n3');
    await cluster.expectHealthy(ROWS);
    expect(cluster.format().version).toBe(1);
  });

  it.each([
    { paged: 'n3', warnings: 1 },
    { paged: 'n1', warnings: 0 },
  ])(
    'starts only once n3 has disk space for the whole state, if $paged pages',
    async ({ paged, warnings }) => {
      const cluster = await setUp((id) => (id === paged ? PAGED : {}));
      const { bytes } = cluster.store('n3').manifests().at(-1) as Manifest;
      cluster.freeSpace = bytes;
      cluster.oldStores.clear();
      await cluster.reboot('n3');
      await cluster.sim.runFor(12_000);
      await cluster.expectHealthy(ROWS);
      expect(cluster.format().version).toBe(1);
      expect(cluster.logs.filter((text) => text.includes('waits for disk space'))).toHaveLength(warnings);
      await cluster.sim.runFor(3_000);
      cluster.freeSpace = 3 * bytes;
      expect(await cluster.runUntil(() => cluster.format().version === 2, 7_000)).toBe(true);
      await cluster.expectConverted(ROWS + 1);
    },
  );

  it.each(['n3', 'n1'])('pauses while n3 lacks disk space for a step, if %s pages', async (paged) => {
    const cluster = await setUp((id) => (id === paged ? PAGED : {}));
    await cluster.startConversion();
    cluster.freeSpace = 4096;
    await cluster.sim.runFor(2_000);
    const partial = cluster.format();
    await cluster.sim.runFor(10_000);
    await cluster.expectHealthy(ROWS);
    expect(cluster.format()).toEqual(partial);
    expect(cluster.logs.join()).toContain('waits for disk space');
    cluster.freeSpace = 2 ** 30;
    await cluster.expectConverted(ROWS + 1);
  });

  it.each(['during', 'after'])(
    'keeps its format and compacts the log under a leader that restarts without disk space %s it',
    async (phase) => {
      const cluster = await setUp();
      await cluster.startConversion();
      if (phase === 'after') await cluster.expectConverted();
      cluster.freeSpace = 4096;
      await cluster.reboot('n3');
      await cluster.sim.runFor(3_000);
      const format = cluster.format();
      expect(format.unconverted === undefined).toBe(phase === 'after');
      await cluster.sim.complete((await cluster.untilLeader()).group.members.transfer('n3'));
      const pruned = () => cluster.member('n3').group.status().checkpoints?.pruned ?? 0;
      const before = pruned();
      for (let i = 0; i < 3; i++) {
        await cluster.add(0, 20);
        await cluster.checkpoint();
      }
      await cluster.expectHealthy(ROWS + 60 + (phase === 'after' ? 1 : 0));
      expect(cluster.running.map(({ id }) => cluster.format(id))).toEqual([format, format, format]);
      expect(pruned()).toBeGreaterThan(before);
    },
  );

  it('notices disk space that was lost while the idle group waited for another member', async () => {
    const cluster = await setUp();
    cluster.oldStores.clear();
    cluster.freeSpaceOfN2 = 4096;
    await cluster.reboot('n2');
    await cluster.reboot('n3');
    await cluster.sim.runFor(5_000);
    await cluster.sim.complete((await cluster.untilLeader()).group.members.transfer('n1'));
    await cluster.sim.runFor(10_000);
    cluster.freeSpace = 4096;
    await cluster.sim.runFor(10_000);
    cluster.freeSpaceOfN2 = 2 ** 30;
    await cluster.sim.runFor(10_000);
    expect(cluster.format().version).toBe(1);
    cluster.freeSpace = 2 ** 30;
    expect(await cluster.runUntil(() => cluster.format().version === 2, 7_000)).toBe(true);
  });

  it('does not wait for a store that fails to measure its space', async () => {
    const cluster = await setUp();
    cluster.freeSpace = new SmaltiError('STORAGE_FAILED', 'statfs is not supported');
    await cluster.startConversion();
    await cluster.expectConverted();
  });

  it('waits for a learner', async () => {
    const cluster = await setUp();
    cluster.oldStores.add('n4');
    await cluster.boot('n4', { peers: {}, join: ['n1'], preference: 'observer' });
    await cluster.untilServing('n4');
    cluster.oldStores.delete('n3');
    await cluster.reboot('n3');
    await cluster.untilServing('n3');
    await cluster.sim.runFor(3_000);
    await cluster.expectHealthy(ROWS);
    expect(cluster.format().version).toBe(1);
  });

  it('waits for a member that is down while checkpoints go on, and survives a restart of all members', async () => {
    const cluster = await setUp();
    await cluster.startConversion();
    cluster.kill('n3');
    await cluster.sim.runFor(3_000);
    const partial = cluster.format();
    for (const id of ['n1', 'n2']) await cluster.reboot(id);
    await cluster.add(0, ROWS);
    await cluster.checkpoint();
    expect(cluster.format()).toEqual(partial);
    await cluster.boot('n3');
    await cluster.expectConverted(2 * ROWS);
  });
});

describe('after the switch, a store without checkpointVersion', () => {
  const REFUSAL = /has format 2, but the checkpoint store \S+ supports up to 1.*checkpointVersion/;

  it('is refused at the start', async () => {
    const cluster = await setUp();
    await cluster.startConversion();
    cluster.oldStores.add('n3');
    await expect(cluster.reboot('n3')).rejects.toMatchObject({
      code: 'STORAGE_VERSION',
      message: expect.stringMatching(REFUSAL),
    });
  });

  it('writes no checkpoint for a marker of format 2', async () => {
    const cluster = await new SwitchingCluster(1, () => PAGED).ready();
    await cluster.add(0, 1);
    // The marker is in the log, but the node ends before it has stored the checkpoint.
    slowDown(cluster, 'n1', 'commit', 60_000);
    cluster
      .member('n1')
      .group.checkpoints.take()
      .catch(() => {});
    await cluster.sim.runFor(1_000);
    cluster.oldStores.add('n1');
    await cluster.reboot('n1');
    await cluster.sim.runFor(3_000);
    expect(cluster.logs.join('\n')).toMatch(REFUSAL);
    expect(cluster.store('n1').manifests()).toEqual([]);
  });

  it('installs no checkpoint of format 2', async () => {
    const cluster = await setUp();
    await cluster.startConversion();
    await cluster.expectConverted();
    cluster.oldStores.add('n4');
    await cluster.boot('n4', { peers: {}, join: ['n1'] });
    await cluster.sim.runFor(5_000);
    expect(cluster.logs.join('\n')).toMatch(REFUSAL);
    expect(cluster.store('n4').manifests()).toEqual([]);
  });
});

it('a node refuses an intact checkpoint of a later format, and does not take it for damage', async () => {
  const cluster = await setUp();
  const { data } = cluster.store('n1');
  const { parts, manifests } = data;
  const newest = manifests.at(-1) as Manifest;
  const bytes = (parts.get(newest.root) as Uint8Array).with(1, 3);
  const root = nameOfChunk(bytes, simHasher);
  parts.set(root, bytes);
  data.manifests = manifests.with(-1, { ...newest, root, format: 3 });
  await expect(cluster.reboot('n1')).rejects.toMatchObject({
    code: 'STORAGE_VERSION',
    message: expect.stringMatching(/it has format 3.*upgrade this node/),
  });
});
