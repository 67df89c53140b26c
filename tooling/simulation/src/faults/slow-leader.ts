import { type Fault, resolveTarget } from './fault.ts';

/** Every sync of the current leader's disk is slow, for long enough that it has to transfer leadership. */
export const slowLeader: Fault = {
  name: 'slow leader',
  durationMs: [16_000, 22_000],
  draw: (random) => ({ target: 'leader', syncMs: Math.round(random.between(250, 450)) }),
  inject: (world, params) => {
    const { disk } = resolveTarget(world, params).sim;
    const { latency } = world;
    disk.latency = (operation) => (operation.kind === 'sync' ? Number(params.syncMs) : latency(operation));
    return () => {
      disk.latency = latency;
    };
  },
};
