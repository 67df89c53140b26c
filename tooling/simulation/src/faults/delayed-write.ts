import type { Fault } from './fault.ts';

/**
 * A leader has only one follower left, and that follower's disk write is slow. Meanwhile another leader
 * overwrites the entries being written, so the write's completion no longer proves that the follower has
 * them.
 */
export const delayedWrite: Fault = {
  name: 'late disk',
  durationMs: [2_500, 5_000],
  draw: (random, nodes) => ({
    order: random.shuffle(nodes),
    togetherMs: Math.round(random.between(50, 400)),
    awayMs: Math.round(random.between(1_000, 2_500)),
  }),
  inject: (world, { order, togetherMs, awayMs }) => {
    const { leader, sim, voters } = world;
    const follower = (order as readonly string[])
      .map((id) => world.member(id))
      .find((member) => member !== leader && member.live !== null && voters.includes(member.id));
    if (leader === null || follower === undefined || follower.diskHangs) return null;
    const { disk } = follower.sim;
    disk.hangSyncs();
    follower.diskHangs = true;
    let over = false;
    const split = (parts: readonly (readonly string[])[]): void => {
      if (!over) sim.network.partition(parts);
    };
    split([[leader.id, follower.id]]);
    sim.schedule(Number(togetherMs), 'the leader is alone', () => split([[leader.id]]));
    sim.schedule(Number(togetherMs) + Number(awayMs), 'the leader is back', () => split([]));
    return () => {
      split([]);
      over = true;
      disk.releaseSyncs();
      follower.diskHangs = false;
    };
  },
};
