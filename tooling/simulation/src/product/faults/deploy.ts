import type { Fault } from '../plan.ts';

/** The durable members are restarted one at a time. */
export const fault: Fault = {
  suits: ({ durable }) => durable > 0,
  async inject(cluster) {
    for (const node of cluster.world.random.shuffle(cluster.durable)) {
      await cluster.withHosts([node], 1, async (free) => {
        if (free.length === 0) return;
        await cluster.close(node);
        await cluster.hold(50, 5_000);
        await cluster.start(node);
        await cluster.holdUntil(30_000, () => node.process?.member.online === true);
      });
    }
  },
};
