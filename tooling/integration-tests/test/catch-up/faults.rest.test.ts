import { oneIn, THOROUGH } from '@smalti/config/thorough';
import { LIES, type Lie } from '@smalti/simulation/faulty-provider';
import { describe, expect, it } from 'vitest';
import { Clients } from '../../src/clients.ts';
import { LedgerCluster } from '../../src/ledger-cluster.ts';

const GAP = 500;

/**
 * Halfway through the catch-up, try every kind of false response. At the beginning and near the end, try only
 * two kinds.
 */
const liesAt = (share: number): readonly Lie[] => (share === 0.5 ? LIES : ['damaged', 'silent']);
const storesAt = (share: number) =>
  share === 0.5 ? oneIn(2, ['wal', 'memory'] as const) : (['memory'] as const);

interface Scenario {
  readonly cluster: LedgerCluster;
  /** The node that catches up. */
  readonly joiner: string;
  /** A follower that serves the joiner. */
  readonly provider: string;
}

/**
 * Sets up a node that missed many entries and has restarted under load. It has fetched the fraction `share`
 * of those entries.
 */
async function setUp(seed: number, share: number, storage: 'memory' | 'wal', gap = GAP): Promise<Scenario> {
  const cluster = await new LedgerCluster({ seed, storage }).ready();
  const { sim } = cluster;
  const leader = await cluster.untilLeader();
  const [victim, ...others] = cluster.others(leader);
  const joiner = victim?.id ?? '';
  cluster.kill(joiner);
  await cluster.grow(gap);
  await cluster.boot(joiner);
  const begun = await sim.runUntil(() => cluster.syncStatus(joiner).totals.entries >= share * gap, 30_000);
  expect(begun, cluster.describe()).toBe(true);
  expect(cluster.syncStatus(joiner).totals.done, 'the session goes on').toBe(0);
  const { bySource } = cluster.syncStatus(joiner).totals;
  const servers = others.map(({ id }) => id).filter((id) => id !== cluster.leader?.id);
  const [provider = ''] = servers.sort((a, b) => count(bySource, b) - count(bySource, a));
  expect(count(bySource, provider)).toBeGreaterThan(0);
  return { cluster, joiner, provider };
}

function count(bySource: Readonly<Record<string, number>>, id: string): number {
  return bySource[id] ?? 0;
}

/** Runs for a while, brings all nodes back, and checks their states. */
async function settle({ cluster, joiner }: Scenario, work: () => Promise<void>): Promise<void> {
  const { sim } = cluster;
  const clients = new Clients(cluster, { clients: 3, pauseMs: 60 });
  const over = clients.start();
  await work();
  await sim.runFor(2000);
  for (const { id, sim: node } of cluster.members.values()) {
    if (!node.running) await cluster.boot(id);
    else node.resume();
  }
  cluster.heal();
  clients.stop();
  await sim.complete(over, 30_000);
  await cluster.converge(30_000);
  expect(clients.acknowledged.size).toBeGreaterThan(10);
  expect(clients.check()).toEqual([]);
  expect(cluster.problems()).toEqual([]);
  expect(cluster.tap.violations).toEqual([]);
  expect(cluster.running).toHaveLength(5);
  expect(cluster.syncStatus(joiner).totals).toMatchObject({ failed: 0 });
  expect(cluster.syncStatus(joiner).totals.done).toBeGreaterThan(0);
}

