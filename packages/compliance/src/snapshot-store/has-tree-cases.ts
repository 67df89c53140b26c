import type { ChunkName, SnapshotStore } from '@smalti/core';
import { check } from '../suite/expect.ts';
import { skip } from '../suite/skip.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { type Checkpoint, checkpoint } from './checkpoints.ts';

/** Asserts that `hasTree` is false for each missing chunk of a checkpoint, and for the root above it. */
function expectNoFalseClaim(store: SnapshotStore, { manifest, chunks }: Checkpoint, when: string): void {
  for (const name of chunks.keys()) {
    if (store.has(name)) continue;
    const isClaimed = store.hasTree?.(name) || store.hasTree?.(manifest.root);
    check(!isClaimed, `hasTree must be false at and above chunk ${name}, which is missing ${when}`);
  }
}

/** Cases for the optional method `hasTree`. They are skipped for a store without the method. */
export const hasTreeCases: readonly SnapshotStoreCase[] = [
  {
    id: 'has-tree',
    title: 'if it has hasTree, returns false above a chunk that was never put, or was collected',
    async run(fixture) {
      const store = await fixture.open();
      if (store.hasTree === undefined) skip('the store has no hasTree');
      const tree = checkpoint(1);
      await fixture.put(store, new Map([...tree.chunks].slice(1)));
      expectNoFalseClaim(store, tree, 'before it is put');
      await fixture.save(store, tree);
      const lease = store.lease(null, Number.MAX_SAFE_INTEGER);
      await fixture.put(store, new Map([...tree.chunks].filter(([name]) => name === tree.manifest.root)));
      await fixture.drop(store, tree);
      await fixture.waitForGc();
      expectNoFalseClaim(store, tree, 'after garbage collection');
      lease.release();
    },
  },
  {
    id: 'has-tree-damage',
    title: 'if it has hasTree, returns false above a chunk that a read has found damaged',
    requires: ['damage'],
    async run(fixture) {
      const store = await fixture.open();
      if (store.hasTree === undefined) skip('the store has no hasTree');
      const tree = checkpoint(1);
      await fixture.save(store, tree);
      const [name, bytes] = [...tree.chunks][0] as [ChunkName, Uint8Array];
      await fixture.harness.damage(bytes);
      await fixture.get(store, name);
      expectNoFalseClaim(store, tree, 'after damage');
    },
  },
];
