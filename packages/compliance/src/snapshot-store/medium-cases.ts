import type { StoreCallback } from '@smalti/core';
import { SimRandom } from '@smalti/simulator';
import { blame, check, failsWith, same } from '../suite/expect.ts';
import { checkRefusalOfDamage } from '../suite/refusal.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, checkpoint } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

/** Cases for a medium that loses data, fails, fills up or corrupts data. */
export const mediumCases: readonly SnapshotStoreCase[] = [
  {
    id: 'reopen',
    title: 'keeps its data when it is reopened',
    requires: ['reopen'],
    async run(fixture) {
      let store = await fixture.open();
      const [first, second] = [checkpoint(10), checkpoint(20)];
      await fixture.save(store, first);
      await fixture.save(store, second);
      await fixture.commit(store, { ...second.manifest, agreed: true });
      await fixture.drop(store, first);
      for (let i = 0; i < 3; i++) {
        await fixture.close(store);
        store = await fixture.open();
        fixture.expectManifests(store, [{ ...second.manifest, agreed: true }]);
        await fixture.expectComplete(store, second);
        await fixture.expectCollected(store, first, 'a restart', second);
        await fixture.expectComplete(store, second);
      }
    },
  },
  {
    id: 'crash',
    title: 'keeps every committed checkpoint complete after crashes, and no dropped one',
    requires: ['crash'],
    seeded: true,
    run: runRandomCrashes,
  },
  {
    id: 'full',
    title: 'rejects writes when full, still serves reads, and resumes when space is free',
    requires: ['full'],
    async run(fixture) {
      const store = await fixture.open();
      const kept = checkpoint(10);
      await fixture.save(store, kept);
      await fixture.harness.fill();
      const lease = store.lease(null, Number.POSITIVE_INFINITY);
      let full: unknown = null;
      for (let i = 0; full === null && i < 200; i++) {
        try {
          await fixture.put(store, checkpoint(20, 1000 + i, 1000).chunks);
        } catch (error) {
          full = error;
        }
      }
      check(
        (full as { code?: string } | null)?.code === 'STORAGE_FULL',
        `a full store failed with ${String(full)}, but must undo the write and fail with STORAGE_FULL`,
      );
      check(
        (full as { retryable?: boolean }).retryable === true,
        '`STORAGE_FULL` is not marked as retryable',
      );
      await fixture.expectComplete(store, kept);
      await fixture.harness.free();
      await fixture.save(store, checkpoint(20));
      await fixture.expectComplete(store, checkpoint(20));
      lease.release();
    },
  },
  {
    id: 'failure',
    title: 'fails permanently when its medium fails, and keeps completed writes after a restart',
    requires: ['failure', 'crash'],
    async run(fixture, seed) {
      const store = await fixture.open();
      const kept = checkpoint(10);
      await fixture.save(store, kept);
      await fixture.harness.breakDown();
      const { chunks } = checkpoint(20, 77);
      await failsWith(fixture.put(store, chunks), 'STORAGE_FAILED', 'a put on a medium that fails');
      await failsWith(fixture.commit(store, kept.manifest), 'STORAGE_FAILED', 'a commit after a failure');
      await failsWith(fixture.put(store, new Map()), 'STORAGE_FAILED', 'a put after a failure');
      await fixture.harness.crash(seed);
      await fixture.expectComplete(await fixture.open(), kept);
    },
  },
  {
    id: 'lock',
    title: 'cannot be opened twice at the same time',
    requires: ['lock'],
    async run(fixture) {
      const store = await fixture.open();
      await blame('the store does not lock its data: take the lock before the first read', async () => {
        await failsWith(fixture.open(), 'STORAGE_LOCKED', 'a second opening');
      });
      await fixture.save(store, checkpoint(1));
      await fixture.close(store);
      await fixture.close(await fixture.open());
    },
  },
  {
    id: 'damage',
    title: 'detects a damaged chunk on read, reports it as missing, and accepts it again',
    requires: ['damage'],
    async run(fixture) {
      const store = await fixture.open();
      const kept = checkpoint(10);
      await fixture.save(store, kept);
      const lease = store.lease(kept.manifest.root, Number.POSITIVE_INFINITY);
      for (const [name, bytes] of kept.chunks) {
        await fixture.harness.damage(bytes);
        same(await fixture.get(store, name), null, `chunk ${name}, which is damaged`);
        same(store.has(name), false, '`has` of a chunk that was found damaged');
        await fixture.put(store, new Map([[name, bytes]]));
      }
      await fixture.commit(store, kept.manifest);
      await fixture.expectComplete(store, kept);
      lease.release();
    },
  },
  {
    id: 'refusal',
    title: 'changes no file when it refuses damaged data, and refuses it again at the next start',
    requires: ['files', 'crash'],
    seeded: true,
    async run(fixture, seed) {
      const store = await fixture.open();
      await fixture.save(store, checkpoint(10));
      await fixture.save(store, checkpoint(20));
      await fixture.harness.crash(seed);
      await checkRefusalOfDamage(fixture.harness, seed, async () => {
        try {
          await fixture.open();
        } finally {
          await fixture.harness.crash(seed);
        }
      });
    },
  },
];

