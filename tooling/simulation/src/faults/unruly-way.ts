import { MISBEHAVIORS, type Misbehavior } from '../world/ways/unruly.ts';
import { drawTarget, type Fault, targetOf } from './fault.ts';

/** The probability that all nodes have the bug. */
const EVERYWHERE = 1 / 2;

/** Sync strategies misbehave for a while: they make forbidden requests, end in invalid ways, or serve peers badly. */
export const unrulyWay: Fault = {
  name: 'unruly way',
  lasts: [1_000, 6_000],
  draw: (random, nodes) => ({
    target: random.chance(EVERYWHERE) ? 'everybody' : drawTarget(random, nodes),
    misbehavior: random.pick(MISBEHAVIORS),
  }),
  inject: (world, params) => {
    const { plugins, ids } = world;
    if (plugins === null) return null;
    const targets = params.target === 'everybody' ? ids : [targetOf(world, params).id];
    const unruly = targets.map((id) => plugins.of(id));
    const misbehavior = params.misbehavior as Misbehavior;
    for (const each of unruly) each.misbehavior = misbehavior;
    return () => {
      for (const each of unruly) if (each.misbehavior === misbehavior) each.misbehavior = null;
    };
  },
};
