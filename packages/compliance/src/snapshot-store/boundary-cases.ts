import type { SnapshotStore } from '@smalti/core';
import { BOUNDARIES } from '../suite/boundaries.ts';
import { blame } from '../suite/expect.ts';
import type { SnapshotStoreCase } from './case-list.ts';
import { checkpoint } from './checkpoints.ts';
import type { SnapshotStoreFixture } from './fixture.ts';

/**
 * Commits a checkpoint on each side of every boundary, and drops the lower ones. `restart` runs before each
 * check.
 */
async function crossBoundaries(
  fixture: SnapshotStoreFixture,
  restart: (store: SnapshotStore) => Promise<SnapshotStore>,
): Promise<void> {
  const all = BOUNDARIES.flatMap((at) => [at - 1, at].map((index) => checkpoint(index, 1, 1, index + 1)));
  let store = await fixture.open();
  for (const each of all) await fixture.save(store, each);
  store = await restart(store);
  await blame(
    'the store sorts or truncates indices or terms wrongly: order manifests by number and not as text, and keep every safe integer',
    async () =>
      fixture.expectManifests(
        store,
        all.map(({ manifest }) => manifest),
      ),
  );
  for (const each of all.filter((_, i) => i % 2 === 0)) await fixture.drop(store, each);
  store = await restart(store);
  const kept = all.filter((_, i) => i % 2 === 1);
  fixture.expectManifests(
    store,
    kept.map(({ manifest }) => manifest),
  );
  for (const each of kept) await fixture.expectComplete(store, each);
}

/** Cases for indices whose keys are easily confused: large ones, and those with equal first digits. */
export const boundaryCases: readonly SnapshotStoreCase[] = [
  {
    id: 'similar-indices',
    title: 'drops only the given checkpoint, although the indices of others start with the same digits',
    requires: ['reopen'],
    async run(fixture) {
      let store = await fixture.open();
      let kept = [1, 9, 92, 920, 9200].map((index) => checkpoint(index, index, 1));
      for (const each of kept) await fixture.save(store, each);
      for (const dropped of kept.filter(({ manifest }) => [9, 920].includes(manifest.anchor.index))) {
        await fixture.drop(store, dropped);
        kept = kept.filter((each) => each !== dropped);
        await fixture.close(store);
        await blame(
          `the store removes or reads by prefix or by range: match each key exactly. After the drop of checkpoint ${dropped.manifest.anchor.index} and a restart`,
          async () => {
            store = await fixture.open();
            for (const each of kept) await fixture.expectComplete(store, each);
          },
        );
      }
    },
  },
  {
    id: 'large-indices',
    title: 'keeps its manifests in order where indices and terms cross powers of ten, 2^16 and 2^32',
    run: (fixture) => crossBoundaries(fixture, async (store) => store),
  },
  {
    id: 'reopen-large-indices',
    title: 'keeps manifests with large indices and terms in order when it is reopened',
    requires: ['reopen'],
    run: (fixture) => crossBoundaries(fixture, (store) => fixture.close(store).then(() => fixture.open())),
  },
];
