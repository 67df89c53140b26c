import type { Field } from '../field/field.ts';
import type { Subject } from '../field/subject.ts';
import type { Wound } from './nemesis.ts';

/** One direction of a link. */
export type Way = readonly [from: Subject, to: Subject];

/** Cuts these directions, and restores the same ones on healing. */
export function cutWays(field: Field, what: string, ways: readonly Way[]): Wound {
  for (const [from, to] of ways) field.namespaces.cut(from.number, to.number);
  return {
    what,
    heal: () => {
      for (const [from, to] of ways) field.namespaces.join(from.number, to.number);
    },
  };
}

/** Returns both directions of every link between the two sets. */
export function between(some: readonly Subject[], others: readonly Subject[]): Way[] {
  return some.flatMap((a) =>
    others.flatMap((b): Way[] => [
      [a, b],
      [b, a],
    ]),
  );
}
