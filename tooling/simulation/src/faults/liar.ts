import { Framer } from '@smalti/core';
import { nodeHasher } from '@smalti/platform-node';
import { LIES, type Lie } from '../world/liar.ts';
import type { Member } from '../world/member.ts';
import type { World } from '../world/world.ts';
import { drawTarget, type Fault, targetOf } from './fault.ts';

/** What shows least by itself comes more often. */
export const DRAWN_LIES: readonly Lie[] = [
  ...LIES,
  'phantoms',
  'phantoms',
  'old session',
  'old session',
  'other request',
  'never pruned',
  'too much',
];

/** A node answers those who catch up with what is wrong, short, empty, stale or overlapping. */
export const liar: Fault = {
  name: 'liar',
  weight: 2,
  lasts: [2_000, 10_000],
  draw: (random, nodes) => ({ target: drawTarget(random, nodes), lie: random.pick(DRAWN_LIES) }),
  strike: (world, particulars) => letLie(world, targetOf(world, particulars), particulars.lie as Lie),
};

/** From now on that node lies. @returns what ends it, or null if it does not take part. */
export function letLie(world: World, { id, live }: Member, lie: Lie): (() => void) | null {
  const found = world.liars.get(id);
  const cluster = live?.status().cluster ?? null;
  if (found === undefined || cluster === null) return null;
  found.framer = new Framer(cluster, nodeHasher);
  found.lie = lie;
  return () => {
    found.lie = null;
  };
}
