import type { Discovery } from '@smalti/core';
import type { GroupStatus } from '@smalti/raft';
import { Clients } from '../clients.ts';
import { LedgerMachine } from '../number-machines.ts';
import { check } from '../scripted-cluster.ts';
import { type Settings, WholeCluster, type WholeMember } from '../whole-cluster.ts';

export type Replica = WholeMember<number, void, number, LedgerMachine>;

/** A scenario throws an error that names the broken rule. */
export type Scenario = (fleet: Fleet) => Promise<void>;

/** How long an orchestrator waits for a replica to become ready or to stop. */
export const GRACE_MS = 60_000;

/** A simulated orchestrator: it starts and stops replicas, and publishes their addresses for discovery. */
export class Fleet extends WholeCluster<number, void, number, LedgerMachine> {
  /** The addresses that discovery returns. */
  readonly publishedAddresses = new Set<string>();
  /** Makes every lookup fail. */
  isDiscoveryDown = false;
  readonly discovery: Discovery = {
    descriptor: { name: 'fleet', version: '0.0.0', contract: 'discovery', contractVersion: 1 },
    lookup: async () => {
      check(!this.isDiscoveryDown, 'the registry is down');
      return [...this.publishedAddresses];
    },
  };
  #startedCount = 0;

  constructor(seed: number) {
    super({ seed, machine: () => new LedgerMachine() });
  }

  /** Starts n1, n2 and n3, which list each other as peers. */
  async withPeers(options: Settings = {}): Promise<this> {
    for (const id of this.ids) await this.boot(id, options);
    this.#startedCount = this.ids.length;
    await this.untilLeader();
    await this.converge();
    return this;
  }

  /** Starts a replica with a new id, a new address and an empty disk. */
  async add(options: Settings): Promise<Replica> {
    const id = `n${++this.#startedCount}`;
    this.publishedAddresses.add(id);
    return this.boot(id, { peers: {}, ...options });
  }

  /**
   * Starts a replica that joins through the running ones, and waits until it is a member that has caught up.
   */
  async addJoiner(options: Settings = {}): Promise<Replica> {
    const replica = await this.add({ join: this.running.map(({ id }) => id), ...options });
    await this.until(`${replica.id} is a member`, () =>
      this.leaderStatus.members.some(({ id }) => id === replica.id),
    );
    await this.sleep(500);
    return replica;
  }

  /** Stops a replica's process, and takes its address out of discovery. */
  async stop(replica: Replica, how: 'leave' | 'close' | 'kill'): Promise<void> {
    if (how !== 'kill') await this.withTimeout(GRACE_MS, `${replica.id} stops`, replica.node[how]());
    this.kill(replica.id);
    this.publishedAddresses.delete(replica.id);
  }

  /** Waits as an orchestrator waits for `/readyz`. */
  async untilReady(replica: Replica): Promise<void> {
    await replica.group.when.safe({ timeoutMs: GRACE_MS });
  }

  /** The status of the leader, or else of the running replica with the longest log. */
  get leaderStatus(): GroupStatus {
    const { leader } = this;
    if (leader !== null) return leader.group.status();
    const all = this.running.map(({ group }) => group.status()).sort((a, b) => b.log.last - a.log.last);
    return all[0] as GroupStatus;
  }

  get voters(): string[] {
    return this.leaderStatus.members.flatMap(({ id, role }) => (role === 'voter' ? [id] : [])).sort();
  }

  get clusterIds(): string[] {
    return [...new Set([...this.members.values()].flatMap(({ group }) => group.status().cluster ?? []))];
  }

  /** @throws Error unless the group commits a write. */
  async checkWrites(when: string): Promise<void> {
    const [replica] = this.running as [Replica];
    const written = replica.group.execute(1e9 + Math.floor(this.sim.now), { timeoutMs: 15_000 });
    const error = await written.then(() => null).catch((thrown: Error) => thrown);
    check(error === null, `the group is blocked ${when}: ${error?.message}`);
  }

  /**
   * Runs `work` while clients write and read.
   * @throws Error if a write is lost, or the number of voters leaves the given range.
   */
  async underLoad(range: () => readonly [number, number], work: () => Promise<void>): Promise<void> {
    const clients = new Clients(this, { clients: 2, pauseMs: 300, timeoutMs: 6_000 });
    const over = clients.start();
    let isRunning = true;
    const sample = (): void => {
      const [[min, max], { length }] = [range(), this.voters];
      if (this.leader !== null && (length < min || length > max))
        this.problems.push(`the group has ${length} voters`);
      if (isRunning) this.sim.schedule(50, 'sample', sample);
    };
    sample();
    await work();
    isRunning = false;
    clients.stop();
    await over;
    await this.checkWrites('at the end');
    await this.converge();
    const [lost] = clients.check();
    check(lost === undefined, lost ?? '');
    check(clients.acknowledged.size > 0, 'no write was acknowledged');
  }
}

/** Returns the running voters other than the leader. */
export function followersOf(fleet: Fleet): Replica[] {
  return fleet.running.filter((replica) => replica !== fleet.leader && replica.group.status().voter);
}
