import type { KvResult, KvScored } from '@smalti/keyspace/internal/wire';
import { integerOf, scoredOf } from '../../calls/results.ts';

/** The state of a queue, as the query `jobs` returns it. */
export interface QueueState {
  /** The group time at which the next job can be taken; null if there is none. */
  readonly due: number | null;
  /** The group time of the answer. */
  readonly time: number;
  /** The number of waiting and running jobs. */
  readonly size: number;
  /**
   * Like `due`, but for suspects: jobs that keep losing their lease and wait to be run in isolation. `due`
   * leaves those jobs out. The value is 0 if a suspect can be taken now.
   */
  readonly suspectDue: number | null;
  readonly deadSize: number;
  /** One page of the dead jobs, as they are stored. */
  readonly dead: readonly KvScored[];
}

export function parseQueueState(result: KvResult): QueueState {
  const [next, size, deadSize, dead, suspect] = result.kind === 'results' ? result.results : [];
  const { at, time } = next?.kind === 'expiry' ? next : { at: null, time: 0 };
  return {
    due: at === null ? null : Number(at),
    time,
    size: size === undefined ? 0 : integerOf(size),
    suspectDue: suspect?.kind === 'expiry' && suspect.at !== null ? Number(suspect.at) : null,
    deadSize: deadSize === undefined ? 0 : integerOf(deadSize),
    dead: (dead === undefined ? [] : scoredOf(dead)).filter((each) => each !== null),
  };
}
