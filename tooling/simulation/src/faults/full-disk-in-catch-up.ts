import { type Fault, pollUntil } from './fault.ts';

const POLL_INTERVAL_MS = 50;

/**
 * The disk of a node that is catching up is full for a while, whether it is writing chunks, entries or the
 * installed state.
 */
export const fullDiskInCatchUp: Fault = {
  name: 'no room to catch up',
  durationMs: [3_000, 10_000],
  draw: (random) => ({
    spare: random.below(32 * 1024),
    copyOnWrite: random.chance(0.5),
    fullMs: Math.round(random.between(100, 3_000)),
  }),
  inject: (world, { spare, copyOnWrite, fullMs }) => {
    let free = (): void => {};
    const stop = pollUntil(world, POLL_INTERVAL_MS, 'look who catches up', () => {
      const member = world.members.find(({ live }) => live?.status().sync?.session != null);
      if (member === undefined) return false;
      const { disk } = member.sim;
      member.wasFull = true;
      disk.capacity = disk.used + Number(spare);
      disk.copyOnWrite = copyOnWrite === true;
      world.note(`${member.id} catches up, and has no room`);
      free = () => {
        free = () => {};
        disk.capacity = Number.POSITIVE_INFINITY;
      };
      world.sim.schedule(Number(fullMs), `room for ${member.id}`, () => free());
      return true;
    });
    return () => {
      stop();
      free();
    };
  },
};
