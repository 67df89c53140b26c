import { MISBEHAVIORS, type Misbehavior } from '../world/strategies/strategy-faults.ts';
import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/** The probability that all nodes have the bug. */
const ALL_NODES_SHARE = 1 / 2;

/**
 * Sync strategies misbehave for a while: they make forbidden requests, end in invalid ways, or serve peers
 * badly.
 */
export const faultyStrategy: Fault = {
  name: 'unruly way',
  durationMs: [1_000, 6_000],
  draw: (random, nodes) => ({
    target: random.chance(ALL_NODES_SHARE) ? 'everybody' : drawTarget(random, nodes),
    misbehavior: random.pick(MISBEHAVIORS),
  }),
  inject: (world, params) => {
    const { plugins, ids } = world;
    if (plugins === null) return null;
    const targets = params.target === 'everybody' ? ids : [resolveTarget(world, params).id];
    const faults = targets.map((id) => plugins.faultsOf(id));
    const misbehavior = params.misbehavior as Misbehavior;
    for (const each of faults) each.misbehavior = misbehavior;
    return () => {
      for (const each of faults) if (each.misbehavior === misbehavior) each.misbehavior = null;
    };
  },
};