describe.each(THOROUGH ? [0.1, 0.5, 0.9] : [0.5])('at %d of a catch-up', (share) => {
  it.each(storesAt(share))('a provider is killed, and comes back (%s)', async (storage) => {
    const at = await setUp(11, share, storage);
    await settle(at, async () => {
      at.cluster.kill(at.provider);
      await at.cluster.sim.runFor(1000);
      await at.cluster.boot(at.provider);
    });
  });

  it('a provider is paused, and resumes', async () => {
    const at = await setUp(12, share, 'memory');
    const { sim } = at.cluster.member(at.provider);
    await settle(at, async () => {
      sim.pause();
      await at.cluster.sim.runFor(3000);
      expect(at.cluster.syncStatus(at.joiner).totals.done, 'nobody waits for it').toBe(1);
      sim.resume();
    });
  });

  it.each(storesAt(share))('a provider loses its disk (%s)', async (storage) => {
    const at = await setUp(13, share, storage);
    await settle(at, async () => {
      at.cluster.kill(at.provider);
      at.cluster.wipe(at.provider);
      await at.cluster.boot(at.provider);
    });
    expect(at.cluster.syncStatus(at.provider).totals.done).toBeGreaterThan(0);
  });

  it.each(liesAt(share))('a provider begins to lie: %s', async (lie: Lie) => {
    const at = await setUp(24, share, 'memory');
    const faultyPeer = at.cluster.faultyPeer(at.provider);
    await settle(at, async () => {
      faultyPeer.lie = lie;
      await at.cluster.sim.runFor(100);
    });
    expect(faultyPeer.lieCount).toBeGreaterThan(0);
  });

  it.each(storesAt(share))(
    'the joiner is killed, and resumes with the entries it has (%s)',
    async (storage) => {
      const at = await setUp(15, share, storage);
      const { entries } = at.cluster.syncStatus(at.joiner).totals;
      await settle(at, async () => {
        at.cluster.kill(at.joiner);
        await at.cluster.sim.runFor(300);
        const { group } = await at.cluster.boot(at.joiner);
        await at.cluster.sim.runUntil(() => group.status().role !== 'blank', 1000);
        expect(group.status().log.last).toBeGreaterThanOrEqual(entries);
      });
    },
  );

  it('the joiner is killed and loses its disk', async () => {
    const at = await setUp(16, share, 'memory');
    await settle(at, async () => {
      at.cluster.kill(at.joiner);
      at.cluster.wipe(at.joiner);
      await at.cluster.boot(at.joiner);
    });
    expect(at.cluster.syncStatus(at.joiner).totals.entries).toBeGreaterThan(GAP / 2);
  });
});

it('a provider claims more entries than exist', async () => {
  const cluster = await new LedgerCluster({ seed: 18 }).ready();
  const [joiner, boaster] = cluster.others(await cluster.untilLeader());
  if (joiner === undefined || boaster === undefined) throw new Error('no followers');
  cluster.kill(joiner.id);
  await cluster.grow(GAP);
  const faultyPeer = cluster.faultyPeer(boaster.id);
  faultyPeer.lie = 'boastful';
  await settle({ cluster, joiner: joiner.id, provider: boaster.id }, async () => {
    await cluster.boot(joiner.id);
  });
  expect(faultyPeer.lieCount).toBeGreaterThan(0);
});

it.each(oneIn(2, ['wal', 'memory'] as const))(
  'H24: the leader changes every second during a catch-up, and fetched entries are kept (%s)',
  async (storage) => {
    const at = await setUp(17, 0.05, storage, 1500);
    const { cluster, joiner } = at;
    const terms = new Set<number>();
    await settle(at, async () => {
      cluster.sim.network.set({ bytesPerMs: 8 });
      while (cluster.syncStatus(joiner).totals.done === 0 && terms.size < 20) {
        const leader = await cluster.untilLeader();
        terms.add(leader.group.status().term);
        cluster.isolate(leader.id);
        await cluster.sim.runFor(700);
        cluster.heal();
        await cluster.sim.runFor(300);
      }
      expect(terms.size).toBeGreaterThanOrEqual(4);
      const { sessions, done, entries } = cluster.syncStatus(joiner).totals;
      expect({ sessions, done }).toEqual({ sessions: 1, done: 1 });
      expect(entries).toBeGreaterThanOrEqual(1500);
      // Only entries that were in flight on a broken connection, or were too slow, are fetched twice.
      const again = (cluster.served.get(joiner) ?? 0) - entries;
      expect(again).toBeLessThan(entries / 10);
    });
  },
);
