import { THOROUGH } from '@smalti/config/thorough';
import { describe, expect, it } from 'vitest';
import { Clients } from '../../src/clients.ts';
import { LedgerMachine } from '../../src/number-machines.ts';
import { SimCluster } from '../../src/sim-cluster.ts';

const ELECTION_MAX_MS = 2000;
const SEEDS = 50;

async function failover(seed: number): Promise<{ outage: number; terms: number }> {
  const cluster = await new SimCluster<number, void, number, LedgerMachine>({
    size: 3,
    machine: () => new LedgerMachine(),
    simulation: { seed },
  }).ready();
  const { sim } = cluster;
  const clients = new Clients(cluster, { clients: 6, pauseMs: 10, reads: 0.1, timeoutMs: 20_000 });
  const over = clients.start();
  await sim.runFor(300 + seed);
  const leader = await cluster.untilLeader();
  const { term } = leader.group.status();
  cluster.kill(leader.id);
  const died = sim.now;
  const back = await sim.runUntil(() => clients.lastAckAt > died + 20, 20_000);
  expect(back, cluster.describe()).toBe(true);
  const outage = clients.lastAckAt - died;
  const terms = (cluster.leader?.group.status().term ?? 0) - term;
  await sim.runFor(200);
  await cluster.boot(leader.id);
  await sim.runFor(300);
  clients.stop();
  await sim.complete(over);
  await cluster.converge();
  expect(clients.check()).toEqual([]);
  for (const { machine } of cluster.running) {
    expect(machine.entries).toEqual(cluster.member(leader.id).machine.entries);
  }
  return { outage, terms };
}

describe('the leader is killed under load', () => {
  it.runIf(THOROUGH)(
    'writes resume within three times the longest election timeout, and the killed node catches up',
    async () => {
      const outages: number[] = [];
      for (let seed = 1; seed <= SEEDS; seed++) {
        const { outage, terms } = await failover(seed);
        // More than one term means a split vote, whose duration has no bound.
        if (terms === 1) {
          expect(outage, `seed ${seed}`).toBeLessThan(3 * ELECTION_MAX_MS);
          outages.push(outage);
        }
      }
      expect(outages.length).toBeGreaterThan(0.7 * SEEDS);
      expect(Math.max(...outages)).toBeGreaterThan(1000);
    },
  );
});

it.each([1, 20, 50, 65, 80])(
  'a follower requests a leadership transfer, with %i ms between nodes',
  async (ms) => {
    const cluster = await new SimCluster<number, void, number, LedgerMachine>({
      size: 3,
      machine: () => new LedgerMachine(),
      simulation: { seed: ms, network: { delay: [ms, ms] } },
    }).ready();
    const leader = await cluster.untilLeader();
    const follower = cluster.running.findLast(({ id }) => id !== leader.id);
    await cluster.sim.runFor(1_000);
    await cluster.sim.complete(
      follower?.group.members.transfer() ?? Promise.reject(new Error('nobody follows')),
    );
    expect((await cluster.untilLeader()).id).not.toBe(leader.id);
  },
);
