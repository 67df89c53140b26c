import type { Anchor, ChunkName } from '@smalti/core';
import { expect, it } from 'vitest';
import { DamageWatch } from '../../src/checkpoints/damage-watch.ts';
import { CheckpointerWorld } from './support/checkpointer-world.ts';

/**
 * Returns a watch on a store with one agreed checkpoint of several chunks. The test makes the store's reports
 * itself.
 */
async function watchCheckpoint() {
  const world = new CheckpointerWorld(1, { everyEntries: 10 });
  for (let i = 0; i < 10; i++) world.command(`${i}`.repeat(2_000));
  await world.sim.runFor(2_000);
  const { store, node, announced } = world.at(0);
  const checkpoint = announced[0] as Anchor;
  const incomplete: ChunkName[] = [];
  let report = (): void => {};
  store.onDamage = (listener) => {
    report = listener;
  };
  const watch = new DamageWatch({
    context: { platform: node.ports as never, wake() {} },
    store,
    readsLeaves: true,
    newest: () => checkpoint,
    onIncomplete: (_, chunk) => incomplete.push(chunk),
  });
  const pollFor = async (seconds: number): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      watch.poll(node.ports.clock.now());
      await world.sim.runFor(1_000);
    }
  };
  return { store, root: checkpoint.root, watch, incomplete, report, pollFor };
}

it('a check of a whole checkpoint reports nothing, and is not repeated', async () => {
  const { watch, incomplete, report, pollFor } = await watchCheckpoint();
  report();
  await pollFor(1);
  expect([incomplete, watch.isUnverified, watch.poll(0)]).toEqual([[], false, Number.POSITIVE_INFINITY]);
});

it('damage that is reported during a check is found, even in a chunk that the check has passed', async () => {
  const { store, root, watch, incomplete, report, pollFor } = await watchCheckpoint();
  const get = store.get.bind(store);
  store.get = (name, done) => {
    // The check reads the root first. The store reports a lost chunk only once.
    if (name !== root && store.data.parts.delete(root)) report();
    get(name, done);
  };
  report();
  await pollFor(1);
  expect([store.has(root), incomplete]).toEqual([false, []]);
  await pollFor(15);
  expect([incomplete, watch.isUnverified]).toEqual([[root], true]);
});
