import { expect, it } from 'vitest';
import { defineService, mapOf } from '../src/index.ts';
import { testCluster } from '../src/testing.ts';

/** A map of this size is too large to be sorted for a read, so an index that is not trusted would refuse. */
const ROWS = 2_001;

const machine = defineService({
  name: 'example.com/ranks',
  state: { cards: mapOf<{ rank: number }>().index('byRank', ['rank']) },
  commands: {
    fill({ cards }, count: number) {
      for (let rank = 0; rank < count; rank++) cards.set(`${rank}`, { rank });
    },
    count: ({ cards }) => cards.by.byRank.where().count(),
  },
  queries: { count: ({ cards }) => cards.by.byRank.where().count() },
});

it('keeps its indexes usable through a start from a checkpoint, and through an election', async () => {
  await using cluster = await testCluster({ machine });
  const leader = await cluster.leader();
  const follower = cluster.ids.find((id) => id !== leader) as string;
  await cluster.node(leader).commands.fill(ROWS);
  await cluster.node(leader).group.checkpoints.take();
  await cluster.advance(1_000);
  cluster.crash(follower);
  await cluster.restart(follower);
  expect(await cluster.node(follower).queries.count()).toBe(ROWS);
  // This command reaches the next leader before a rebuild could end.
  cluster.crash(leader);
  expect(await cluster.node(follower).commands.count()).toBe(ROWS);
});
