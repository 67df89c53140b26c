import type { Clock, Random } from '@smalti/core';
import type { KvMachine } from '@smalti/keyspace';
import type { KvQuery, KvResult } from '@smalti/keyspace/internal/wire';

/**
 * A query whose result can be observed for changes. `observedKeys` returns the keys on which the result
 * depends.
 */
export type ObservedQuery = Extract<
  KvQuery,
  { readonly op: 'lockturn' | 'jobs' | 'getjobs' | 'jobevents' | 'cancelledjobs' | 'schedule' }
>;

/** The parts of a node that its observers depend on. */
export interface ObserverDeps {
  readonly machine: Pick<KvMachine, 'systemChanges' | 'time' | 'firstWaiter' | 'readyJobs'>;
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly random: Pick<Random, 'next'>;
  /** Returns the current group time; null while the node does not know it. */
  time(): number | null;
}

/** The node's side of an `Observation`. It must be closed. */
export interface Observer {
  /**
   * Returns null in the observer's turn. At other times it returns a result that replaces that of the query,
   * and means that there is nothing to get.
   */
  placeholder(): KvResult | null;
  /** This has an effect only for the observer of a queue: see `Observation.demand`. */
  demand?(jobs: number): void;
  /** Present only for the observer of certain jobs: see `Observation.changedIds`. */
  readonly changedIds?: Set<string>;
  close(): void;
}

/** Returns the query whose result an observer receives. An observer of jobs gets only those that changed. */
export function dueQuery(query: KvQuery, observer: Observer | null): KvQuery {
  const ids = observer?.changedIds;
  return ids !== undefined && query.op === 'getjobs' ? { ...query, ids: [...ids] } : query;
}
