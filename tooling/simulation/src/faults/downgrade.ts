import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/**
 * A node is downgraded after the new state machine version has become active. It must stop applying entries,
 * or refuse to start, until it is upgraded again.
 */
export const downgrade: Fault = {
  name: 'old program',
  durationMs: [500, 6_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes) }),
  inject: (world, params) => {
    const { programs, settings } = world;
    const member = resolveTarget(world, params);
    const { id } = member;
    // In runs with poison commands, the simulated operator already decides which program the failed nodes
    // run.
    if (
      !programs.isVersionRaised ||
      settings.poison !== undefined ||
      member.live === null ||
      programs.isDowngraded(id)
    )
      return null;
    const give = (isOld: boolean): void => {
      programs.setDowngraded(id, isOld);
      if (member.sim.running) world.kill(member);
      if (!member.heldDown) world.boot(member);
    };
    give(true);
    return () => give(false);
  },
};
