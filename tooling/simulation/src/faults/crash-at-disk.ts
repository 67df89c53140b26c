import { drawTarget, type Fault, noUndo, resolveTarget } from './fault.ts';

/** A process crashes just before or after a disk operation. */
export const crashAtDisk: Fault = {
  name: 'crash at a disk operation',
  weight: 2,
  draw: (random, nodes) => ({
    target: drawTarget(random, nodes),
    after: 1 + random.below(20),
    stage: random.pick(['submitted', 'applied']),
    ending: random.pick(['power loss', 'kill']),
    downMs: Math.round(random.between(20, 2_000)),
  }),
  inject: (world, params) => {
    const member = resolveTarget(world, params);
    const { after, stage, ending, downMs } = params;
    world.crashPoints.atDisk(member.id, Number(after), stage as 'applied', ending as 'kill', () =>
      world.bootAfter(member, Number(downMs)),
    );
    return noUndo;
  },
};
