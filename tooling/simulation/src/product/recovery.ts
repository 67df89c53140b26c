/** Ends the faults of a cluster, in part or completely, and demands that it recovers. */
import type { Smalti } from 'smalti';
import type { TestNode } from 'smalti/internal';
import { App } from './app.ts';
import { type Cluster, statusOf } from './cluster.ts';
import { MAX_RECOVERY_MS } from './world.ts';

const MAX_PROGRESS_MS = 60_000;

/** Heals the links and processes of a majority, and leaves every other fault as it is. */
export async function expectMajorityProgress(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const { network } = world.sim;
  const majority = pickMajority(cluster);
  world.note('liveness', `heals only ${majority.map(({ id }) => id).join(', ')}`);
  for (const a of majority) {
    for (const b of majority) {
      if (a === b) continue;
      network.heal(a.id, b.id);
      network.setDirection(a.id, b.id, {});
    }
  }
  await Promise.all(majority.map((node) => cluster.revive(node)));
  const waiting = new Set(majority);
  const writes = majority.map(async (node) => {
    const app = new App(cluster, node.host, node.process?.api as Smalti, true);
    const write = () => app.attempt(app.probes.cell('progress').set(node.id));
    while (waiting.has(node) && (await write()) === undefined) await app.sleep(100);
    waiting.delete(node);
  });
  // A member uses only its own link to the leader, which need not belong to the healed majority.
  const reachesLeader = ({ id }: TestNode) => world.isLinkHealthy(id, cluster.leader?.id ?? id);
  await world.eventually('majority-makes-progress', MAX_PROGRESS_MS, () => {
    const stuck = [...waiting].filter((node) => waiting.size === majority.length || reachesLeader(node));
    return stuck.length === 0 ? null : `no write has succeeded on ${stuck.map(({ id }) => id).join(', ')}`;
  });
  if (waiting.size > 0) world.count('member without a link to the leader');
  waiting.clear();
  await Promise.all(writes);
}

/**
 * Returns a random small set of durable members that has a majority in every configuration that a running
 * node knows.
 */
function pickMajority(cluster: Cluster): TestNode[] {
  const candidates = cluster.world.random.shuffle(cluster.durable);
  const voterSets = cluster.nodes.flatMap((node) => {
    const members = statusOf(node)?.members ?? [];
    // The status does not tell the two halves of a joint configuration apart.
    if (members.some(({ role }) => role === 'outgoing')) return [[]];
    return members.length === 0
      ? []
      : [members.flatMap(({ id, role }) => (role === 'voter' ? [id as string] : []))];
  });
  const chosen = candidates.splice(0, Math.floor(candidates.length / 2) + 1);
  const hasMajority = (voters: string[]) =>
    2 * chosen.filter(({ id }) => voters.includes(id)).length > voters.length;
  while (candidates.length > 0 && !voterSets.every(hasMajority)) chosen.push(...candidates.splice(0, 1));
  return chosen;
}

/** Ends all faults, and starts every host that is down. */
export async function healAll(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const hosts = [...cluster.nodes, ...cluster.clients];
  world.note('operator', 'ends all faults');
  world.sim.network.heal();
  cluster.archiveFaults = 0;
  cluster.credentials.issuer = 'healthy';
  world.clocks.correctAll();
  for (const { id } of hosts) for (const other of hosts) world.sim.network.setDirection(id, other.id, {});
  await Promise.all(hosts.map((host) => cluster.revive(host)));
  cluster.calm.forgetFaults();
}

/**
 * Waits until the group has all its members and voters, and every member is online. Replaces the ephemeral
 * members that are gone.
 */
export async function waitForAllMembers(cluster: Cluster): Promise<void> {
  const { world, shape } = cluster;
  await world.eventually('members-recover', MAX_RECOVERY_MS, async () => {
    while (cluster.ephemeral.length < shape.ephemeral) await cluster.addEphemeral();
    const { leader, nodes } = cluster;
    if (leader === undefined) return 'there is no leader';
    const offline = nodes.find(({ process }) => process?.member.online !== true);
    if (offline !== undefined) return `${offline.id} is offline: ${offline.process?.member.waitsFor}`;
    const members = statusOf(leader)?.members ?? [];
    const voters = members.filter(({ role }) => role !== 'learner');
    const isWhole =
      voters.length === (shape.durable || 3) &&
      voters.every(({ id }) => nodes.some((node) => node.id === id));
    return isWhole ? null : `the voters are ${voters.map(({ id }) => id).join(', ')}`;
  });
  await world.eventually('durable-members-vote', MAX_RECOVERY_MS, () => {
    const learners = cluster.durable.filter((node) => statusOf(node)?.voter !== true);
    return learners.length === 0 ? null : `${learners.map(({ id }) => id).join(', ')} still have no vote`;
  });
}
