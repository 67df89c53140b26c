import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/**
 * A disk is full for a while. In half of the cases the disk is copy-on-write, like btrfs, and also rejects
 * writes to allocated space.
 */
export const fullDisk: Fault = {
  name: 'full disk',
  weight: 1.5,
  durationMs: [1_000, 12_000],
  draw: (random, nodes) => {
    const target = drawTarget(random, nodes);
    const spare = random.below(8 * 1024);
    // Reuses an existing random value, so that the rest of the plan is unaffected.
    return { target, spare, copyOnWrite: spare % 2 === 1 };
  },
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { disk } = member.sim;
    // A node that starts on a full disk may exit with an error; a running node may not.
    member.wasFull = true;
    disk.capacity = disk.used + Number(params.spare);
    disk.copyOnWrite = params.copyOnWrite === true;
    return () => {
      disk.capacity = Number.POSITIVE_INFINITY;
    };
  },
};
