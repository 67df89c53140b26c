import { ValuesCluster } from './values-cluster.ts';

/** Upgrades a service under load, with rollbacks and changes of leader, and then restarts each node. */
export async function upgradeValues(seed: number, switches: boolean): Promise<ValuesCluster> {
  const cluster = await new ValuesCluster(seed, switches).ready();
  const { random } = cluster.sim;
  const oldIds = cluster.tap.oldProtocolNodes;
  while (oldIds.size > 0) {
    await cluster.load(50);
    const upgraded = cluster.ids.filter((id) => !oldIds.has(id));
    if (upgraded.length > 0 && random.chance(0.3)) await cluster.restartAs(random.pick(upgraded), 'old');
    else await cluster.restartAs(random.pick([...oldIds]), 'new');
    await cluster.load(40);
    const { id } = await cluster.untilLeader();
    await cluster.restartAs(id, oldIds.has(id) ? 'old' : 'new');
  }
  await cluster.until('the activation', () =>
    cluster.running.every(({ group }) => group.status().activation.inForce > 0),
  );
  await cluster.sim.runFor(3_000);
  cluster.orderedAfter = (await cluster.untilLeader()).group.status().log.last;
  for (const id of cluster.ids) {
    await cluster.restartAs(id, 'new');
    await cluster.load(60);
  }
  return cluster;
}
