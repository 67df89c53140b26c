import type { GroupLog, SmaltiError, SnapshotStore } from '@smalti/core';
import type { Group } from '@smalti/raft';
import type { SimPorts } from '@smalti/simulator';
import { memoryHub } from '@smalti/transport-memory';
import type { KvCommand, KvResult } from './kv-machine.ts';
import type { Member } from './member.ts';
import type { Stores } from './open-stores.ts';
import { SideProcess, toPromise } from './side-process.ts';
import type { World } from './world.ts';

/** The content of a forged state that the group never agreed on. */
export const FORGED_VALUE = 'forged';

/** The polling interval for a started copy, and the maximum number of polls. */
const POLL_INTERVAL_MS = 100;
const MAX_POLLS = 50;

/** The group's open stores in a copy. */
export interface CopiedStores {
  readonly log: GroupLog;
  readonly checkpoints: SnapshotStore;
}

/** A copy of a node's directory on a separate machine that can reach no peer. */
export class DirectoryCopy {
  readonly #world: World;
  readonly #original: Member;
  readonly #sideProcess: SideProcess;
  readonly #ports: SimPorts;
  #stores: Stores | null = null;
  #log: GroupLog | null = null;
  #group: Group<KvCommand, string, KvResult> | null = null;
  /** True if the copy has loaded a forged state. */
  hasForgedState = false;

  constructor(world: World, of: Member) {
    const name = `${of.id}-apart-${Math.round(world.sim.now)}`;
    this.#world = world;
    this.#original = of;
    this.#sideProcess = new SideProcess(world, of, name);
    // The copy's disk is healthy, whatever faults the node's own disk has.
    const sound = { capacity: Number.POSITIVE_INFINITY, latency: () => 0.1 };
    this.#ports = this.#sideProcess.portsOn(of.sim.disk.clone(world.sim, { name: `${name}:`, ...sound }));
  }

  /** Opens the copied stores for modification. */
  async open(): Promise<CopiedStores> {
    const { stores, log } = await this.#sideProcess.open(this.#ports);
    this.#stores = stores;
    this.#log = log;
    return { log, checkpoints: stores.checkpoints as SnapshotStore };
  }

  /**
   * Starts the node.
   * @returns the startup error, or null.
   */
  async start(): Promise<SmaltiError | null> {
    await toPromise((done) => (this.#log as GroupLog).close(done));
    const transport = memoryHub(this.#ports).transport(this.#original.address);
    const restored = (values: Iterable<[string, string]>): void => {
      for (const [key] of values) if (key === FORGED_VALUE) this.hasForgedState = true;
    };
    try {
      const node = { transport, restored, join: ['nobody'] };
      this.#group = await this.#sideProcess.join(this.#ports, this.#stores as Stores, node).joining;
    } catch (error) {
      return error as SmaltiError;
    }
    await this.#waitOnePoll();
    return null;
  }

  /**
   * Waits until the node has applied `index`.
   * @returns false if it does not.
   */
  async waitForApplied(index: number): Promise<boolean> {
    for (let i = 0; i < MAX_POLLS; i++) {
      if ((this.#group?.status().applied.index ?? 0) >= index) return true;
      await this.#waitOnePoll();
    }
    return false;
  }

  #waitOnePoll(): Promise<void> {
    return new Promise((chunksPolled) => {
      this.#world.sim.schedule(POLL_INTERVAL_MS, 'look at a copy', chunksPolled);
    });
  }

  end(): void {
    this.#sideProcess.process.kill();
  }
}
