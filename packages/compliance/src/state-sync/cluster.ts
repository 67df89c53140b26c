import {
  type AnyStateMachine,
  type GroupLog,
  type Index,
  type LogStore,
  type StateSync,
  type StoreCallback,
  silentMeter,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { createNode, type Group, type GroupStatus, type SyncTotals } from '@smalti/raft';
import { type SimNetworkOptions, type SimNode, Simulation, simHasher } from '@smalti/simulator';
import {
  type MemoryData,
  MemorySnapshotStore,
  type MemorySnapshots,
  type MemoryStore,
  memoryStore,
} from '@smalti/storage-memory';
import { type Hub, memoryHub } from '@smalti/transport-memory';
import { ComplianceError } from '../suite/expect.ts';
import type { FailureCauses } from './causes.ts';
import type { StateSyncFactory } from './factory.ts';
import { type Item, Ledger } from './ledger.ts';
import { Observer } from './observer.ts';
import { pacedStore } from './paced-store.ts';
import { Tampering } from './tampering.ts';

// biome-ignore lint/suspicious/noExplicitAny: messages are the strategy's own matter
export type AnyFactory = StateSyncFactory<any>;
// biome-ignore lint/suspicious/noExplicitAny: as above
export type AnyStrategy = StateSync<AnyStateMachine, any>;

const GROUP_KEY = new TextEncoder().encode('the key of a group of the suite');
/** Short timeouts, so that leaders can change often. */
export const HEARTBEAT_MS = 50;
const TIMING = { heartbeatMs: HEARTBEAT_MS, electionMinMs: 250, electionMaxMs: 500 };
/** The interval at which conditions are checked, in virtual milliseconds. */
const POLL_INTERVAL_MS = 5;
/** A small message limit, so that every strategy needs many messages to catch up. */
const MESSAGE_BYTES = 16 * 1024;

/** The options of a test cluster. */
export interface ClusterOptions {
  /** The simulation's seed. The default is 1. */
  readonly seed?: number;
  /** The number of nodes. The default is 5. */
  readonly size?: number;
  /** The transport's maximum message size. The default is 16 KiB. */
  readonly messageBytes?: number;
  readonly network?: SimNetworkOptions;
  /**
   * Returns a node's disk write time in milliseconds per KiB of entries. Each write's time is rounded up to a
   * whole millisecond. By default writes take no time.
   */
  readonly diskMsPerKib?: (node: string) => number;
  /** Whether nodes take a checkpoint every 50 entries and prune their logs. The default is false. */
  readonly checkpoints?: boolean;
  /** Overrides the factory's strategy for a node. */
  readonly strategy?: (node: string, usual: AnyStrategy) => AnyStrategy;
}

/** One node of the cluster. The node's simulated host survives restarts of the node's process. */
export interface ClusterMember {
  readonly id: string;
  readonly sim: SimNode;
  readonly machine: Ledger;
  readonly group: Group<Item, number, number>;
  readonly store: MemoryStore;
  /** Null if the node keeps no checkpoints. */
  readonly snapshots: MemorySnapshotStore | null;
  readonly faults: string[];
  /** The logs that the node's store has opened. */
  readonly logs: readonly GroupLog[];
}

const NO_TOTALS: SyncTotals = {
  sessions: 0,
  done: 0,
  failed: 0,
  entries: 0,
  bytes: 0,
  bySource: {},
  buffered: 0,
  dropped: 0,
};

/**
 * A cluster of complete nodes on virtual time, each with the strategy under test as its only sync strategy.
 */
export class SyncCluster {
  readonly sim: Simulation;
  readonly observer: Observer;
  readonly tampering: Tampering;
  readonly members = new Map<string, ClusterMember>();
  readonly #factory: AnyFactory;
  readonly #options: ClusterOptions;
  readonly #causes: FailureCauses;
  readonly #hub: Hub;
  readonly #logDataByNode = new Map<string, MemoryData>();
  readonly #snapshotsByNode = new Map<string, MemorySnapshots>();

  constructor(factory: AnyFactory, options: ClusterOptions, causes: FailureCauses) {
    const { seed = 1, messageBytes = MESSAGE_BYTES, network } = options;
    this.#factory = factory;
    this.#options = options;
    this.#causes = causes;
    const conditions = { delay: [0.5, 2], bytesPerMs: 256, detectionMs: 200, ...network } as const;
    this.sim = new Simulation({ seed, network: conditions, microtaskTurns: 8 });
    this.tampering = new Tampering(this.sim);
    this.observer = new Observer({
      causes,
      now: () => this.sim.now,
      isAlive: (node) => {
        const { process } = this.sim.node(node);
        return () => process.alive;
      },
    });
    this.#hub = memoryHub({
      ...this.sim.node('world').ports,
      medium: this.sim.network,
      limits: { maxMessageBytes: messageBytes, bulkQueueBytes: 4 * messageBytes },
    });
  }

  get ids(): readonly string[] {
    return Array.from({ length: this.#options.size ?? 5 }, (_, i) => `n${i + 1}`);
  }

  /** Bootstraps the cluster, and waits until every node is a member. */
  async ready(): Promise<this> {
    for (const id of this.ids) await this.boot(id);
    await this.untilLeader();
    await this.converge();
    return this;
  }

  member(id: string): ClusterMember {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  get running(): ClusterMember[] {
    return [...this.members.values()].filter(({ sim, faults }) => sim.running && faults.length === 0);
  }

  status(id: string): GroupStatus {
    return this.member(id).group.status();
  }

  totals(id: string): SyncTotals {
    return this.status(id).sync?.totals ?? NO_TOTALS;
  }

  /** The leader with the highest term, or null if there is none. */
  get leader(): ClusterMember | null {
    const leaders = this.running.filter(({ id }) => this.status(id).role === 'leader');
    leaders.sort((a, b) => this.status(b.id).term - this.status(a.id).term);
    return leaders[0] ?? null;
  }

  async untilLeader(): Promise<ClusterMember> {
    await this.until('a leader', () => {
      const { leader } = this;
      if (leader === null) return false;
      const { committed, term } = this.status(leader.id);
      return committed.term === term;
    });
    if (this.leader === null) throw new Error('no leader');
    return this.leader;
  }

  /** Starts a process on the node's existing data. */
  async boot(id: string): Promise<ClusterMember> {
    const sim = this.sim.node(id);
    const old = this.members.get(id);
    const ports = old === undefined ? sim.ports : sim.restart();
    this.#hub.kill(id);
    const data = this.#logDataByNode.get(id);
    const store = memoryStore({ ...ports, node: toPeerId(id), ...(data && { data }) });
    this.#logDataByNode.set(id, store.data);
    const logs: GroupLog[] = [];
    const msPerKib = this.#options.diskMsPerKib?.(id) ?? 0;
    const paced: LogStore = pacedStore(store, ports.clock, msPerKib, (log) => logs.push(log));
    const snapshots = this.#openSnapshotStore(id, ports);
    const transport = this.tampering.wrap(this.#hub.transport(id, ports), id);
    const platform = { ...ports, logger: this.#causes.createLogger(id), meter: silentMeter };
    const node = createNode({ network: toNetworkId('compliance'), platform, store: paced, transport });
    const machine = new Ledger();
    const group = await this.sim.complete(
      node.join<Item, number, number>({
        keys: [GROUP_KEY],
        machine,
        sync: [this.observer.wrap(this.#createStrategy(id), id)],
        peers: Object.fromEntries(this.ids.map((peer) => [peer, peer])),
        bootstrap: old === undefined && id === this.ids[0],
        ...(snapshots && { checkpoints: { store: snapshots, everyEntries: 50, keepBytes: 0 } }),
        timing: TIMING,
        // Keep only the newest entry in memory, so that all other committed entries must be fetched by the
        // strategy.
        limits: { windowBytes: 1, maxAppendBytes: MESSAGE_BYTES / 4 },
      }),
    );
    const faults: string[] = [];
    void node.failed.then((error) => faults.push(`${error.code}: ${error.message}`));
    const member = { id, sim, machine, group, store, snapshots, faults, logs };
    this.members.set(id, member);
    return member;
  }

  #openSnapshotStore(id: string, { clock, scheduler }: SimNode['ports']): MemorySnapshotStore | null {
    if (this.#options.checkpoints !== true) return null;
    const data = this.#snapshotsByNode.get(id);
    const store = new MemorySnapshotStore({ clock, scheduler, hasher: simHasher, ...(data && { data }) });
    this.#snapshotsByNode.set(id, store.data);
    return store;
  }

  #createStrategy(id: string): AnyStrategy {
    const usual = this.#factory.create(id);
    return this.#options.strategy?.(id, usual) ?? usual;
  }

  /** Kills a node like `kill -9`. */
  kill(id: string): void {
    const { sim, store, snapshots } = this.member(id);
    if (!sim.running) return;
    sim.kill();
    this.#hub.kill(id);
    store.crash();
    snapshots?.crash();
  }

  /** Kills a node and erases its disk. It restarts as a new incarnation under the same name. */
  wipe(id: string): void {
    this.kill(id);
    this.#logDataByNode.delete(id);
    this.#snapshotsByNode.delete(id);
  }

  /**
   * Prunes all of a node's committed entries except the newest, bypassing its runtime, to imitate badly timed
   * compaction.
   */
  async prune(id: string): Promise<void> {
    const [log] = this.member(id).logs;
    if (log === undefined) throw new Error(`${id} has no log`);
    const through = (this.status(id).committed.index - 1) as Index;
    await this.sim.complete(
      new Promise<void>((resolve, reject) => {
        const done: StoreCallback = (error) => (error === null ? resolve() : reject(error));
        log.prunePrefix(through, done);
      }),
    );
  }

  /**
   * Runs until the condition holds.
   * @throws ComplianceError if it does not hold within `limitMs` of virtual time.
   */
  async until(what: string, holds: () => boolean, limitMs = 20_000): Promise<void> {
    const end = this.sim.now + limitMs;
    while (!holds()) {
      if (this.sim.now >= end) {
        throw new ComplianceError(
          `timed out after ${limitMs} virtual ms waiting for: ${what}\n${this.describe()}`,
        );
      }
      await this.sim.runFor(POLL_INTERVAL_MS);
    }
  }

  /** Waits until all running nodes have stored and applied the same entries. */
  async converge(limitMs = 20_000): Promise<void> {
    await this.until(
      'all nodes are equal',
      () => {
        const all = this.running.map(({ id }) => this.status(id));
        const end = Math.max(...all.map(({ log, committed }) => Math.max(log.last, committed.index)));
        return all.length > 0 && all.every(({ applied, log }) => applied.index === end && log.last === end);
      },
      limitMs,
    );
  }

  /** Describes the cluster's state, for error messages. */
  describe(): string {
    const lines = [...this.members.values()].map(({ id, sim, faults, group }) => {
      const { role, term, log, committed, applied, trouble, sync } = group.status();
      const state = sim.running ? role : 'down';
      const session = sync?.session ? ` a session, verified ${sync.session.verified.index}` : '';
      const { sessions, done, failed } = sync?.totals ?? NO_TOTALS;
      const why = [sync?.failure?.message, trouble, ...faults].filter((text) => text != null).join('; ');
      const where = `log ${log.last} commit ${committed.index} applied ${applied.index}`;
      return `${id} ${state} term ${term} ${where} sessions ${sessions}/${done}/${failed}${session} ${why}`;
    });
    return lines.join('\n');
  }
}

/** Copies a strategy into a plain object, so that individual members can be replaced. */
export function copyStrategy(strategy: AnyStrategy): AnyStrategy {
  const { descriptor, name, wireVersions, signature } = strategy;
  return {
    descriptor,
    name,
    wireVersions,
    signature,
    messages: (version) => strategy.messages(version),
    createProvider: (context) => strategy.createProvider(context),
    createSession: (...given) => strategy.createSession(...given),
  };
}