/** Runs random operations and random crashes on one medium, several times. */
async function runRandomCrashes(fixture: SnapshotStoreFixture, seed: number): Promise<void> {
  const random = new SimRandom(`crash ${seed}`);
  const known = new Map<number, Checkpoint>();
  /** The checkpoints that must exist, and those that may or may not exist. */
  const certain = new Set<number>();
  const uncertain = new Set<number>();
  const errors: Error[] = [];
  /** Submits a change that must succeed. */
  const submitChecked = (submit: (done: StoreCallback) => void, completed: () => void): void =>
    submit((error) => (error === null ? completed() : errors.push(error)));
  for (let life = 0, index = 1; life < 6; life++) {
    const store = await fixture.open();
    for (const { anchor, root } of store.manifests()) {
      const found = known.get(anchor.index);
      check(
        found?.manifest.root === root,
        `after a crash, the store has a checkpoint at ${anchor.index} that was never committed`,
      );
      check(
        certain.has(anchor.index) || uncertain.has(anchor.index),
        `the dropped checkpoint at ${anchor.index} is back after a crash: make a removal durable before it completes`,
      );
      certain.add(anchor.index);
    }
    uncertain.clear();
    await blame(
      'a crash loses committed data: sync each write before it completes, and write a manifest after its chunks',
      async () => {
        for (const each of certain) await fixture.expectComplete(store, known.get(each) as Checkpoint);
      },
    );
    const lease = store.lease(null, Number.POSITIVE_INFINITY);
    for (let i = random.below(5); i >= 0; i--, index++) {
      const next = checkpoint(index, random.below(1000), 40);
      known.set(index, next);
      for (const chunk of splitInHalf(next.chunks)) {
        submitChecked(
          (done) => store.put(chunk, done),
          () => {},
        );
      }
      const at = index;
      uncertain.add(at);
      submitChecked(
        (done) => store.commit(next.manifest, done),
        () => {
          certain.add(at);
          uncertain.delete(at);
        },
      );
      const old = [...certain][0];
      if (old !== undefined && random.chance(0.4)) {
        certain.delete(old);
        uncertain.add(old);
        const { anchor } = (known.get(old) as Checkpoint).manifest;
        submitChecked(
          (done) => store.drop(anchor, done),
          () => uncertain.delete(old),
        );
      }
      await fixture.harness.pass(random.below(60));
      if (random.chance(0.3)) await fixture.harness.wait(random.below(5000));
    }
    await fixture.harness.crash(random.below(1e9));
    check(errors.length === 0, `a change failed: ${String(errors[0])}`);
    lease.release();
  }
}

function splitInHalf<K, V>(map: ReadonlyMap<K, V>): Map<K, V>[] {
  const all = [...map];
  const middle = Math.floor(all.length / 2);
  return [new Map(all.slice(0, middle)), new Map(all.slice(middle))];
}
