import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** A disk has high latency. */
export const slowDisk: Fault = {
  name: 'slow disk',
  durationMs: [500, 6_000],
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    mostMs: Math.round(random.between(5, 400)),
  }),
  inject: (world, params) => {
    const { disk } = resolveTarget(world, params).sim;
    const { random, latency } = world;
    disk.latency = ({ kind }) =>
      kind === 'sync' || kind === 'syncDirectory'
        ? random.between(1, Number(params.mostMs))
        : random.between(0.01, 2);
    // Restore the default latency, not the previous one. The previous latency may come from another instance
    // of this fault, which may have ended since.
    return () => {
      disk.latency = latency;
    };
  },
};
