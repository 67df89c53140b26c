import { drawTarget, type Fault, targetOf } from './fault.ts';

/**
 * A disk has no room any more, and later has. On half of them, as on btrfs, nothing is written in place: what had its room is
 * refused as well.
 */
export const fullDisk: Fault = {
  name: 'full disk',
  weight: 1.5,
  lasts: [1_000, 12_000],
  draw: (random, nodes) => {
    const target = drawTarget(random, nodes);
    const spare = random.below(8 * 1024);
    // Out of the same draw, so that plans are otherwise what they were.
    return { target, spare, copyOnWrite: spare % 2 === 1 };
  },
  strike: (world, particulars) => {
    const member = targetOf(world, particulars);
    const { disk } = member.sim;
    // A node that starts on a full disk may say so and end; one that runs may not.
    member.wasFull = true;
    disk.capacity = disk.used + Number(particulars.spare);
    disk.copyOnWrite = particulars.copyOnWrite === true;
    return () => {
      disk.capacity = Number.POSITIVE_INFINITY;
    };
  },
};
