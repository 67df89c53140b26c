import { registerCases, stateSyncSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { type AnyStateMachine, type SyncProviderContext, silentLogger } from '@smalti/core';
import { testCluster } from 'smalti/testing';
import { describe, expect, it } from 'vitest';
import { periodicSync } from '../src/periodic/periodic-sync.ts';

const cases = stateSyncSuite({
  abilities: ['checkpoints', 'spares-leader'],
  create: () => periodicSync(),
  heldBytes: 128 * 1024,
});
registerCases(
  { describe, it },
  'the periodic strategy',
  cases.filter(({ id }) => THOROUGH || id === 'state-sync/pruned'),
);

it('installs the checkpoint that a provider has requested, and replays the rest', async () => {
  await using cluster = await testCluster({
    limits: { windowBytes: 65_536, maxInflightBytes: 65_536 },
    plugins: { sync: [() => periodicSync(10_000)] },
    logger: silentLogger,
  });
  const leader = cluster.node(await cluster.leader());
  const follower = cluster.ids.find((id) => cluster.node(id) !== leader) as string;
  const incrementTenTimes = async () => {
    for (let i = 0; i < 10; i++) {
      await leader.map('m').increment('count', 1);
      await leader.map('m').set('filler', 'x'.repeat(10_000));
    }
  };
  cluster.crash(follower);
  await incrementTenTimes();
  await cluster.advance(11_000);
  await incrementTenTimes();
  const { kept = [], requested } = leader.group.status().checkpoints ?? {};
  expect(kept).toMatchObject([{ agreed: true }]);
  // Only a user's request makes an archive upload the checkpoint at once.
  expect(requested).toBeUndefined();

  const node = await cluster.restart(follower);

  expect(await node.map('m').get('count')).toBe(20);
  const { sync, log } = node.group.status();
  expect(sync?.totals).toMatchObject({ done: 1, failed: 0 });
  expect(sync?.totals.entries).toBeGreaterThan(0);
  expect(log.first - 1).toBe(kept[0]?.anchor.index);
});

it('fetches only the chunks that have changed', async () => {
  const requested: string[] = [];
  const counting = (): ReturnType<typeof periodicSync> => {
    const strategy = periodicSync(10_000);
    const { encode, decode } = strategy.messages(1);
    const record: typeof encode = (message) => {
      if ('chunk' in message) requested.push(message.chunk);
      return encode(message);
    };
    return { ...strategy, messages: () => ({ encode: record, decode }) };
  };
  await using cluster = await testCluster({
    limits: { windowBytes: 65_536, maxInflightBytes: 65_536 },
    plugins: { sync: [counting] },
    logger: silentLogger,
  });
  const leader = cluster.node(await cluster.leader());
  const follower = cluster.ids.find((id) => cluster.node(id) !== leader) as string;
  /** Returns the number of chunks that the follower requests after it has missed these writes. */
  const miss = async (keys: readonly string[]): Promise<number> => {
    cluster.crash(follower);
    for (const key of keys) await leader.map('m').set(key, key.repeat(20_000));
    await cluster.advance(11_000);
    const node = await cluster.restart(follower);
    for (const key of keys) expect(await node.map('m').get(key)).toBe(key.repeat(20_000));
    return requested.splice(0).length;
  };

  const all = await miss(Array.from({ length: 40 }, (_, i) => `k${i}`));
  const changed = await miss(['z', 'z', 'z', 'z', 'z']);

  expect(changed).toBeGreaterThan(0);
  expect(changed).toBeLessThan(all / 2);
});

it('gives a provider checkpoints in any role, and polls it when its node is deposed', async () => {
  const polls = new Map<string, { cx: SyncProviderContext<AnyStateMachine, never>; leader: string | null }>();
  const strategy = (): ReturnType<typeof periodicSync> => ({
    ...periodicSync(),
    createProvider: () => ({
      receive: () => false,
      poll(cx) {
        polls.set(cx.localId, { cx, leader: cx.leader() });
        return 'pending';
      },
    }),
  });
  await using cluster = await testCluster({ plugins: { strategies: [strategy] }, logger: silentLogger });
  const leader = await cluster.leader();
  const request = async (id: string, signal?: AbortSignal) => polls.get(id)?.cx.requestCheckpoint?.(signal);
  const map = cluster.node(leader).map('m');
  await map.set('a', 1);
  const anchors = await cluster.run(Promise.all(cluster.ids.map((id) => request(id))));
  expect(anchors.map((anchor) => anchor?.root)).toEqual(
    Array(3).fill(cluster.node(leader).group.status().checkpoints?.kept[0]?.root),
  );
  await map.set('a', 2);
  expect(polls.get(leader)?.cx.applied).toEqual(cluster.node(leader).group.status().applied);
  expect(polls.get(leader)?.leader).toBe(leader);

  for (const id of cluster.ids) if (id !== leader) cluster.crash(id);
  await cluster.advance(10_000);

  expect(polls.get(leader)?.leader).toBeNull();
  const abort = new AbortController();
  const codes = Array.from({ length: 65 }, () => request(leader, abort.signal).catch(({ code }) => code));
  await cluster.advance(1_000);
  abort.abort();
  expect(await Promise.all(codes)).toEqual([...Array(64).fill('ABORTED'), 'SYNC_REFUSED']);
});
