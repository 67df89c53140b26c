import type { Fault } from '../plan.ts';

/**
 * Ephemeral members are killed with their disks, and replaced. Beside durable members, the group must survive
 * the loss of all.
 */
export const fault: Fault = {
  suits: ({ ephemeral }) => ephemeral > 0,
  inject: (cluster) =>
    cluster.withHosts(cluster.ephemeral, cluster.shape.durable === 0 ? 1 : 9, async (nodes) => {
      for (const node of nodes) cluster.crash(node);
      await cluster.hold(100, 10_000);
      for (const _ of nodes) await cluster.addEphemeral();
    }),
};
