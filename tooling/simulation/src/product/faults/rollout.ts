import { statusOf } from '../cluster.ts';
import type { Fault } from '../plan.ts';

/**
 * The ephemeral members are replaced one at a time, as Kubernetes replaces the pods of a deployment.
 */
export const fault: Fault = {
  suits: ({ ephemeral }) => ephemeral > 0,
  async inject(cluster) {
    for (const old of cluster.ephemeral) {
      // Overlapping rollouts each add a replacement for the same member, so the cluster would grow without
      // bound.
      if (cluster.nodes.length >= 16) return;
      const node = await cluster.addEphemeral();
      await cluster.holdUntil(
        60_000,
        () => node.process?.member.online === true && statusOf(node)?.unsafe === null,
      );
      await cluster.withHosts([old], 1, (free) => Promise.all(free.map((each) => cluster.close(each))));
      await cluster.hold(0, 1_000);
    }
  },
};
