import { autoSync } from '@smalti/auto-sync';
import {
  type Discovery,
  type GroupLog,
  type StoreCallback,
  silentLogger,
  toClusterId,
  toHex,
  toPeerId,
} from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { bootstrapFromSurvivor, inspectSurvivor, type RestoreRecord } from '@smalti/raft';
import { snapshotSync } from '@smalti/snapshot-sync';
import { memoryStore } from '@smalti/storage-memory';
import { check } from '../scripted-cluster.ts';
import { type JoinExtras, SimCluster } from '../sim-cluster.ts';
import type { TallyMember } from '../tally-cluster.ts';
import { TallyMachine } from '../tally-machine.ts';

const OLD_WRITE = 'before the disaster';

/** A cluster that is lost, and the operator who brings it back. */
export class Disaster extends SimCluster<string, string, number, TallyMachine> {
  /** The warnings of all nodes, each after the id of its node. */
  readonly warnings: string[];
  /** The addresses that discovery returns. */
  readonly publishedAddresses = new Set<string>();
  /** How long a lookup takes. */
  lookupMs = 1;
  /** The id of the restored cluster. */
  cluster = '';
  /** The restore record as it is on the restored node's disk; null once it is deleted. */
  restoreRecord: readonly string[] | null = null;
  #restoredId = '';

  constructor(seed: number, size: number) {
    const warnings: string[] = [];
    const logger = (id: string) => ({
      ...silentLogger,
      warn: (text: string) => void warnings.push(`${id}: ${text}`),
    });
    const sync = () => [autoSync([logReplay(), snapshotSync()])];
    super({ seed, size, logger, sync, machine: () => new TallyMachine(), checkpoints: { keepBytes: 0 } });
    this.warnings = warnings;
  }

  /** The options of a node that uses discovery. */
  get discoveryOptions(): JoinExtras {
    const discovery: Discovery = {
      descriptor: { name: 'disaster', version: '0.0.0', contract: 'discovery', contractVersion: 1 },
      lookup: () =>
        new Promise((resolve) =>
          this.sim
            .node('world')
            .ports.clock.setTimer(this.lookupMs, () => resolve([...this.publishedAddresses])),
        ),
    };
    return { peers: {}, discovery };
  }

  /**
   * Runs the old cluster, stops it, and recovers `id` from its data. The nodes in `survivors` keep their old
   * data.
   */
  async loseAndRecover(id: string, survivors: readonly string[] = []): Promise<void> {
    await this.ready();
    await this.sim.complete(this.member(id).group.execute(OLD_WRITE));
    await this.converge();
    for (const each of this.ids) this.kill(each);
    const data = await this.sim.complete(this.#recover(this.member(id)));
    for (const each of this.ids) if (!survivors.includes(each)) this.wipe(each);
    this.member(id).data = data;
    this.#restoredId = id;
    this.restoreRecord = [];
    this.warnings.length = 0;
    // A link that lost a message to a killed node carries nothing until the network has reset it.
    await this.sleep(2_000);
  }

  /** Starts a node. The restored node finds its restore record, as in a data directory. */
  override boot(id: string, join: JoinExtras = {}, address = id): Promise<TallyMember> {
    if (id !== this.#restoredId || this.restoreRecord === null) return super.boot(id, join, address);
    const restored: RestoreRecord = {
      cluster: this.cluster,
      joined: this.restoreRecord,
      update: (joined) => {
        this.restoreRecord = joined;
      },
      end: () => {
        this.restoreRecord = null;
      },
    };
    return super.boot(id, { restored, ...join }, address);
  }

  async sleep(ms: number): Promise<void> {
    await this.runUntil(() => false, ms);
  }

  /** @throws Error unless these nodes become the voters of the restored cluster, with its data. */
  async checkFormed(ids: readonly string[] = this.ids): Promise<void> {
    const isFormed = (id: string): boolean => {
      const { cluster, voter } = this.member(id).group.status();
      return cluster === this.cluster && voter && this.member(id).machine.counts.has(OLD_WRITE);
    };
    const hasFormed = await this.runUntil(() => ids.every(isFormed), 40_000);
    check(hasFormed, `the cluster has not formed:\n${this.describe()}`);
    await this.sleep(1_000);
  }

  /** @throws Error if the restored node leads at any moment of the next `ms` milliseconds. */
  async checkNeverLeads(ms: number): Promise<void> {
    const leads = () => this.member(this.#restoredId).group.status().role === 'leader';
    check(!(await this.runUntil(leads, ms)), 'two clusters lead at once');
  }

  async #recover({ id, data, group: { id: group } }: TallyMember) {
    const { ports } = this.sim.node('operator');
    const node = toPeerId(id);
    const from = memoryStore({ ...ports, node, ...(data === null ? {} : { data }) });
    const to = memoryStore({ ...ports, node });
    const old = { log: await promisify<GroupLog>((done) => from.openGroup(group, done)), checkpoints: null };
    const log = await promisify<GroupLog>((done) => to.openGroup(group, done));
    const cluster = toClusterId(toHex(ports.random.bytes(16)));
    const member = {
      id: node,
      incarnation: to.identity.incarnation,
      address: id,
      preference: 'normal',
    } as const;
    const remains = await inspectSurvivor(old, ports.hasher);
    await bootstrapFromSurvivor(
      old,
      remains,
      { cluster, group, member },
      { log, checkpoints: null },
      ports.hasher,
    );
    for (const store of [from, to]) store.crash();
    this.cluster = cluster;
    return to.data;
  }
}

function promisify<T>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) =>
    submit((error, value) => (error === null ? resolve(value) : reject(error))),
  );
}
