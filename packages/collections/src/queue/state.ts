import type { KvResult, KvScored } from '@smalti/keyspace';
import { integerOf, scoredOf } from '../typed/results.ts';

/** How a queue is, as the query `jobs` tells it. */
export interface QueueState {
  /** When the next job can be taken, in group time; null if there is none. */
  readonly due: number | null;
  /** Group time of the answer. */
  readonly time: number;
  /** How many jobs wait or are under way. */
  readonly size: number;
  /** How many are dead. */
  readonly deadSize: number;
  /** Some of these, as they are kept. */
  readonly dead: readonly KvScored[];
}

export function stateOf(result: KvResult): QueueState {
  const [next, size, deadSize, dead] = result.kind === 'results' ? result.results : [];
  const { at, time } = next?.kind === 'expiry' ? next : { at: null, time: 0 };
  return {
    due: at === null ? null : Number(at),
    time,
    size: size === undefined ? 0 : integerOf(size),
    deadSize: deadSize === undefined ? 0 : integerOf(deadSize),
    dead: (dead === undefined ? [] : scoredOf(dead)).filter((each) => each !== null),
  };
}
