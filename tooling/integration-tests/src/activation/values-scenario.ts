import { withInternals } from '@smalti/raft/internal';
import { check } from '../scripted-cluster.ts';
import { ValuesCluster } from './values-cluster.ts';

/**
 * Deploys a service's newer code under load, with rollbacks and changes of leader, and then restarts each
 * node.
 */
export async function upgradeValues(seed: number, switches: boolean): Promise<ValuesCluster> {
  const cluster = await new ValuesCluster(seed, switches).ready();
  const { random } = cluster.sim;
  const { oldIds } = cluster;
  while (oldIds.size > 0) {
    await cluster.load(50);
    const upgraded = cluster.ids.filter((id) => !oldIds.has(id));
    if (upgraded.length > 0 && random.chance(0.3)) await cluster.restartAs(random.pick(upgraded), 'old');
    else await cluster.restartAs(random.pick([...oldIds]), 'new');
    await cluster.load(40);
    if (oldIds.size > 0) await checkSettled(cluster);
    const { id } = await cluster.untilLeader();
    await cluster.restartAs(id, oldIds.has(id) ? 'old' : 'new');
  }
  await cluster.sim.runFor(5_000);
  if (switches) cluster.switchedAfter = (await cluster.untilLeader()).group.status().log.last;
  for (const id of cluster.ids) {
    await cluster.restartAs(id, 'new');
    await cluster.load(60);
  }
  return cluster;
}

/** While a member is known to run the older code, no node may delay a call for the switch. */
async function checkSettled(cluster: ValuesCluster): Promise<void> {
  await cluster.untilLeader();
  await cluster.converge();
  await cluster.sim.runFor(100);
  for (const { id, group } of cluster.running)
    check(
      withInternals(group).briefStatus().machineVersion.isSettled,
      `${id} delays calls during a rolling upgrade`,
    );
}

/**
 * Starts a group whose code has switched already, but does not say so with `oldestVersion`. It begins at
 * version 1.
 */
export async function startSwitched(seed: number): Promise<ValuesCluster> {
  const cluster = new ValuesCluster(seed, true);
  cluster.oldIds.clear();
  cluster.switchedAfter = 0;
  await cluster.start();
  await cluster.load(100);
  return cluster;
}
