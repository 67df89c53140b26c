import { ALL_MISTAKES, type Mistake } from '../world/ways/mistakes.ts';
import { drawTarget, type Fault, nothing, targetOf } from './fault.ts';

/** A node is started with an invalid set of sync strategies. It must exit with an error, and is then restarted normally. */
export const wrongWays: Fault = {
  name: 'wrong ways',
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), mistake: random.pick(ALL_MISTAKES) }),
  inject: (world, params) => {
    const member = targetOf(world, params);
    if (member.live === null || member.heldDown) return null;
    member.mistake = params.mistake as Mistake;
    world.restart(member);
    return nothing;
  },
};
