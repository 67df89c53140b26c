import { THOROUGH } from '@smalti/config/thorough';
import { autopilot } from '@smalti/raft';
import { describe, expect, it } from 'vitest';
import { Clients } from '../../src/clients.ts';
import { LedgerMachine } from '../../src/number-machines.ts';
import { type Member, SimCluster } from '../../src/sim-cluster.ts';

type Reader = Member<number, void, number, LedgerMachine>;

const READERS = Array.from({ length: 10 }, (_, i) => `r${i + 1}`);
const READER = { peers: {}, join: ['n2'], preference: 'observer' } as const;

class Ledgers extends SimCluster<number, void, number, LedgerMachine> {
  /** Three voters. */
  static async voters(policy = autopilot()): Promise<Ledgers> {
    return (await new Ledgers({
      size: 3,
      machine: () => new LedgerMachine(),
      join: { policy },
    }).ready()) as Ledgers;
  }

  /** The learners, according to the leader. */
  get learners(): string[] {
    const members = this.leader?.group.status().members ?? [];
    return members.filter(({ role }) => role === 'learner').map(({ id }) => `${id}`);
  }

  async untilLearners(count: number, limitMs = 60_000): Promise<void> {
    const found = await this.sim.runUntil(() => this.learners.length === count, limitMs);
    expect(found, `${this.learners.length} of ${count}\n${this.describe()}`).toBe(true);
  }
}

describe('read-only nodes', () => {
  it.runIf(THOROUGH)(
    'join a loaded group ten at a time: no leader is lost, no write waits for them, and all catch up',
    async () => {
      const cluster = await Ledgers.voters();
      const { sim } = cluster;
      const leader = await cluster.untilLeader();
      const { term } = leader.group.status();
      const clients = new Clients(cluster, { clients: 3, pauseMs: 30, reads: 0.2, timeoutMs: 20_000 });
      const over = clients.start();
      await sim.runFor(300);
      const readers: Reader[] = [];
      for (const id of READERS) readers.push(await cluster.boot(id, READER));
      await cluster.untilLearners(READERS.length);

      // A majority of all replicas is down, but no voter is.
      for (const { id } of readers.slice(0, 8)) cluster.kill(id);
      const before = clients.acknowledged.size;
      await sim.runFor(1_500);
      expect(clients.acknowledged.size).toBeGreaterThan(before + 30);
      for (const { id } of readers.slice(0, 8)) await cluster.boot(id, READER);
      await sim.runFor(500);
      clients.stop();
      await sim.complete(over);
      await cluster.converge();
      expect(clients.check()).toEqual([]);
      expect(leader.group.status()).toMatchObject({ term, role: 'leader' });
      for (const id of READERS) {
        const { group, machine } = cluster.member(id);
        expect(group.status().voter).toBe(false);
        expect(machine.entries).toEqual(leader.machine.entries);
      }
    },
  );

  it('are forgotten after a long absence, and can rejoin with an empty disk', async () => {
    const cluster = await Ledgers.voters(autopilot({ forgetAfterMs: 30_000 }));
    for (const id of ['r1', 'r2']) await cluster.boot(id, READER);
    await cluster.untilLearners(2);
    // Let the read-only nodes (readers) learn that they are members. Otherwise a reader would not be notified
    // of its removal, and would ask to join.
    await cluster.converge();
    cluster.kill('r1');
    await cluster.sim.runFor(25_000);
    expect(cluster.learners).toHaveLength(2);
    await cluster.untilLearners(1);
    expect(cluster.learners).toEqual(['r2']);
    const again = await cluster.boot('r1', READER);
    const reported = await cluster.sim.runUntil(
      () => again.group.status().trouble?.includes('removed') === true,
      20_000,
    );
    expect(reported, cluster.describe()).toBe(true);
    cluster.kill('r1');
    cluster.wipe('r1');
    await cluster.boot('r1', READER);
    await cluster.untilLearners(2);
    await cluster.converge();
  });
});
