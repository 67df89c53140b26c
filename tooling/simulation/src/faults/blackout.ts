import type { Fault } from './fault.ts';

/** All nodes lose power at once and restart one after another. */
export const blackout: Fault = {
  name: 'blackout',
  weight: 0.5,
  draw: (random) => ({ apartMs: Math.round(random.between(0, 500)) }),
  inject: (world, { apartMs }) => {
    for (const member of world.members) if (member.sim.running && !member.notStarted) world.powerLoss(member);
    const order = world.random.shuffle(world.members);
    for (const [i, member] of order.entries()) {
      world.bootAfter(member, 50 + i * Number(apartMs), 'power is back');
    }
    return () => {};
  },
};
