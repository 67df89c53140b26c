import type { Cluster } from '../cluster.ts';
import type { Fault } from '../plan.ts';

const HOUR_MS = 3_600_000;
const MAX_SKEW_MS = 10_000;

/** Gives each node's wall clock an error of its own. */
async function skewClocks(cluster: Cluster): Promise<void> {
  const { world } = cluster;
  const nodes = [...cluster.nodes];
  cluster.maxClockErrorMs = Math.max(cluster.maxClockErrorMs, 2 * MAX_SKEW_MS);
  for (const { id, host } of nodes) {
    world.clocks.set(host, Math.round(world.random.between(-MAX_SKEW_MS, MAX_SKEW_MS)));
    world.note('clocks', `of ${id} are off by ${host.wall.offset / 1_000} s`);
  }
  await cluster.hold(1_000, 40_000);
  for (const { host } of nodes) world.clocks.set(host, 0);
}

/** The wall clocks of some or all hosts are wrong for a while. Durable members may also start with them. */
export const fault: Fault = {
  // No majority outvotes the clock of a sole voter.
  isMandatoryFor: ({ durable }) => durable === 1,
  async inject(cluster) {
    const { world } = cluster;
    const { random } = world;
    if (random.chance(0.2)) return await skewClocks(cluster);
    const drawn = random.pick([-1, 1, 1]) * random.pick([30_000, 2 * HOUR_MS, 10_000 * HOUR_MS]);
    // Group time never goes back, so it jumps only if a clock is further ahead than any before.
    const isRecord = drawn > 0 && cluster.shape.durable === 1;
    const offset = isRecord ? Math.max(drawn, cluster.maxClockErrorMs + 30_000) : drawn;
    const hosts = random.chance(0.6)
      ? [...cluster.nodes]
      : [random.pick([...cluster.nodes, ...cluster.clients])];
    // One clock may go from this error to the opposite one.
    cluster.maxClockErrorMs = Math.max(cluster.maxClockErrorMs, (offset < 0 ? 2 : 1) * Math.abs(offset));
    const set = (ms: number): void => {
      world.note('clocks', `of ${hosts.map(({ id }) => id).join(', ')} are off by ${ms / 1_000} s`);
      for (const { host } of hosts) world.clocks.set(host, ms);
    };
    const restarting = random.chance(0.5) ? cluster.durable.filter((node) => hosts.includes(node)) : [];
    await cluster.withHosts(restarting, restarting.length, async (nodes) => {
      for (const node of nodes) cluster.crash(node);
      set(offset);
      await cluster.hold(10, 2_000);
      for (const node of nodes) await cluster.start(node);
    });
    await cluster.hold(1_000, 20_000);
    set(0);
  },
};
