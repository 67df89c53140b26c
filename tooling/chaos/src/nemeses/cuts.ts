import type { ChaosCluster } from '../cluster/chaos-cluster.ts';
import type { ChaosNode } from '../cluster/chaos-node.ts';
import type { ActiveFault } from './nemesis.ts';

/** One direction of a link. */
export type DirectedLink = readonly [from: ChaosNode, to: ChaosNode];

/** Cuts the given directed links. Healing the fault restores exactly those links. */
export function cutLinks(
  cluster: ChaosCluster,
  description: string,
  links: readonly DirectedLink[],
): ActiveFault {
  for (const [from, to] of links) cluster.namespaces.cut(from.number, to.number);
  return {
    description,
    heal: () => {
      for (const [from, to] of links) cluster.namespaces.restore(from.number, to.number);
    },
  };
}

/** Returns both directions of every link between the two sets. */
export function linksBetween(some: readonly ChaosNode[], others: readonly ChaosNode[]): DirectedLink[] {
  return some.flatMap((a) =>
    others.flatMap((b): DirectedLink[] => [
      [a, b],
      [b, a],
    ]),
  );
}
