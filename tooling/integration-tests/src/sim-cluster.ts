import {
  type BondLimits,
  type Logger,
  type LogStore,
  type SnapshotStore,
  type StateMachine,
  silentLogger,
  silentMeter,
  type Transport,
  toGroupId,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { inlineCompressor } from '@smalti/platform-node';
import {
  type AnyStateSync,
  type CheckpointOptions,
  createNode,
  type JoinOptions,
  type Platform,
  type SmaltiNode,
  type SyncStatus,
} from '@smalti/raft';
import { SimDisk, type SimNode, Simulation, type SimulationOptions } from '@smalti/simulator';
import { openChunks } from '@smalti/storage-chunks';
import { type MemoryData, MemorySnapshotStore, MemoryStore, memoryStore } from '@smalti/storage-memory';
import { openWal } from '@smalti/storage-wal';
import { type Hub, memoryHub } from '@smalti/transport-memory';
import { type Replica, ScriptedCluster } from './scripted-cluster.ts';
import { WireTap, type WireTapOptions } from './wire-tap.ts';

export const GROUP_KEY = new TextEncoder().encode('a group key of the tests');

const NO_SYNC_YET: SyncStatus = {
  session: null,
  failure: null,
  totals: { sessions: 0, done: 0, failed: 0, entries: 0, bytes: 0, bySource: {}, buffered: 0, dropped: 0 },
};

type Checkpoints = Omit<CheckpointOptions, 'store'>;

/** The options of a {@link SimCluster}. */
export interface SimClusterOptions<Machine> {
  /** Default: 3. */
  readonly size?: number;
  readonly seed?: number;
  readonly machine: (isUpgraded: boolean) => Machine;
  readonly storage?: 'memory' | 'wal';
  /** Keeps checkpoints in the real chunk store, on {@link SimCluster.chunkDisk}. */
  readonly hasChunkStore?: boolean;
  /** Replaces a node's plugins at each start. `chunks` needs `hasChunkStore`. */
  readonly wrap?: {
    chunks?(store: SnapshotStore): SnapshotStore;
    transport?(transport: Transport): Transport;
    platform?(platform: Platform): Platform;
  };
  /** Changes a node's memory store at each start, before the node uses it. */
  readonly alterStore?: (store: MemoryStore, host: SimNode) => void;
  /** Enables checkpoints. They survive a node's restart. */
  readonly checkpoints?: Checkpoints | ((id: string) => Checkpoints);
  readonly simulation?: SimulationOptions;
  /** Join options for every node, in addition to those that the harness sets. */
  readonly join?: JoinExtras;
  /** Returns a node's sync strategies at each start. Default: log replay. */
  readonly sync?: (id: string) => readonly AnyStateSync[];
  /** Returns true if a node has a compressor. By default none has. */
  readonly compresses?: (id: string) => boolean;
  /** Returns the idle time of the nodes' event loops. By default their platforms report none. */
  readonly idleMs?: () => number;
  /** Makes {@link SimCluster.tap} inspect all messages. */
  readonly tap?: WireTapOptions;
  readonly bonds?: Partial<BondLimits>;
  /** Returns a node's logger at each start. By default nothing is logged. */
  readonly logger?: (id: string) => Logger;
  /** Returns a node's heap at each start. By default it has none. */
  readonly heap?: (id: string) => Platform['heap'];
}

/** The join options that a test may override. */
export type JoinExtras = Partial<Omit<JoinOptions<never, never, never>, 'machine'>>;

export interface Member<C, Q, R, Machine> extends Replica<C, Q, R, Machine> {
  /** The address at which peers reach the node. */
  readonly address: string;
  node: SmaltiNode;
  store: LogStore;
  /** The data that a memory store keeps across a crash. */
  data: MemoryData | null;
}

/** A process whose node is joining its group. */
export interface Launch<Joined> {
  readonly node: SmaltiNode;
  readonly joined: Promise<Joined>;
}

/**
 * A cluster of bare Raft groups, for tests of the consensus core that need their own state machine, stores or
 * join options.
 */
export class SimCluster<C, Q, R, Machine extends StateMachine<C, Q, R>> extends ScriptedCluster<
  Member<C, Q, R, Machine>
> {
  readonly sim: Simulation;
  readonly hub: Hub;
  readonly tap: WireTap;
  /** The checkpoints that each node has created or installed, in commit order. */
  readonly committedCheckpoints: { readonly id: string; readonly index: number; readonly root: string }[] =
    [];
  readonly #checkpointStores = new Map<string, MemorySnapshotStore>();
  readonly #chunkDisks = new Map<string, SimDisk>();
  readonly #options: SimClusterOptions<Machine>;

  constructor(options: SimClusterOptions<Machine>) {
    super(options.size);
    this.#options = options;
    this.sim = new Simulation({ seed: options.seed ?? 1, ...options.simulation });
    const { ports } = this.sim.node('world');
    this.hub = memoryHub({ ...ports, medium: this.sim.network, limits: options.bonds ?? {} });
    this.tap = new WireTap(this.sim, options.tap);
  }

  async boot(id: string, join: JoinExtras = {}, address = id): Promise<Member<C, Q, R, Machine>> {
    return await this.sim.complete((await this.launch(id, join, address)).joined);
  }

  /** Starts a node's process, but does not advance time until its `join` has settled. */
  async launch(id: string, join: JoinExtras = {}, address = id): Promise<Launch<Member<C, Q, R, Machine>>> {
    const sim = this.sim.node(id);
    const ports = sim.running && !this.members.has(id) ? sim.ports : sim.restart();
    const old = this.members.get(id);
    this.hub.kill(old?.address ?? id);
    const store = await this.#openStore(id, old?.data ?? null);
    const logger = this.#options.logger?.(id) ?? silentLogger;
    const compressing = this.#options.compresses?.(id) && { compressor: inlineCompressor(ports.scheduler) };
    const { idleMs } = this.#options;
    const pacing = idleMs && {
      scheduler: { ...ports.scheduler, pacer: { worked() {}, waitMs: () => 0, idleMs } },
    };
    const platform = {
      ...ports,
      ...compressing,
      ...pacing,
      logger,
      meter: silentMeter,
      heap: this.#options.heap?.(id),
    };
    const bare = this.hub.transport(address, ports);
    const transport = this.#options.tap === undefined ? bare : this.tap.wrap(bare, id);
    const { wrap } = this.#options;
    const node = createNode({
      network: toNetworkId('test'),
      platform: wrap?.platform?.(platform) ?? platform,
      store,
      transport: wrap?.transport?.(transport) ?? transport,
    });
    const machine = this.#options.machine(this.upgraded.has(id));
    let options = this.joinOptions(id);
    if (this.#options.hasChunkStore) {
      const owner = { ...store.identity, group: toGroupId('00'.repeat(32)) };
      const opening = openChunks({ ...ports, owner, disk: this.chunkDisk(id).forProcess(sim.process) });
      const chunks = await this.sim.complete(opening);
      options = {
        ...options,
        checkpoints: { ...options.checkpoints, store: wrap?.chunks?.(chunks) ?? chunks },
      };
    }
    const faults: string[] = [];
    void node.failed.then((error) => faults.push(`${error.code}: ${error.message}`));
    const data = store instanceof MemoryStore ? store.data : null;
    const { process } = sim;
    const joined = node.join({ ...options, machine, ...join }).then((group) => {
      const member = { id, address, sim, process, machine, group, node, store, faults, data };
      this.members.set(id, member);
      return member;
    });
    return { node, joined };
  }

  /** Returns a node's join options, and opens its checkpoint store. */
  joinOptions(id: string): JoinOptions<C, Q, R> {
    const { checkpoints: given, join } = this.#options;
    const machine = this.members.get(id)?.machine ?? this.#options.machine(this.upgraded.has(id));
    const peers = Object.fromEntries(this.ids.map((peer) => [peer, peer]));
    const sync = this.#options.sync?.(id) ?? [logReplay()];
    const options = { keys: [GROUP_KEY], machine, sync, peers, ...join };
    if (given === undefined) return options;
    const checkpoints = typeof given === 'function' ? given(id) : given;
    return { ...options, checkpoints: { ...checkpoints, store: this.#openCheckpoints(id) } };
  }

  async #openStore(id: string, data: MemoryData | null): Promise<LogStore> {
    const { ports } = this.sim.node(id);
    const node = toPeerId(id);
    if (this.#options.storage === 'wal') {
      return await this.sim.complete(openWal({ ...ports, node, options: { segmentBytes: 64 * 1024 } }));
    }
    const store = memoryStore({ ...ports, node, ...(data === null ? {} : { data }) });
    this.#options.alterStore?.(store, this.sim.node(id));
    return store;
  }

  #openCheckpoints(id: string): MemorySnapshotStore {
    const { ports } = this.sim.node(id);
    const old = this.#checkpointStores.get(id);
    old?.crash();
    const store = new MemorySnapshotStore({ ...ports, durable: true, ...(old && { data: old.data }) });
    const commit = store.commit.bind(store);
    store.commit = (manifest, done) => {
      this.committedCheckpoints.push({ id, index: manifest.anchor.index, root: manifest.root });
      commit(manifest, done);
    };
    this.#checkpointStores.set(id, store);
    return store;
  }

  /** Returns the disk of a node's chunk store. A power loss does not affect it. */
  chunkDisk(id: string): SimDisk {
    const disk = this.#chunkDisks.get(id) ?? new SimDisk(this.sim);
    this.#chunkDisks.set(id, disk);
    return disk;
  }

  runUntil(holds: () => boolean, limitMs: number): Promise<boolean> {
    return this.sim.runUntil(holds, limitMs);
  }

  /** Simulates a power loss, in which unsynced data may be lost. */
  crash(id: string): void {
    this.#crashOrKill(id, 'crash');
  }

  kill(id: string): void {
    this.#crashOrKill(id, 'kill');
  }

  #crashOrKill(id: string, how: 'crash' | 'kill'): void {
    const { sim, store, address } = this.member(id);
    sim[how]();
    this.#chunkDisks.get(id)?.kill(sim.process);
    this.hub.kill(address);
    if (store instanceof MemoryStore) store.crash();
  }

  /** Returns a node's log store, which must be a memory store. */
  memoryLog(id: string): MemoryStore {
    const { store } = this.member(id);
    if (!(store instanceof MemoryStore)) throw new Error(`${id} has no memory store`);
    return store;
  }

  /** Returns a node's checkpoint store. */
  store(id: string): MemorySnapshotStore {
    const store = this.#checkpointStores.get(id);
    if (store === undefined) throw new Error(`${id} has no checkpoint store`);
    return store;
  }

  /** Returns a node's sync status, or an empty one if the node has only just started. */
  syncStatus(id: string): SyncStatus {
    return this.member(id).group.status().sync ?? NO_SYNC_YET;
  }

  /** Copies a node's disk, so that it can be restored while the node is down. */
  copyDisk(id: string): SimDisk {
    return this.member(id).sim.disk.clone();
  }

  restoreDisk(id: string, copy: SimDisk): void {
    this.member(id).sim.disk.putBack(copy);
  }

  /** Replaces a node's host with an empty one under the same id. */
  wipe(id: string): void {
    const member = this.member(id);
    member.data = null;
    const { disk } = member.sim;
    for (const path of disk.paths()) this.sim.call<void>((done) => disk.unlink(path, done));
    this.#checkpointStores.get(id)?.crash();
    this.#checkpointStores.delete(id);
  }
}
