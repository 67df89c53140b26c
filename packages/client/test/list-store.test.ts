import { RejectCommand, SmaltiError } from '@smalti/core';
import { encodeCall, orderedValueCodec } from '@smalti/machine/internal';
import { describe, expect, it, vi } from 'vitest';
import type { Cursors, ListPage } from '../src/list-store.ts';
import { encodeNodeFrame, type OutgoingReply, toWireFailure } from '../src/protocol/frames.ts';
import { ServiceClient } from '../src/service-client.ts';
import { advance, ScriptedNodes } from './scripted-nodes.ts';

type Input = Cursors & { board?: string };
type Queries = { numbers(state: unknown, input: Input): ListPage<number> };

const INPUT_OFFSET = encodeCall({ name: 'numbers', input: new Uint8Array() }).length;
const PAGE_ROWS = 2;
const MAX_PINNED_ROWS = 4;
const LOADING = { data: undefined, error: undefined, isLoading: true };
const tens = (count: number) => Array.from({ length: count }, (_, at) => 10 * (at + 1));
const rejection = (reason: string) =>
  new SmaltiError('REJECTED', reason, { cause: new RejectCommand(reason) });

/** Scripted nodes that serve pages of sorted numbers. A cursor is the last number of a page. */
class PagingNodes extends ScriptedNodes {
  numbers = tens(10);
  /** Returns a page, or throws the rejection of the query. */
  query = (input: Input): unknown => this.page(input);
  /** Returns true if the nodes leave this page unanswered. */
  withholds = (_input: Input): boolean => false;
  /** The inputs of the open subscriptions, by their ids. */
  readonly inputs = new Map<number, Input>();

  override respond = ({ id, observe, cancel }: ScriptedNodes['requests'][number]) => {
    if (cancel) this.inputs.delete(id);
    if (observe == null) return undefined;
    const input = orderedValueCodec.decode(observe.slice(INPUT_OFFSET)) as Input;
    this.inputs.set(id, input);
    return this.withholds(input) ? undefined : this.#answer(input);
  };

  page({ after, until }: Input): ListPage<number> {
    const all = this.numbers.filter((each) => each > Number(after ?? 0) && each <= Number(until ?? Infinity));
    const rows = all.toSorted((a, b) => a - b).slice(0, until === undefined ? PAGE_ROWS : MAX_PINNED_ROWS);
    return { rows, next: rows.length < all.length ? String(rows.at(-1)) : (until ?? null) };
  }

