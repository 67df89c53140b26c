import { type Fault, pollUntil } from './fault.ts';

/**
 * Storing a vote takes up to twice the election timeout on every disk, and each leader restarts. Many votes
 * therefore arrive late.
 */
export const slowElections: Fault = {
  name: 'slow elections',
  durationMs: [6_000, 14_000],
  draw: (random) => ({ syncMs: Math.round(random.between(400, 1_000)) }),
  inject: (world, { syncMs }) => {
    const { random, latency, members } = world;
    for (const member of members) {
      // A start takes dozens of syncs, which would keep the node away from all these elections.
      member.sim.disk.latency = (operation) =>
        operation.kind === 'sync' && member.live !== null
          ? random.between(0, Number(syncMs))
          : latency(operation);
    }
    const stop = pollUntil(world, 1_000, 'the leader restarts', () => {
      const { leader } = world;
      if (leader?.live?.status().role === 'leader') world.restart(leader);
    });
    return () => {
      stop();
      for (const { sim } of members) sim.disk.latency = latency;
    };
  },
};
