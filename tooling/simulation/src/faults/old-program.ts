import { drawTarget, type Fault, targetOf } from './fault.ts';

/**
 * Somebody starts a node with the program that it had before, though what only the new one knows is in force: it applies no
 * more, or does not start, until it is given the new one again.
 */
export const oldProgram: Fault = {
  name: 'old program',
  lasts: [500, 6_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  strike: (world, particulars) => {
    const { programs, settings } = world;
    const member = targetOf(world, particulars);
    const { id } = member;
    // Where machines fail at commands, operators look after those that have.
    if (!programs.raised || settings.poison !== undefined || member.live === null || programs.isOld(id))
      return null;
    const give = (isOld: boolean): void => {
      programs.giveOld(id, isOld);
      if (member.sim.running) world.kill(member);
      if (!member.heldDown) world.boot(member);
    };
    give(true);
    return () => give(false);
  },
};
