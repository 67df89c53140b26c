import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** No fsync completes for a while. */
export const hangingDisk: Fault = {
  name: 'hanging sync',
  durationMs: [200, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { disk } = member.sim;
    disk.hangSyncs();
    member.diskHangs = true;
    return () => {
      disk.releaseSyncs();
      member.diskHangs = false;
    };
  },
};
