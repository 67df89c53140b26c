import {
  type BondLimits,
  type Logger,
  type LogStore,
  type StateMachine,
  silentLogger,
  silentMeter,
  type Transport,
  toNetworkId,
  toPeerId,
} from '@smalti/core';
import { logReplay } from '@smalti/log-replay';
import { type AnyStateSync, createNode, type Group, type JoinOptions, type SmaltiNode } from '@smalti/raft';
import { type SimDisk, type SimNode, Simulation, type SimulationOptions } from '@smalti/simulator';
import { type MemoryData, MemoryStore, memoryStore } from '@smalti/storage-memory';
import { openWal } from '@smalti/storage-wal';
import { type Hub, memoryHub } from '@smalti/transport-memory';

export const KEY = new TextEncoder().encode('a group key of the tests');

/** The options of a simulated cluster. */
export interface SimClusterOptions<Machine> {
  readonly size: number;
  readonly machine: () => Machine;
  readonly storage?: 'memory' | 'wal';
  readonly simulation?: SimulationOptions;
  /** Join options for every node, in addition to those that the harness sets. */
  readonly join?: JoinExtras;
  /** Returns a node's sync strategies at each start. Default: log replay. */
  readonly sync?: (id: string) => readonly AnyStateSync[];
  /** Wraps a node's transport at each start. */
  readonly tap?: (transport: Transport, id: string) => Transport;
  readonly bonds?: Partial<BondLimits>;
  /** Returns a node's logger at each start. By default nothing is logged. */
  readonly logger?: (id: string) => Logger;
}

/** The join options that a test may override. */
export type JoinExtras = Partial<Omit<JoinOptions<never, never, never>, 'machine'>>;

/** One node of the cluster. Its simulated host outlives its processes. */
export interface Member<C, Q, R, Machine> {
  readonly id: string;
  /** The address at which peers reach the node. */
  readonly address: string;
  readonly sim: SimNode;
  /** The process to which the following fields belong. While a new process is starting, this field still refers to the dead process. */
  readonly process: SimNode['process'];
  /** The state machine of the running process. */
  machine: Machine;
  group: Group<C, Q, R>;
  node: SmaltiNode;
  store: LogStore;
  readonly faults: string[];
  /** The data that a memory store keeps across a crash. */
  data: MemoryData | null;
}

function isUp({ sim, process }: { readonly sim: SimNode; readonly process: SimNode['process'] }): boolean {
  return sim.running && sim.process === process;
}

/** A cluster of real nodes on virtual time. */
export class SimCluster<C, Q, R, Machine extends StateMachine<C, Q, R>> {
  readonly sim: Simulation;
  readonly hub: Hub;
  readonly members = new Map<string, Member<C, Q, R, Machine>>();
  readonly #options: SimClusterOptions<Machine>;

  constructor(options: SimClusterOptions<Machine>) {
    this.#options = options;
    this.sim = new Simulation(options.simulation);
    const world = this.sim.node('world').ports;
    this.hub = memoryHub({
      ...world,
      medium: this.sim.network,
      ...(options.bonds === undefined ? {} : { limits: options.bonds }),
    });
  }

  /** Starts nodes n1, n2, …; n1 bootstraps the cluster. */
  async start(): Promise<this> {
    for (const id of this.ids) await this.boot(id, { bootstrap: id === 'n1' });
    return this;
  }

  /** Starts the cluster, and waits until it has a leader and every node is a member. */
  async ready(): Promise<this> {
    await this.start();
    await this.untilLeader();
    await this.converge();
    return this;
  }

