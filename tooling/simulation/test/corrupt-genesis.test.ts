import { expect, it } from 'vitest';
import { flipBits, pickChunkBits } from '../src/faults/corrupt-chunk.ts';
import { BusyWorld } from './busy-world.ts';

it.each([
  ['from its log', false],
  ['from its own record, if the log has other members by now', true],
])('a node whose checkpoints have lost the genesis entry starts with its state, %s', async (_, changes) => {
  const busy = new BusyWorld();
  const { world } = busy;
  const node = world.member('n2');
  await busy.until(() => world.oracle.checkpoints.newestAgreed('n2') !== null);
  if (changes) {
    const { leader } = world;
    leader?.live?.members
      .change([{ type: 'demote', node: leader.id === 'n5' ? 'n4' : 'n5' }])
      .catch(() => {});
  }
  const isCut = (): boolean => {
    const { base, configurations } = world.oracle.mirror('n2');
    const newest = configurations.at(-1)?.index ?? 0;
    return base.index >= newest && (!changes || newest > 1);
  };
  await busy.until(isCut);
  // The log compaction becomes durable a little later.
  const { commitIndex } = world.oracle;
  await busy.until(() => world.oracle.commitIndex > commitIndex + 150);
  expect(flipBits(node, pickChunkBits(node.sim.disk, busy.findGenesisChunk('n2'), 1))).toBe(true);
  world.kill(node);
  world.boot(node);
  const since = world.timeline.length;
  await busy.until(() => (node.live?.status().applied.index ?? 0) > 0);
  const output = world.timeline.slice(since).map(({ what }) => what);
  expect(world.oracle.mirror('n2').base.index).toBeGreaterThan(0);
  expect(output).toContainEqual(expect.stringContaining('n2 has the state of a checkpoint'));
  expect(output).not.toContainEqual(expect.stringContaining('has no state'));
});
