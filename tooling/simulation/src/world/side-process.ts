import {
  type BootNonce,
  type GroupLog,
  type Logger,
  type StoreCallback,
  silentLogger,
  silentMeter,
  type Transport,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { createNode, type JoinOptions } from '@smalti/raft';
import { type SimDisk, type SimPorts, SimProcess, SimRandom } from '@smalti/simulator';
import type { KvCommand, KvResult, RestoreListener } from './kv-machine.ts';
import type { Member } from './member.ts';
import { type GroupIdentity, openStores, type Stores } from './open-stores.ts';
import { TIMING } from './settings.ts';
import type { SyncStrategy, World } from './world.ts';

/** Converts a callback-style call into a promise. */
export function toPromise<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

/** These options configure the node of a {@link SideProcess}. */
interface SideNodeOptions
  extends Pick<JoinOptions<KvCommand, string, KvResult>, 'join' | 'peers' | 'bootstrap'> {
  readonly transport: Transport;
  readonly logger?: Logger;
  readonly boot?: BootNonce;
  readonly restored?: RestoreListener;
}

/** A process with a member's id that runs on another machine, and that the invariants do not observe. */
export class SideProcess {
  readonly process: SimProcess;
  readonly random: SimRandom;
  readonly identity: GroupIdentity;
  readonly #strategies: readonly SyncStrategy[];
  readonly #world: World;
  readonly #id: string;

  constructor(world: World, { id, sim }: Member, name: string) {
    this.#world = world;
    this.#id = id;
    this.identity = world.identity;
    this.#strategies = world.strategies();
    this.process = new SimProcess(world.sim, name, 1, sim.wall);
    this.random = new SimRandom(`${name} of ${world.settings.seed}`);
  }

  portsOn(disk: SimDisk): SimPorts {
    const { process, random } = this;
    const { clock, scheduler } = process;
    return { clock, scheduler, random, hasher: nodeHasher, disk: disk.forProcess(process) };
  }

  /** Opens the stores and the group's log, which must be closed again before {@link join}. */
  async open(ports: SimPorts): Promise<{ readonly stores: Stores; readonly log: GroupLog }> {
    const stores = await toPromise<Stores>((done) =>
      openStores(this.#id, ports, this.#world.settings, this.identity, (error, opened) =>
        done(error, opened as Stores),
      ),
    );
    return { stores, log: await toPromise<GroupLog>((done) => stores.log.openGroup(stores.group, done)) };
  }

  /** Starts a node on these stores, with the newest state machine. */
  join(ports: SimPorts, { log: store, checkpoints }: Stores, node: SideNodeOptions) {
    const { identity } = this;
    const { transport, logger = silentLogger, boot, restored = () => {}, ...flags } = node;
    const platform = { ...ports, logger, meter: silentMeter };
    const machine = this.#world.programs.createUnobserved(restored);
    const joining = createNode({
      network: identity.network,
      platform,
      store,
      transport,
      ...(boot && { boot }),
    }).join({
      keys: [identity.key],
      machine,
      sync: this.#strategies,
      timing: TIMING,
      ...flags,
      ...(checkpoints && { checkpoints: { store: checkpoints } }),
    });
    return { machine, joining };
  }
}
