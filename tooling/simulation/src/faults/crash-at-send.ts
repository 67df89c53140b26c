import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A process crashes just before it sends a message. */
export const crashAtSend: Fault = {
  name: 'crash at a message',
  weight: 2,
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    after: 1 + random.below(30),
    ending: random.pick(['power loss', 'kill']),
    downMs: Math.round(random.between(20, 2_000)),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { after, ending, downMs } = params;
    world.crashPoints.atSend(member.id, Number(after), ending as 'kill', () =>
      world.bootAfter(member, Number(downMs)),
    );
    return noUndo;
  },
};
