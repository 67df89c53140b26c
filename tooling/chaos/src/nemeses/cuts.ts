import type { Field } from '../field/field.ts';
import type { Subject } from '../field/subject.ts';
import type { ActiveFault } from './nemesis.ts';

/** One direction of a link. */
export type DirectedLink = readonly [from: Subject, to: Subject];

/** Cuts the given directed links. Healing the fault restores exactly those links. */
export function cutLinks(field: Field, what: string, links: readonly DirectedLink[]): ActiveFault {
  for (const [from, to] of links) field.namespaces.cut(from.number, to.number);
  return {
    what,
    heal: () => {
      for (const [from, to] of links) field.namespaces.join(from.number, to.number);
    },
  };
}

/** Returns both directions of every link between the two sets. */
export function between(some: readonly Subject[], others: readonly Subject[]): DirectedLink[] {
  return some.flatMap((a) =>
    others.flatMap((b): DirectedLink[] => [
      [a, b],
      [b, a],
    ]),
  );
}
