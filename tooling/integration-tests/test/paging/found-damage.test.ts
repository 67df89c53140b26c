import type { ChunkName } from '@smalti/core';
import { describe, expect, it } from 'vitest';
import { Cluster, type Options, PAGING } from './counters-cluster.ts';

/**
 * Returns an idle group with two checkpoints that share no leaf, and the store of a follower, or of the sole
 * voter.
 */
async function idleCluster(size: number, options: Options = {}) {
  const cluster = await new Cluster(size, () => options).ready();
  await cluster.add(0, 300);
  const older = await cluster.checkpoint();
  await cluster.add(0, 300);
  const newest = await cluster.checkpoint();
  const store = cluster.store(size === 1 ? 'n1' : (await cluster.followers())[0].id);
  /** Damages the chunks, and reads only the first, as a backup would. */
  const rot = (chunks: readonly ChunkName[]): void => {
    for (const name of chunks) store.data.parts.set(name, new Uint8Array(9));
    store.get(chunks[0] as ChunkName, () => {});
  };
  const warnings = () => cluster.logs.filter((text) => text.includes('writing a new checkpoint')).length;
  return { cluster, store, older, newest, rot, warnings };
}

describe('damage that a reader of the store finds', () => {
  it.each([
    { size: 1, isPaged: false },
    { size: 3, isPaged: false },
    { size: 3, isPaged: true },
  ])('is repaired in an idle group with %o', async ({ size, isPaged }) => {
    const { cluster, store, newest, rot, warnings } = await idleCluster(
      size,
      isPaged ? { paging: PAGING } : {},
    );
    rot(newest.slice(0, 2));
    await cluster.sim.runFor(4_000);
    expect(newest.filter((name) => store.getNow(name) === null)).toEqual([]);
    await cluster.sim.runFor(20_000);
    expect(warnings()).toBe(1);
    await cluster.expectHealthy(600);
  });

  it('keeps the last whole checkpoint until the replacement is verified', async () => {
    const { cluster, store, newest, rot } = await idleCluster(1);
    const [whole, damaged] = store.manifests();
    const reused = newest[1] as ChunkName;
    // The lost root hides the damaged leaf from the first check.
    rot([damaged?.root as ChunkName, reused]);
    await cluster.sim.runFor(3_000);
    expect(store.data.parts.get(reused)).toHaveLength(9);
    expect(store.manifests()).toEqual([whole, expect.anything(), expect.anything()]);
    await cluster.sim.runFor(30_000);
    expect(store.getNow(reused)).not.toBeNull();
    expect(store.manifests()).toHaveLength(2);
    await cluster.expectHealthy(600);
  });

  it('leaves a paged voter without a connected peer serving, although all its checkpoints have lost the chunk', async () => {
    const { cluster, newest, rot } = await idleCluster(1, { paging: PAGING });
    await cluster.boot('n2', { peers: undefined as never, join: ['n1'], preference: 'observer' });
    await cluster.untilServing('n2');
    cluster.kill('n2');
    await cluster.add(0, 1);
    await cluster.checkpoint();
    rot(newest.slice(-1));
    await cluster.sim.runFor(20_000);
    expect(cluster.logs).toContainEqual(expect.stringContaining('no connected member has a copy'));
    expect(cluster.member('n1').group.status().checkpoints?.diverged).toBeNull();
    await cluster.add(0, 1);
  });

  it('causes no checkpoint if the newest has only an I/O error', async () => {
    const { cluster, store, older, newest, rot, warnings } = await idleCluster(1);
    const [before, get] = [store.manifests(), store.get.bind(store)];
    store.get = (name, done) => get(name, (error, bytes) => done(error, name === newest[0] ? null : bytes));
    rot(older);
    await cluster.sim.runFor(20_000);
    expect([store.manifests(), warnings()]).toEqual([before, 0]);
  });

  it('causes few checkpoints if it keeps coming back', async () => {
    const { cluster, newest, rot, warnings } = await idleCluster(1);
    for (let second = 0; second < 60; second++) {
      rot(newest.slice(0, 1));
      await cluster.sim.runFor(1_000);
    }
    expect(warnings()).toBeGreaterThan(1);
    expect(warnings()).toBeLessThan(6);
  });
});
