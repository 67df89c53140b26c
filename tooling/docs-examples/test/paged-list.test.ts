import { testCluster } from 'smalti/testing';
import { expect, it, onTestFinished } from 'vitest';
import { boards } from '../src/react/boards.ts';
import { pagedList } from '../src/react/paged-list.ts';

const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from - i);

/** Shows two pages of 50 cards. A test may change the input of the pages' query through `edit`. */
async function showTwoPages(edit = (input: { board: string; after: string | null }) => input) {
  const cluster = await testCluster({ machine: boards });
  onTestFinished(() => cluster.close());
  const { commands, stores } = await cluster.connect();
  async function settle(calls: unknown[]): Promise<void> {
    await Promise.all(calls);
    await cluster.advance(1_000);
  }
  const save = (rank: number) => commands.save({ id: `${rank}`, board: 'a', title: `${rank}`, rank });
  const list = pagedList((cursors) => stores.cards(edit({ board: 'a', ...cursors })));
  const ranks = () => list.getSnapshot().data?.rows.map(([, { rank }]) => rank);
  const loadMore = () => settle([list.getSnapshot().data?.loadMore?.()]);
  const unsubscribe = list.subscribe(() => {});
  await settle(range(50, 50).map(save));
  const firstLoadMore = list.getSnapshot().data?.loadMore;
  await loadMore();
  return { list, settle, save, ranks, loadMore, firstLoadMore, unsubscribe };
}

it('keeps the pages touching while one grows, and starts again when it outgrows its bound', async () => {
  const { settle, save, ranks } = await showTwoPages();
  await settle(range(230, 180).map(save));
  expect(ranks()).toEqual(range(230, 220));
  await settle([save(231)]);
  expect(ranks()).toEqual(range(231, 20));
});

it('ignores the loadMore of a shorter list, has none at the end, and forgets its rows when it is unused', async () => {
  const { list, settle, ranks, loadMore, firstLoadMore, unsubscribe } = await showTwoPages();
  await loadMore();
  await settle([firstLoadMore?.()]);
  expect([ranks(), list.getSnapshot().data?.loadMore]).toEqual([range(50, 50), null]);
  unsubscribe();
  expect(list.getSnapshot().isLoading).toBe(true);
});

it('starts again when a cursor has become invalid', async () => {
  const { ranks } = await showTwoPages((input) => ({ ...input, after: input.after && 'of another index' }));
  expect(ranks()).toEqual(range(50, 20));
});

it('drops its rows when a store has failed, and its replacement is loading', () => {
  let notify = () => {};
  const storeWith = (snapshot: object) => ({
    snapshot,
    getSnapshot() {
      return this.snapshot as never;
    },
    subscribe(listener: () => void) {
      notify = listener;
      return () => {};
    },
  });
  let store = storeWith({ data: { rows: ['secret'], next: null } });
  const list = pagedList(() => store);
  list.subscribe(() => {});
  expect(list.getSnapshot().data?.rows).toEqual(['secret']);
  store.snapshot = { error: new Error('DENIED') };
  store = storeWith({ isLoading: true });
  notify();
  expect(list.getSnapshot().isLoading).toBe(true);
});
