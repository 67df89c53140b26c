import { registerCases, stateMachineSuite } from '@smalti/compliance';
import { silentLogger } from '@smalti/core';
import { testCluster } from 'smalti/testing';
import { describe, expect, it } from 'vitest';
import { counter } from '../src/counter-machine.ts';

const cases = stateMachineSuite({
  abilities: ['snapshot'],
  create: counter,
  command: (random) => random.below(10),
  query: () => null,
});

registerCases({ describe, it }, 'the counter of the guide', cases);

it('lets a node catch up after its peers have compacted their logs', async () => {
  await using cluster = await testCluster({
    machine: counter,
    checkpoints: { keepBytes: 0 },
    logger: silentLogger,
  });
  const leader = cluster.node(await cluster.leader());
  const follower = cluster.ids.find((id) => cluster.node(id) !== leader) as string;
  cluster.crash(follower);
  for (const amount of [1, 2, 3]) {
    await leader.execute(amount);
    await cluster.run(leader.group.checkpoints.take());
    await cluster.advance(60_000);
  }

  const node = await cluster.restart(follower);

  expect(await node.query(null)).toBe(6);
  expect(node.group.status().sync?.last?.strategy).toBe('snapshot-sync');
});
