import type { Fault } from '../plan.ts';

/** A member or a client stops for a while, as in a long garbage collection or on a suspended machine. */
export const fault: Fault = {
  inject: (cluster) =>
    cluster.withHosts([...cluster.nodes, ...cluster.clients], 1, async ([paused]) => {
      if (paused === undefined) return;
      cluster.pause(paused);
      await cluster.hold(100, 25_000);
      cluster.resume(paused);
    }),
};
