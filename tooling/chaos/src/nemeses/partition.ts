import { cutLinks, linksBetween } from './cuts.ts';
import { formatIds, type Nemesis, pickSome, selectVictims } from './nemesis.ts';

/** Splits the cluster into two partitions. */
export const partition: Nemesis = {
  async inject(cluster, { variant, picks }) {
    const { nodes, majority } = cluster;
    const side =
      variant === 'halves'
        ? pickSome(nodes, nodes.length - majority, picks)
        : await selectVictims(cluster, variant.split(' ')[0] ?? '', picks);
    const rest = nodes.filter((node) => !side.includes(node));
    return cutLinks(cluster, `cut off ${formatIds(side)} from ${formatIds(rest)}`, linksBetween(side, rest));
  },
};
