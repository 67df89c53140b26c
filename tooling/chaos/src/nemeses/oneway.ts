import { cutLinks, type DirectedLink } from './cuts.ts';
import { type Nemesis, pickSome } from './nemesis.ts';

/** Cuts links in one direction only. */
export const oneway: Nemesis = {
  async inject(field, { variant, picks }) {
    if (variant === 'some links') {
      const all = field.subjects.flatMap((from) =>
        field.subjects.flatMap((to): DirectedLink[] => (from === to ? [] : [[from, to]])),
      );
      const [count = 0, ...rest] = picks;
      const some = pickSome(all, 1 + Math.floor(count * 4), rest);
      return cutLinks(field, `cut ${some.map(([from, to]) => `${from.id}>${to.id}`).join(' ')}`, some);
    }
    const leader = await field.leader();
    const others = field.subjects.filter((subject) => subject !== leader);
    const deaf = variant === 'leader deaf';
    const links = others.map((other): DirectedLink => (deaf ? [other, leader] : [leader, other]));
    return cutLinks(field, deaf ? `${leader.id} hears nobody` : `nobody hears ${leader.id}`, links);
  },
};
