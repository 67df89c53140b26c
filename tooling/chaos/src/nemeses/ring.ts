import { cutLinks, type DirectedLink } from './cuts.ts';
import { formatIds, type Nemesis, pickSome } from './nemesis.ts';

/**
 * Arranges the nodes in a ring. Each node reaches only its nearest neighbours, and so sees a different
 * majority. Three nodes form a line instead, because a ring of three is fully connected.
 */
export const ring: Nemesis = {
  async inject(cluster, { picks }) {
    const around = pickSome(cluster.nodes, cluster.nodes.length, picks);
    const links = around.flatMap((from, a) =>
      around.flatMap((to, b): DirectedLink[] => (seeEachOther(around.length, a, b) ? [] : [[from, to]])),
    );
    return cutLinks(cluster, `a ring of ${formatIds(around)}`, links);
  },
};

/**
 * Returns whether the nodes at positions `a` and `b` reach each other in a ring of `count` nodes. Positions
 * start at 0.
 */
export function seeEachOther(count: number, a: number, b: number): boolean {
  const distance = Math.abs(a - b);
  if (count === 3) return distance <= 1;
  // On each side, a node reaches half of the peers that it needs for a majority.
  const reach = Math.ceil(Math.floor(count / 2) / 2);
  return Math.min(distance, count - distance) <= reach;
}
