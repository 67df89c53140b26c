import { testCluster } from 'smalti/testing';
import { expect, it, onTestFinished } from 'vitest';
import { boards } from '../src/react/boards.ts';
import { pagedList } from '../src/react/paged-list.ts';

const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from - i);

it('keeps the pages touching when one outgrows its bound, and when it shrinks again', async () => {
  const cluster = await testCluster({ machine: boards });
  onTestFinished(() => cluster.close());
  const { commands, stores } = await cluster.connect();
  async function settle(calls: unknown[]): Promise<void> {
    await Promise.all(calls);
    await cluster.advance(1_000);
  }
  const save = (rank: number) => commands.save({ id: `${rank}`, board: 'a', title: `${rank}`, rank });
  const list = pagedList((cursors) => stores.cards({ board: 'a', ...cursors }));
  const ranks = () => list.getSnapshot().data?.rows.map(([, { rank }]) => rank);
  const loadMore = () => settle([list.getSnapshot().data?.loadMore?.()]);
  list.subscribe(() => {});

  await settle(range(50, 50).map(save));
  await loadMore();
  expect(ranks()).toEqual(range(50, 40));

  // The first page ends after ten times its limit, and the second starts there.
  await settle(range(300, 250).map(save));
  expect(ranks()).toEqual(range(300, 220));
  await loadMore();
  expect(ranks()).toEqual(range(300, 240));

  await settle(range(300, 250).map((rank) => commands.remove(`${rank}`)));
  expect(ranks()).toEqual(range(50, 20));
  await loadMore();
  await loadMore();
  expect(ranks()).toEqual(range(50, 50));
  expect(list.getSnapshot().data?.loadMore).toBeNull();
});