  get ids(): string[] {
    return Array.from({ length: this.#options.size }, (_, i) => `n${i + 1}`);
  }

  member(id: string): Member<C, Q, R, Machine> {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  get running(): Member<C, Q, R, Machine>[] {
    return [...this.members.values()].filter((member) => isUp(member) && member.faults.length === 0);
  }

  /** The leader, if exactly one node claims to lead the highest term. */
  get leader(): Member<C, Q, R, Machine> | null {
    const leaders = this.running.filter((member) => member.group.status().role === 'leader');
    leaders.sort((a, b) => b.group.status().term - a.group.status().term);
    return leaders[0] ?? null;
  }

  async untilLeader(limitMs = 20_000): Promise<Member<C, Q, R, Machine>> {
    const committed = (): boolean => {
      const status = this.leader?.group.status();
      return status !== undefined && status.committed.term === status.term;
    };
    await this.until('a leader', committed, limitMs);
    return this.leader as Member<C, Q, R, Machine>;
  }

  /** Starts a node's process on its existing disk. */
  async boot(id: string, join: JoinExtras = {}, address = id): Promise<Member<C, Q, R, Machine>> {
    const sim = this.sim.node(id);
    const ports = sim.running && !this.members.has(id) ? sim.ports : sim.restart();
    const old = this.members.get(id);
    this.hub.kill(old?.address ?? id);
    const store = await this.#openStore(id, old?.data ?? null);
    const logger = this.#options.logger?.(id) ?? silentLogger;
    const platform = { ...ports, logger, meter: silentMeter };
    const bare = this.hub.transport(address, ports);
    const transport = this.#options.tap?.(bare, id) ?? bare;
    const node = createNode({ network: toNetworkId('test'), platform, store, transport });
    const machine = this.#options.machine();
    const group = await this.sim.complete(node.join({ ...this.joinOptions(id), machine, ...join }));
    const faults: string[] = [];
    void node.failed.then((error) => faults.push(`${error.code}: ${error.message}`));
    const data = store instanceof MemoryStore ? store.data : null;
    const { process } = sim;
    const member = { id, address, sim, process, machine, group, node, store, faults, data };
    this.members.set(id, member);
    return member;
  }

  /** Returns a node's join options. */
  joinOptions(id: string): JoinOptions<C, Q, R> {
    const machine = this.members.get(id)?.machine ?? this.#options.machine();
    const peers = Object.fromEntries(this.ids.map((peer) => [peer, peer]));
    const sync = this.#options.sync?.(id) ?? [logReplay()];
    return { keys: [KEY], machine, sync, peers, ...this.#options.join };
  }

  async #openStore(id: string, data: MemoryData | null): Promise<LogStore> {
    const { ports } = this.sim.node(id);
    const node = toPeerId(id);
    if (this.#options.storage === 'wal') {
      return await this.sim.complete(openWal({ ...ports, node, options: { segmentBytes: 64 * 1024 } }));
    }
    return memoryStore({ ...ports, node, ...(data === null ? {} : { data }) });
  }

  /** Simulates a power loss, in which unsynced data may be lost. */
  crash(id: string): void {
    const { sim, store, address } = this.member(id);
    sim.crash();
    this.hub.kill(address);
    if (store instanceof MemoryStore) store.crash();
  }

  /** Kills a node, like `kill -9`. */
  kill(id: string): void {
    const { sim, store, address } = this.member(id);
    sim.kill();
    this.hub.kill(address);
    if (store instanceof MemoryStore) store.crash();
  }

  /** Returns a node's store, which must be a memory store. */
  memory(id: string): MemoryStore {
    const { store } = this.member(id);
    if (!(store instanceof MemoryStore)) throw new Error(`${id} has no memory store`);
    return store;
  }

  /** Copies a node's disk, so that it can be restored while the node is down. */
  copy(id: string): SimDisk {
    return this.member(id).sim.disk.clone();
  }

  putBack(id: string, copy: SimDisk): void {
    this.member(id).sim.disk.putBack(copy);
  }

  /** Returns all other nodes. */
  others(member: Member<C, Q, R, Machine>): Member<C, Q, R, Machine>[] {
    return [...this.members.values()].filter((other) => other.id !== member.id);
  }

  /** Cuts a node off from all others. */
  isolate(id: string): void {
    this.sim.network.partition([[id]]);
  }

  heal(): void {
    this.sim.network.heal();
  }

  /** Replaces a node's host with an empty one under the same id. */
  wipe(id: string): void {
    const member = this.member(id);
    member.data = null;
    const { disk } = member.sim;
    for (const path of disk.paths()) this.sim.call<void>((done) => disk.unlink(path, done));
  }

  /** Waits until all running nodes have applied the same entries. */
  async converge(limitMs = 20_000): Promise<void> {
    const same = (): boolean => {
      const all = this.running.map((member) => member.group.status());
      const end = Math.max(...all.map((s) => Math.max(s.log.last, s.committed.index)));
      return all.length > 0 && all.every((s) => s.applied.index === end && s.log.last === end);
    };
    await this.until('all nodes are equal', same, limitMs);
  }

  /** Advances time until the condition holds. @throws Error after `limitMs` virtual milliseconds. */
  async until(what: string, holds: () => boolean, limitMs = 20_000): Promise<void> {
    if (await this.sim.runUntil(holds, limitMs)) return;
    throw new Error(`timed out after ${limitMs} virtual ms: ${what}\n${this.show()}`);
  }

  /** Describes the cluster for display. */
  show(): string {
    return [...this.members.values()]
      .map((member) => {
        const s = member.group.status();
        const state = isUp(member) ? s.role : 'down';
        const why = [s.trouble, ...member.faults].filter((text) => text !== null).join('; ');
        const bonds = s.bonds.map((bond) => bond.id).join(',');
        return `${member.id} ${state} term ${s.term} leader ${s.leader} log ${s.log.last} commit ${s.committed.index} applied ${s.applied.index} bonds ${bonds} ${why}`;
      })
      .join('\n');
  }
}
