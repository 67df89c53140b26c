import { Framer } from '@smalti/core/internal';
import { nodeHasher } from '@smalti/platform-node';
import { LIES, type Lie } from '../world/faulty-provider.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { drawTarget, type Fault, resolveTarget } from './fault.ts';

/**
 * The kinds of false sync response to sample from. Those that are hardest to detect are listed more often.
 */
export const WEIGHTED_LIES: readonly Lie[] = [
  ...LIES,
  'phantoms',
  'phantoms',
  'old session',
  'old session',
  'other request',
  'never pruned',
  'too much',
];

/** A node serves sync requests with wrong, short, empty, stale or overlapping responses. */
export const faultyPeer: Fault = {
  name: 'liar',
  weight: 2,
  durationMs: [2_000, 10_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), lie: random.pick(WEIGHTED_LIES) }),
  inject: (world, params) => falsifyResponses(world, resolveTarget(world, params), params.lie as Lie),
};

/**
 * Makes the node's sync providers send false responses.
 * @returns a function that ends the fault, or null if the node is not participating.
 */
export function falsifyResponses(world: World, { id, live }: Member, lie: Lie): (() => void) | null {
  const found = world.faultyProviders.get(id);
  const cluster = live?.status().cluster ?? null;
  if (found === undefined || cluster === null) return null;
  found.framer = new Framer(cluster, nodeHasher);
  found.lie = lie;
  return () => {
    found.lie = null;
  };
}
