import { drawTarget, type Fault, targetOf } from './fault.ts';

/** No fsync completes for a while. */
export const hangingDisk: Fault = {
  name: 'hanging sync',
  lasts: [200, 4_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    const { disk } = member.sim;
    disk.hangSyncs();
    member.hangs = true;
    return () => {
      disk.releaseSyncs();
      member.hangs = false;
    };
  },
};
