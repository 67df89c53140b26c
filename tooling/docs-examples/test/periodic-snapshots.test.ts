import { registerCases, stateSyncSuite } from '@smalti/compliance';
import { THOROUGH } from '@smalti/config/thorough';
import { type AnyStateMachine, type SyncProviderContext, silentLogger } from '@smalti/core';
import { testCluster } from 'smalti/testing';
import { describe, expect, it } from 'vitest';
import { periodicSnapshots } from '../src/text-dump/periodic.ts';

if (THOROUGH) {
  const cases = stateSyncSuite({
    abilities: ['checkpoints', 'spares-leader'],
    create: () => periodicSnapshots(),
    heldBytes: 128 * 1024,
  });
  registerCases({ describe, it }, 'periodic snapshots', cases);
}

it('installs the checkpoint that a provider has requested, and replays the rest', async () => {
  await using cluster = await testCluster({
    limits: { windowBytes: 65_536, maxInflightBytes: 65_536 },
    plugins: { strategies: [() => periodicSnapshots(10_000)] },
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

it('gives a provider checkpoints in any role, and polls it when its node is deposed', async () => {
  const polls = new Map<string, { cx: SyncProviderContext<AnyStateMachine, never>; leader: string | null }>();
  const strategy = (): ReturnType<typeof periodicSnapshots> => ({
    ...periodicSnapshots(),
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
