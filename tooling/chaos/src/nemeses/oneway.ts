import { cutLinks, type DirectedLink } from './cuts.ts';
import { type Nemesis, pickSome } from './nemesis.ts';

/** Cuts links in one direction only. */
export const oneway: Nemesis = {
  async inject(cluster, { variant, picks }) {
    if (variant === 'some links') {
      const all = cluster.nodes.flatMap((from) =>
        cluster.nodes.flatMap((to): DirectedLink[] => (from === to ? [] : [[from, to]])),
      );
      const [count = 0, ...rest] = picks;
      const some = pickSome(all, 1 + Math.floor(count * 4), rest);
      return cutLinks(cluster, `cut ${some.map(([from, to]) => `${from.id}>${to.id}`).join(' ')}`, some);
    }
    const leader = await cluster.leader();
    const others = cluster.nodes.filter((node) => node !== leader);
    const deaf = variant === 'leader deaf';
    const links = others.map((other): DirectedLink => (deaf ? [other, leader] : [leader, other]));
    return cutLinks(cluster, deaf ? `${leader.id} hears nobody` : `nobody hears ${leader.id}`, links);
  },
};
