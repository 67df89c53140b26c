import {
  type GroupId,
  type GroupLog,
  type SmaltiError,
  type SnapshotStore,
  type StoreCallback,
  silentLogger,
  silentMeter,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { createNode, type Group } from '@smalti/raft';
import { type SimPorts, SimProcess, SimRandom } from '@smalti/simulator';
import { memoryHub } from '@smalti/transport-memory';
import type { KvCommand, KvResult } from './kv-machine.ts';
import type { Member } from './member.ts';
import { openStores, type Stores } from './open-stores.ts';
import { CountingKv } from './programs.ts';
import { TIMING } from './settings.ts';
import type { World } from './world.ts';

/** The content of a forged state that the group never agreed on. */
export const FORGED = 'forged';

/** The polling interval for a started copy, and the maximum number of polls. */
const POLL_INTERVAL_MS = 100;
const MAX_POLLS = 50;

/** The group's open stores in a copy. */
export interface CopiedStores {
  readonly log: GroupLog;
  readonly checkpoints: SnapshotStore;
}

export function settled<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

/** A copy of a node's directory on a separate machine that can reach no peer. */
export class DirectoryCopy {
  readonly #world: World;
  readonly #of: Member;
  readonly #process: SimProcess;
  readonly #ports: SimPorts;
  #stores: Stores | null = null;
  #log: GroupLog | null = null;
  #group: Group<KvCommand, string, KvResult> | null = null;
  /** True if the copy has loaded a forged state. */
  believesForgery = false;

  constructor(world: World, of: Member) {
    const { sim } = of;
    const name = `${of.id}-apart-${Math.round(world.sim.now)}`;
    this.#world = world;
    this.#of = of;
    this.#process = new SimProcess(world.sim, name, 1, sim.wall);
    const { clock, scheduler } = this.#process;
    const random = new SimRandom(`${name} of ${world.settings.seed}`);
    // The copy's disk is healthy, whatever faults the node's own disk has.
    const sound = { capacity: Number.POSITIVE_INFINITY, latency: () => 0.1 };
    const disk = sim.disk.clone(world.sim, { name: `${name}:`, ...sound }).forProcess(this.#process);
    this.#ports = { clock, scheduler, random, hasher: nodeHasher, disk };
  }

  /** Opens the copied stores for modification. */
  async open(): Promise<CopiedStores> {
    const { settings, means } = this.#world;
    const stores = await settled<Stores>((done) =>
      openStores(this.#of.id, this.#ports, settings, means.place, (error, opened) =>
        done(error, opened as Stores),
      ),
    );
    this.#stores = stores;
    this.#log = await settled<GroupLog>((done) => stores.log.openGroup(stores.group as GroupId, done));
    return { log: this.#log, checkpoints: stores.checkpoints as SnapshotStore };
  }

  /** Starts the node. @returns the startup error, or null. */
  async start(): Promise<SmaltiError | null> {
    const { log: store, checkpoints } = this.#stores as Stores;
    const { place, sync } = this.#world.means;
    await settled((done) => (this.#log as GroupLog).close(done));
    const platform = { ...this.#ports, logger: silentLogger, meter: silentMeter };
    const transport = memoryHub(this.#ports).transport(this.#of.address);
    const restored = (values: Iterable<[string, string]>): void => {
      for (const [key] of values) if (key === FORGED) this.believesForgery = true;
    };
    try {
      this.#group = await createNode({ network: place.network, platform, store, transport }).join({
        keys: [place.key],
        machine: new CountingKv({ applied: () => {}, restored }, null, { atOnce: false, inForce: () => {} }),
        sync,
        join: ['nobody'],
        timing: TIMING,
        checkpoints: { store: checkpoints as SnapshotStore },
      });
    } catch (error) {
      return error as SmaltiError;
    }
    await this.#wait();
    return null;
  }

  /** Waits until the node has applied `index`. @returns false if it does not. */
  async applies(index: number): Promise<boolean> {
    for (let i = 0; i < MAX_POLLS; i++) {
      if ((this.#group?.status().applied.index ?? 0) >= index) return true;
      await this.#wait();
    }
    return false;
  }

  #wait(): Promise<void> {
    return new Promise((looked) => {
      this.#world.sim.schedule(POLL_INTERVAL_MS, 'look at a copy', looked);
    });
  }

  end(): void {
    this.#process.kill();
  }
}
