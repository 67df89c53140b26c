import { KvMachine } from '@smalti/keyspace';
import { RemoteWaiters } from '@smalti/node/internal';
import { replaceTimers } from '@smalti/platform-node/internal';
import { afterEach, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { ANNOUNCE_AFTER_MS, MAX_YIELD_MS, WaitQueues } from '../../src/resp/context/wait-queues.ts';

beforeAll(() => replaceTimers(globalThis));

const WANT = { db: 0, key: 'l', type: 'list', group: '', count: 1 } as const;

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'Date'] }));
afterEach(() => void vi.useRealTimers());

/** Returns two nodes on one state, and the names of the clients that were served. */
function cluster() {
  const machine = new KvMachine();
  const served: string[] = [];
  const peers = [0, 1].map(() => ({ topics: new Map(), patterns: new Map(), wantsAll: false, send() {} }));
  const group = {
    get time() {
      return Date.now();
    },
  };
  const remotes: RemoteWaiters[] = peers.map(
    (own, at) =>
      new RemoteWaiters(() => ({
        peers: () => peers.filter((peer) => peer !== own),
        announce(_, name, count) {
          if (count === 0) own.topics.delete(name);
          else own.topics.set(name, count);
          remotes[1 - at]?.changed(own);
        },
      })),
  );
  const [a, b] = remotes.map((remote) => new WaitQueues({ machine, group }, remote)) as [
    WaitQueues,
    WaitQueues,
  ];
  const block = (queues: WaitQueues, name: string, isFrozen = false, counts = [1]): void => {
    const wants = counts.map((count) => ({ ...WANT, count }));
    const position = queues.join(wants, () => {
      if (isFrozen || queues.examine(position).free.size === 0) return;
      machine.apply({ op: 'pop', keys: ['l'], side: 'left', count: 1 }, { time: 1 });
      served.push(name);
      queues.leave(position);
    });
    queues.wait(position, false);
  };
  const push = async (count = 1): Promise<void> => {
    const values = Array.from({ length: count }, String);
    machine.apply({ op: 'push', key: 'l', side: 'right', when: 'always', values }, { time: 1 });
    await vi.advanceTimersByTimeAsync(0);
  };
  return { a, b, block, push, served, peers };
}

it.for([0, 2 ** 32 - 1.5 * ANNOUNCE_AFTER_MS])(
  'the clients of two nodes are served in the order in which they blocked, from time %i',
  async (now) => {
    vi.setSystemTime(now);
    const { a, b, block, push, served, peers } = cluster();
    for (const [queues, name] of [
      [b, 'b1'],
      [a, 'a2'],
      [a, 'a3'],
      [b, 'b4'],
    ] as const) {
      block(queues, name);
      await vi.advanceTimersByTimeAsync(ANNOUNCE_AFTER_MS);
    }
    block(a, 'a5');
    for (let count = 0; count < 5; count++) await push();
    expect(served).toEqual(['b1', 'a2', 'a3', 'b4', 'a5']);
    expect([a.mayHaveWaiters, peers.map(({ topics }) => topics.size), vi.getTimerCount()]).toEqual([
      false,
      [0, 0],
      0,
    ]);
  },
);

it('a short wait is not announced, and a long one reserves only the items that it wants', async () => {
  const { a, b, block, push, peers, served } = cluster();
  block(b, 'frozen', true);
  await vi.advanceTimersByTimeAsync(ANNOUNCE_AFTER_MS - 1);
  expect(peers[1]?.topics.size).toBe(0);
  await vi.advanceTimersByTimeAsync(1);
  await push(2);
  // Otherwise a pipeline of two pops would take both items.
  expect(a.isContended([WANT])).toBe(true);
  block(a, 'first');
  block(a, 'second');
  await vi.advanceTimersByTimeAsync(0);
  expect(served).toEqual(['first']);
});

it.for([[2], [1, 1]])('a client that wants two items leaves one to another node: %#', async (counts) => {
  const { a, b, block, push, served } = cluster();
  block(b, 'frozen', true);
  await vi.advanceTimersByTimeAsync(ANNOUNCE_AFTER_MS);
  block(a, 'greedy', false, counts);
  await push(2);
  expect(served).toEqual([]);
  await push();
  expect(served).toEqual(['greedy']);
});

it('a very long key is not announced', async () => {
  const { a, peers } = cluster();
  a.wait(
    a.join([{ ...WANT, key: 'k'.repeat(100_000) }], () => {}),
    false,
  );
  await vi.advanceTimersByTimeAsync(ANNOUNCE_AFTER_MS);
  expect(peers[0]?.topics.size).toBe(0);
});

it('a node that does not take its item delays the others once', async () => {
  const { a, b, block, push, served } = cluster();
  block(b, 'frozen', true);
  await vi.advanceTimersByTimeAsync(ANNOUNCE_AFTER_MS);
  block(a, 'first');
  block(a, 'second');
  await push();
  await vi.advanceTimersByTimeAsync(MAX_YIELD_MS - 1);
  expect(served).toEqual([]);
  await vi.advanceTimersByTimeAsync(1);
  await push();
  expect(served).toEqual(['first', 'second']);
});