  /** Replaces the numbers, and sends all pages in one frame. */
  async write(numbers = this.numbers): Promise<void> {
    this.numbers = numbers;
    const replies = [...this.inputs]
      .filter(([, input]) => !this.withholds(input))
      .map(([id, input]) => ({ id, ...this.#answer(input) }));
    this.sockets.at(-1)?.received(encodeNodeFrame({ replies, online: true }).slice());
    await advance(200);
  }

  #answer(input: Input): OutgoingReply {
    try {
      return { answer: { results: [orderedValueCodec.encode(this.query(input))] } };
    } catch (error) {
      return { failure: { ...toWireFailure(error as SmaltiError), isOpen: true } };
    }
  }
}

async function showPages(
  count: number,
  behaviour: (nodes: PagingNodes) => Partial<PagingNodes> = () => ({}),
) {
  const nodes = Object.assign(new PagingNodes({ ticket: 't' }), { principal: 'ada' });
  Object.assign(nodes, behaviour(nodes));
  await nodes.open();
  const client = new ServiceClient<unknown, Queries>(nodes.connection);
  const list = client.lists.numbers();
  const rows = () => list.getSnapshot().data?.rows;
  /** The rows of each snapshot after the pages have loaded. */
  const views: unknown[] = [];
  const unsubscribe = list.subscribe(() => views.push(rows()));
  async function loadMore(): Promise<void> {
    list.getSnapshot().data?.loadMore?.();
    await advance(200);
  }
  await advance(200);
  for (let loaded = 1; loaded < count; loaded++) await loadMore();
  views.length = 0;
  return { nodes, client, list, rows, views, loadMore, unsubscribe };
}

describe('a live list', () => {
  it('pins each page that has a successor, and has no loadMore at the end', async () => {
    const { nodes, list, rows, loadMore } = await showPages(3);
    await advance(1_000);
    expect([...nodes.inputs.values()]).toEqual([
      { until: '20' },
      { after: '20', until: '40' },
      { after: '40' },
    ]);
    expect(rows()).toEqual(tens(6));
    await loadMore();
    await loadMore();
    expect(list.getSnapshot().data).toEqual({ rows: tens(10), loadMore: null, isLoadingMore: false });
  });

  it('keeps its rows while it loads one page for any number of calls', async () => {
    const { list, rows } = await showPages(1);
    const loadMore = list.getSnapshot().data?.loadMore;
    for (let call = 0; call < 3; call++) loadMore?.();
    expect(list.getSnapshot().data).toEqual({ rows: tens(2), loadMore, isLoadingMore: true });
    await advance(200);
    expect([rows(), list.getSnapshot().data?.isLoadingMore]).toEqual([tens(4), false]);
  });

  it('lets pinned pages grow and shrink, and publishes once for each state', async () => {
    const { nodes, views } = await showPages(3);
    await nodes.write([1, 2, 10, 20, 50, 60, 70]);
    await nodes.write();
    expect(views).toEqual([[1, 2, 10, 20, 50, 60]]);
  });

  it('keeps its last rows until every page has answered on a new connection', async () => {
    const { nodes, views } = await showPages(3);
    // The row 30 moves to the first page, and the second page is late.
    nodes.numbers = [5, 10, 20, 40, 50, 60, 70];
    nodes.withholds = ({ after }) => after === '20';
    nodes.disconnect();
    await advance(500);
    expect(views).toEqual([]);
    nodes.withholds = () => false;
    await nodes.write();
    expect(views).toEqual([[5, 10, 20, 40, 50, 60]]);
  });

  it('publishes when the last late page is unchanged, and not if all are', async () => {
    const { nodes, views } = await showPages(2);
    nodes.disconnect();
    await advance(5_000);
    nodes.numbers = [5, ...tens(10)];
    nodes.withholds = ({ after }) => after === '20';
    nodes.disconnect();
    await advance(5_000);
    expect(views).toEqual([]);
    nodes.withholds = () => false;
    await nodes.write();
    expect(views).toEqual([[5, ...tens(4)]]);
  });

  it('reloads from an overflowing page up to as many rows, behind the last list', async () => {
    const { nodes, views } = await showPages(3);
    await nodes.write([21, 22, 23, ...tens(10)]);
    expect(views).toEqual([[10, 20, 21, 22, 23, 30]]);
    expect(nodes.requests.filter(({ cancel }) => cancel)).toEqual([]);
  });

  it('reloads from its start when the cursors have become invalid', async () => {
    const { nodes, views } = await showPages(3);
    nodes.numbers = [1, 2, 3, 4, 5, 6, 7];
    nodes.query = (input) => {
      if (Number(input.after ?? input.until) >= 10) throw rejection('invalid-input');
      return nodes.page(input);
    };
    await nodes.write();
    expect(views).toEqual([[1, 2, 3, 4, 5, 6]]);
  });

  it('shows any other error instead of its rows, and recovers with all its pages', async () => {
    const { nodes, list, views } = await showPages(3);
    nodes.query = (input) => {
      if (input.after === '40') throw rejection('FORBIDDEN');
      return nodes.page(input);
    };
    await nodes.write();
    expect(list.getSnapshot()).toMatchObject({ data: undefined, error: { cause: { reason: 'FORBIDDEN' } } });
    nodes.query = (input) => nodes.page(input);
    await nodes.write();
    expect(views).toEqual([undefined, tens(6)]);
  });

  it('follows ten empty pages for each load', async () => {
    const { list, rows, loadMore } = await showPages(1, (nodes) => ({
      numbers: tens(100),
      query(input) {
        const { rows, next } = nodes.page(input);
        return { rows: rows.filter((each) => each === 220 || each === 670), next };
      },
    }));
    // The rows are on the pages 11 and 34.
    expect(rows()).toEqual([220]);
    await loadMore();
    await loadMore();
    expect(list.getSnapshot().data).toMatchObject({ rows: [220], isLoadingMore: false });
    await loadMore();
    expect(rows()).toEqual([220, 670]);
  });

  it('follows ten empty pages, and no more, when writes have emptied the list', async () => {
    const { nodes, rows } = await showPages(1, (nodes) => ({
      numbers: [1_000],
      query(input) {
        const { rows, next } = nodes.page(input);
        return { rows: rows.filter((each) => each === 1_000), next };
      },
    }));
    await nodes.write([...tens(10), 1_000]);
    expect(rows()).toEqual([1_000]);
    await nodes.write([...tens(99), 1_000]);
    await nodes.write([...tens(98), 1_000]);
    const pinnedPages = [...nodes.inputs.values()].filter(({ until }) => until !== undefined);
    expect([rows(), pinnedPages.length]).toEqual([[], 5 + 10]);
  });

  it('follows ten empty pages in all while hidden rows are appended one by one', async () => {
    const { nodes } = await showPages(1, (nodes) => ({
      numbers: [],
      query: (input) => ({ ...nodes.page(input), rows: [] }),
    }));
    for (let count = 1; count <= 40; count++) await nodes.write(tens(count));
    expect([...nodes.inputs.values()].filter(({ until }) => until !== undefined)).toHaveLength(10);
  });

  it('opens no further empty pages when one of them overflows', async () => {
    const { nodes } = await showPages(1, (nodes) => ({
      numbers: tens(100),
      query: (input) => ({ ...nodes.page(input), rows: [] }),
    }));
    await nodes.write([...tens(100), 191, 192, 193]);
    const ends = [...nodes.inputs.values()].map(({ until }) => Number(until ?? 0));
    expect(Math.max(...ends)).toBe(200);
  });

  it.each<[string, (nodes: PagingNodes, input: Input) => unknown]>([
    ['does not start its page at after', (nodes, { after: _, ...input }) => nodes.page(input)],
    [
      'does not end its page at until',
      (nodes, input) => ({ ...nodes.page(input), ...(input.until && { next: '1' }) }),
    ],
    ['does not return { rows, next }', (nodes, input) => (input.after ? null : nodes.page(input))],
    [
      'invalid-input',
      (nodes, input) => {
        if (input.until) throw rejection('invalid-input');
        return nodes.page(input);
      },
    ],
  ])('fails without a loop, and recovers after a fix: %s', async (message, query) => {
    const { nodes, list, rows } = await showPages(2, (nodes) => ({ query: (input) => query(nodes, input) }));
    await advance(60_000);
    expect(list.getSnapshot().error?.message).toContain(message);
    expect(nodes.requests.filter(({ observe }) => observe != null).length).toBeLessThan(40);
    nodes.query = (input) => nodes.page(input);
    await nodes.write();
    await advance(5_000);
    expect(rows()).toEqual(tens(4));
  });

  it('is shared by equal inputs, and ignores later changes of the input', async () => {
    const { nodes, client } = await showPages(1);
    const input = { board: 'a' };
    const list = client.lists.numbers(input);
    input.board = 'b';
    expect(client.lists.numbers({ board: 'a' })).toBe(list);
    expect(client.lists.numbers(input)).not.toBe(list);
    list.subscribe(() => {});
    await advance(200);
    expect([...nodes.inputs.values()]).toEqual([{}, { board: 'a' }]);
  });

  it('takes cursors that are undefined or null as absent', async () => {
    const { client, nodes } = await showPages(1);
    const input = { board: 'a', after: null, until: undefined };
    client.lists.numbers(input).subscribe(() => {});
    await advance(200);
    expect([...nodes.inputs.values()]).toStrictEqual([{}, { board: 'a' }]);
  });

  it.each([{ after: '10' }, { after: null, until: '' }, 'a', null])('refuses the input %j', async (input) => {
    const { client } = await showPages(1);
    expect(() => client.lists.numbers(input as never)).toThrow('an object without after and until');
  });

  it('keeps its pages through a remount, and closes them after the last listener', async () => {
    const { nodes, list, rows, unsubscribe } = await showPages(3);
    const loadMore = list.getSnapshot().data?.loadMore;
    unsubscribe();
    const leave = list.subscribe(() => {});
    await advance(5_000);
    expect(rows()).toEqual(tens(6));
    leave();
    await advance(5_000);
    loadMore?.();
    await advance(200);
    expect([list.getSnapshot(), nodes.inputs.size]).toEqual([LOADING, 0]);
    list.subscribe(() => {});
    await advance(200);
    expect(rows()).toEqual(tens(2));
  });

  it('ends with its subject, and opens no page for the next one', async () => {
    const { nodes, client, list, views } = await showPages(2);
    const loadMore = list.getSnapshot().data?.loadMore;
    nodes.principal = 'bob';
    nodes.inputs.clear();
    nodes.disconnect();
    await advance(200);
    loadMore?.();
    await advance(60_000);
    expect(list.getSnapshot().error?.details).toEqual({ reason: 'subject-changed' });
    expect([views, nodes.inputs.size]).toEqual([[undefined], 0]);
    expect(client.lists.numbers().getSnapshot()).toEqual(LOADING);
  });

  it('leaves no timer once its client is closed', async () => {
    const { client, list } = await showPages(2, (nodes) => ({
      query: (input) => ({ ...nodes.page(input), ...(input.until && { next: '1' }) }),
    }));
    await advance(2_000);
    await client.close();
    expect([list.getSnapshot().error?.code, vi.getTimerCount()]).toEqual(['GROUP_CLOSED', 0]);
  });
});
