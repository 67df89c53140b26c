import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A disk writes to the wrong offset and reports success. */
export const misdirectedWrite: Fault = {
  name: 'misdirected write',
  weight: 0.4,
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    sectors: 1 + random.below(40),
    back: random.chance(0.5),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.lost || !world.budget.tryLoseDisk(member.id)) return null;
    // From now on, any data on that disk may be missing or overwritten.
    world.oracle.mirror(member.id).damaged = true;
    member.mayExit = true;
    const by = Number(params.sectors) * 512;
    member.sim.disk.misdirect(params.back === true ? -by : by);
    return noUndo;
  },
};
