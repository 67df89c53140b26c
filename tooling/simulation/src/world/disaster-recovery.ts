import { toClusterId, toHex } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { bootstrapFromSurvivor, type Founder, inspectSurvivor } from '@smalti/raft';
import type { SimDisk } from '@smalti/simulator';
import type { Member } from './member.ts';
import { SideProcess, toPromise } from './side-process.ts';
import type { World } from './world.ts';

/**
 * Simulates disaster recovery: all other nodes are lost, and an operator creates a new cluster from one
 * survivor, on a new disk.
 *
 * @returns the contents of the new cluster's state machine.
 */
export async function recoverCluster(world: World, survivor: Member): Promise<readonly [string, string][]> {
  const { id, sim } = survivor;
  const name = `${id}-successor`;
  const side = new SideProcess(world, survivor, name);
  const open = async (disk: SimDisk) => {
    const ports = side.portsOn(disk);
    const { stores, log } = await side.open(ports);
    return { ports, stores, log, checkpoints: stores.checkpoints };
  };
  const disk = sim.disk.clone(world.sim, { name: `${name}:` });
  disk.format();
  const from = await open(sim.disk.clone(world.sim, { name: `${name}:from:` }));
  const to = await open(disk);

  const { node, incarnation } = to.stores.log.identity;
  const founder: Founder = {
    cluster: toClusterId(toHex(side.random.bytes(16))),
    group: to.stores.group,
    member: { id: node, incarnation, address: name, preference: 'normal' },
  };
  const remains = await inspectSurvivor(from, nodeHasher);
  await bootstrapFromSurvivor(from, remains, founder, to, nodeHasher);
  await toPromise((done) => to.log.close(done));

  const transport = world.hub.transport(name, to.ports);
  const { machine, joining } = side.join(to.ports, to.stores, {
    transport,
    peers: { [id]: name },
    bootstrap: true,
  });
  await (await joining).when.online();
  const values = [...machine.values];
  side.process.kill();
  world.hub.kill(name);
  return values;
}
