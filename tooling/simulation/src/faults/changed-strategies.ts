import { ADDED_STRATEGIES, type AddedStrategy } from '../world/added-strategies.ts';
import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/**
 * Restarts a node with a different set of additional sync strategies. This fault occurs many times in a run,
 * so strategies are added and removed as in a rolling restart.
 */
export const changedStrategies: Fault = {
  name: 'other strategies',
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    added: random.pick([[], ...ADDED_STRATEGIES.map((each) => [each]), ['relay/1', 'archive/1']]),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    if (member.live === null || member.heldDown) return null;
    member.addedStrategies = params.added as readonly AddedStrategy[];
    world.restart(member);
    return noUndo;
  },
};
