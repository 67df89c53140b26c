import type { Field } from '../field/field.ts';
import type { Subject } from '../field/subject.ts';
import type { Injection } from '../plan/schedule.ts';

/** A fault that can be injected into a cluster. */
export interface Nemesis {
  /** Injects the fault. Wrong cluster behaviour is added to `field.faults`; an error means that the injection failed. */
  inject(field: Field, injection: Injection): Promise<ActiveFault>;
}

/** An injected fault and the way to undo it. */
export interface ActiveFault {
  /** Describes the fault and its targets. */
  readonly what: string;
  /** Undoes the fault completely. */
  heal(): Promise<void> | void;
}

/** Picks one element by a number in [0, 1). */
export function pick<T>(all: readonly T[], at: number | undefined): T {
  const found = all[Math.floor((at ?? 0) * all.length)];
  if (found === undefined) throw new Error('cannot pick from an empty list');
  return found;
}

/** Picks `count` elements, using one number for each. */
export function pickSome<T>(all: readonly T[], count: number, picks: readonly number[]): T[] {
  const left = [...all];
  return Array.from({ length: Math.min(count, all.length) }, (_, i) => {
    const found = pick(left, picks[i]);
    left.splice(left.indexOf(found), 1);
    return found;
  });
}

/** Selects the leader, a follower, a majority or all nodes, according to `who`. */
export async function victims(field: Field, who: string, picks: readonly number[]): Promise<Subject[]> {
  switch (who) {
    case 'leader':
      return [await field.leader()];
    case 'follower':
      return [pick(await field.followers(), picks[0])];
    case 'majority':
      return pickSome(field.subjects, field.majority, picks);
    case 'all':
      return [...field.subjects];
    default:
      throw new Error(`node '${who}' not found`);
  }
}

export function named(subjects: readonly Subject[]): string {
  return subjects.map(({ id }) => id).join(' ');
}
