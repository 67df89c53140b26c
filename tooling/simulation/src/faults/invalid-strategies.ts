import { ALL_MISTAKES, type Mistake } from '../world/strategies/invalid-lists.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * A node is started with an invalid set of sync strategies. It must exit with an error, and is then restarted
 * normally.
 */
export const invalidStrategies: Fault = {
  name: 'wrong ways',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), mistake: random.pick(ALL_MISTAKES) }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.live === null || member.heldDown) return null;
    member.configMistake = params.mistake as Mistake;
    world.restart(member);
    return noUndo;
  },
};
