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
    mood: random.pick(MISBEHAVIORS),
  }),
  strike: (world, particulars) => {
    const { plugins, ids } = world;
    if (plugins === null) return null;
    const targets = particulars.target === 'everybody' ? ids : [targetOf(world, particulars).id];
    const unruly = targets.map((id) => plugins.of(id));
    const mood = particulars.mood as Misbehavior;
    for (const each of unruly) each.mood = mood;
    return () => {
      for (const each of unruly) if (each.mood === mood) each.mood = null;
    };
  },
};
