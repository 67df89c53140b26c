import type { Fault } from './fault.ts';

/**
 * Most voters' disks stay too slow for the clients' write rate. The leader's disk is fast, so the leader
 * accepts more than those voters can persist.
 */
export const slowMajority: Fault = {
  name: 'slow majority',
  durationMs: [4_000, 12_000],
  draw: (random) => ({ syncMs: Math.round(random.between(20, 120)) }),
  inject: (world, { syncMs }) => {
    const { random, latency } = world;
    const maxMs = Number(syncMs);
    const slow = world.members.filter(({ id }) => id !== world.leader?.id);
    for (const { sim } of slow) {
      sim.disk.latency = (operation) =>
        operation.kind === 'sync' ? random.between(maxMs / 2, maxMs) : latency(operation);
    }
    return () => {
      for (const { sim } of slow) sim.disk.latency = latency;
    };
  },
};
