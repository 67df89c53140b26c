import {
  CALENDAR_KEY,
  type KvQuery,
  leaseKey,
  type QueuePart,
  queueKey,
  RESULT_PARTS,
  waitersKey,
} from '@smalti/keyspace/internal/wire';
import { LockLine } from './lock-line.ts';
import type { ObservedQuery, Observer, ObserverDeps } from './observer.ts';
import { ResultLine } from './result-line.ts';
import { WorkerLine } from './worker-line.ts';

/**
 * For each query, the parts of a queue's state whose changes can affect the result, and must therefore wake
 * the query's observers.
 */
const QUEUE_PARTS_BY_QUERY: Partial<Record<KvQuery['op'], readonly QueuePart[]>> = {
  // The queue's indexes and rate limit log are not listed, because they change only together with the jobs or
  // the settings.
  jobs: ['jobs', 'suspects', /* mark: wakes-workers */ 'settings'],
  getjobs: RESULT_PARTS,
  jobevents: ['events'],
  cancelledjobs: [/* mark: wakes-handlers */ 'cancelling'],
} satisfies Record<Exclude<ObservedQuery['op'], 'lockturn' | 'schedule'>, readonly QueuePart[]>;

/**
 * Returns the keys of the system database on which the result of a query depends; none if the query cannot be
 * observed.
 */
export function observedKeys(query: KvQuery): readonly string[] {
  if (query.op === 'lockturn') return [leaseKey(query.name), waitersKey(query.name)];
  if (query.op === 'schedule') return [queueKey('schedule', query.name), CALENDAR_KEY];
  if (!('name' in query)) return [];
  const keys = (QUEUE_PARTS_BY_QUERY[query.op] ?? []).map((part) => queueKey(part, query.name));
  // A job that was put for a date is due earlier when the calendar offset shrinks.
  return query.op === 'jobs' ? [...keys, CALENDAR_KEY] : keys;
}

interface Line {
  changed(): void;
  close?(): void;
}

/** The lines that have observers, by name. */
type Lines<Kind extends Line> = Map<
  string,
  { readonly line: Kind; readonly unfollow: () => void; size: number }
>;

/**
 * The observers of one node's state. Those that wait for a lock, for jobs or for their results stand in a
 * line, which wakes only the ones that a change concerns. Any other observer is woken by each change that can
 * affect its query.
 */
export class Observers {
  readonly #deps: ObserverDeps;
  readonly #lockLines: Lines<LockLine> = new Map();
  readonly #resultLines: Lines<ResultLine> = new Map();
  readonly #workerLines: Lines<WorkerLine> = new Map();

  constructor(deps: ObserverDeps) {
    this.#deps = deps;
  }

  /** @param wake is called when the result for the observer may have changed. */
  add(query: KvQuery, wake: () => void): Observer {
    if (query.op === 'jobs') return this.#addQueueObserver(query, wake);
    if (query.op === 'lockturn') {
      const create = () => new LockLine(this.#deps, query.name);
      return this.#join(this.#lockLines, query, create, (line) => line.join(query, wake));
    }
    if (query.op === 'getjobs' && query.ids.length > 0) {
      const create = () => new ResultLine(this.#deps.machine.systemChanges, observedKeys(query));
      return this.#join(this.#resultLines, query, create, (line) => line.join(query.ids, wake));
    }
    return this.addOutsideLines(query, wake);
  }

  /** Adds an observer that sees every state, and has no influence on which others are woken. */
  addOutsideLines(query: KvQuery, wake: () => void): Observer {
    return { placeholder: () => null, close: this.#follow(query, wake) };
  }

  /** The observer joins the queue's line with its first demand. Until then it sees every state. */
  #addQueueObserver(query: Extract<KvQuery, { readonly op: 'jobs' }>, wake: () => void): Observer {
    let worker: Observer | null = null;
    const unfollow = this.#follow(query, wake);
    const create = () => new WorkerLine(this.#deps, query.name);
    return {
      placeholder: () => worker?.placeholder() ?? null,
      demand: (jobs) => {
        if (worker === null) {
          worker = this.#join(this.#workerLines, query, create, (line) => line.join(wake));
          unfollow();
          wake();
        }
        worker.demand?.(jobs);
      },
      close: () => (worker === null ? unfollow() : worker.close()),
    };
  }

  /** Joins the line of the query's lock or queue. A line lasts until all its observers are closed. */
  #join<Kind extends Line>(
    lines: Lines<Kind>,
    query: ObservedQuery,
    create: () => Kind,
    join: (line: Kind) => Observer,
  ): Observer {
    const { name } = query;
    const line = lines.get(name)?.line ?? create();
    const entry = lines.get(name) ?? { line, unfollow: this.#follow(query, () => line.changed()), size: 0 };
    lines.set(name, entry);
    entry.size++;
    const observer = join(line);
    return {
      ...observer,
      close() {
        observer.close();
        if (--entry.size > 0) return;
        lines.delete(name);
        entry.unfollow();
        line.close?.();
      },
    };
  }

  #follow(query: KvQuery, wake: () => void): () => void {
    const { systemChanges } = this.#deps.machine;
    const unfollows = observedKeys(query).map((key) => systemChanges.follow(key, wake));
    return () => {
      for (const unfollow of unfollows) unfollow();
    };
  }
}
