import {
  type GroupId,
  type GroupLog,
  type LogStore,
  type StoreCallback,
  silentLogger,
  silentMeter,
  toClusterId,
  toHex,
} from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { createNode, type Founder, findRemains, foundFromRemains, type GroupStores } from '@smalti/raft';
import { type SimDisk, type SimPorts, SimProcess, SimRandom } from '@smalti/simulator';
import type { CopyDeps } from './live-copy.ts';
import type { Member } from './member.ts';
import { openStores, type Stores } from './open-stores.ts';
import { CountingKv } from './programs.ts';
import { TIMING } from './settings.ts';
import type { World } from './world.ts';

/** A node's open stores for its group. */
interface Opened extends GroupStores {
  readonly ports: SimPorts;
  readonly group: GroupId;
  readonly store: LogStore;
}

function settled<T = void>(submit: (done: StoreCallback<T>) => void): Promise<T> {
  return new Promise((resolve, reject) => {
    submit((error, value) => (error === null ? resolve(value) : reject(error)));
  });
}

/**
 * Simulates disaster recovery: all other nodes are lost, and an operator creates a new cluster from one survivor, on a
 * new disk.
 *
 * @returns the contents of the new cluster's state machine.
 */
export async function succeed(
  world: World,
  { id, sim }: Member,
  { hub, place, sync }: CopyDeps,
): Promise<readonly [string, string][]> {
  const name = `${id}-successor`;
  const process = new SimProcess(world.sim, name, 1, sim.wall);
  const { clock, scheduler } = process;
  const random = new SimRandom(`${name} of ${world.settings.seed}`);
  const open = async (disk: SimDisk): Promise<Opened> => {
    const ports = { clock, scheduler, random, hasher: nodeHasher, disk: disk.forProcess(process) };
    const stores = await settled<Stores>((done) =>
      openStores(id, ports, world.settings, place, (error, opened) => done(error, opened as Stores)),
    );
    const log = await settled<GroupLog>((done) => stores.log.openGroup(stores.group, done));
    return { ports, group: stores.group, store: stores.log, log, checkpoints: stores.checkpoints };
  };
  const disk = sim.disk.clone(world.sim, { name: `${name}:` });
  disk.format();
  const from = await open(sim.disk.clone(world.sim, { name: `${name}:from:` }));
  const to = await open(disk);

  const { node, incarnation } = to.store.identity;
  const founder: Founder = {
    cluster: toClusterId(toHex(random.bytes(16))),
    group: to.group,
    member: { id: node, incarnation, address: name, preference: 'normal' },
  };
  const remains = await findRemains(from, nodeHasher);
  await foundFromRemains(from, remains, founder, to, nodeHasher);
  await settled((done) => to.log.close(done));

  const platform = { ...to.ports, logger: silentLogger, meter: silentMeter };
  const transport = hub.transport(name, to.ports);
  const begun = createNode({ network: place.network, platform, store: to.store, transport });
  const machine = new CountingKv({ applied: () => {}, restored: () => {} }, null, {
    atOnce: false,
    inForce: () => {},
  });
  const { checkpoints: store } = to;
  const group = await begun.join({
    keys: [place.key],
    machine,
    sync,
    peers: { [id]: name },
    bootstrap: true,
    timing: TIMING,
    ...(store === null ? {} : { checkpoints: { store } }),
  });
  await group.when.online();
  const values = [...machine.values];
  process.kill();
  hub.kill(name);
  return values;
}
