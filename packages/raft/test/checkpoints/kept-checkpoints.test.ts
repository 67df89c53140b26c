import { type ChunkName, cursor, type Manifest } from '@smalti/core';
import { Simulation } from '@smalti/simulator';
import { expect, it } from 'vitest';
import { KeptCheckpoints } from '../../src/checkpoints/kept-checkpoints.ts';
import { FakeChunkStore } from './support/fake-chunk-store.ts';

const [OWN, AGREED] = ['a', 'b'].map((digit) => digit.repeat(64)) as [ChunkName, ChunkName];

function manifest(index: number, root: ChunkName, agreed: boolean): Manifest {
  return { anchor: cursor(2, index), root, format: 1, bytes: 1, agreed };
}

it('a failed checkpoint is deleted, but not an agreed one that was installed at the same marker', async () => {
  const sim = new Simulation();
  const store = new FakeChunkStore(sim.node('n').ports.scheduler);
  const context = { note: () => {}, wake: () => {}, fail: () => {} };
  const kept = new KeptCheckpoints(
    store,
    context,
    () => {},
    () => false,
  );
  store.list = [manifest(10, OWN, false), manifest(20, OWN, false), manifest(30, OWN, false)];
  const look = async (): Promise<void> => {
    for (let i = 0; i < 5; i++) {
      kept.poll(sim.now);
      await sim.runFor(10);
    }
  };
  kept.agreed({ at: cursor(2, 10), root: OWN });
  kept.poll(sim.now);
  // The store is still busy with the checkpoint at 10, so these two `forget` calls are deferred.
  kept.scheduleDeletion(cursor(2, 20));
  kept.scheduleDeletion(cursor(2, 30));
  store.list = store.list.map((each) => (each.anchor.index === 20 ? manifest(20, AGREED, true) : each));
  await look();
  expect(store.list).toEqual([manifest(10, OWN, true), manifest(20, AGREED, true)]);
});
