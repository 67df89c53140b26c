// This file queues the queries of a service, and runs them in groups under the time limit. Waiting does not
// change what an ordinary query reads: it gets the state from the moment when it was queued. A live query,
// which runs again whenever its data changes, gets the newest state, or the one that its asker has pinned.
import { type Cursor, onAbort, SmaltiError, type Timer } from '@smalti/core';
import {
  type Asker,
  abortedError,
  type PinnedState,
  type QueryHooks,
  ServiceReason,
} from '@smalti/core-internal';
import { requireCall } from '../calls/dispatch.ts';
import { toError } from '../calls/failures.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';
import { HandlerScope } from '../maps/machine-map.ts';
import type { AnyStore } from '../store/writes.ts';
import type { Flows, Waiter } from '../time-limits/flows.ts';
import type { LimitedRuns } from '../time-limits/limited-runs.ts';
import { KEEP_READS, MARK_STALE, type TrackedCall, WATCH_READS } from './live-reads.ts';
import { ReadSet } from './read-set.ts';

type Done = Parameters<QueryHooks['ask']>[1];
type Outcome = Parameters<Done>[0];

/** A live query that was not run, because a similar call has timed out, becomes stale within this time. */
const DEFER_MS = 1000;
/** A time slice is offered at most this many queries. Few costly ones fit into its time. */
const MAX_OFFERS = Object.freeze({ quick: 2_048, costly: 128 });

/** Returns true if a live query was not run, and will be marked as stale. */
export function isDeferred(outcome: Outcome): boolean {
  return (
    'error' in outcome &&
    outcome.error instanceof SmaltiError &&
    outcome.error.details?.reason === ServiceReason.notRun
  );
}

/** The queries that were queued between two writes, and the pins of that time, share this state. */
interface SharedState {
  /** Null while the replica still has this state. */
  snapshot: AnyStore | null;
  /** The replica's change count when the snapshot was taken. */
  changeCount?: number;
  readers: number;
}

interface QueuedQuery {
  readonly call: TrackedCall;
  readonly at: Cursor;
  readonly done: Done;
  readonly asker: Asker | undefined;
  /** Null for a live query without a pin. */
  readonly state: SharedState | null;
  /** Null once the query has an outcome. */
  waiter: Waiter<QueuedQuery> | null;
  unwatch: (() => void) | null;
  runningMs: number;
}

/** The queue reads its replica through this interface. */
interface QuerySource {
  current(): AnyStore;
  capture(): AnyStore;
  /** Returns the number of changes that have been checked against the read sets of live queries. */
  changeCount(): number;
  /** Runs the schema and the handler, and returns a copy of the result. */
  run(call: ServiceCall, scope: HandlerScope): unknown;
}

/**
 * Collects the queries of a turn, so that they share one use of the watchdog. Each reads the state as it was
 * when it was queued, but a live query reads the newest state, because the writes in between could not mark
 * it.
 *
 * Time slices of quick queries alternate with those of costly ones: see {@link Flows}.
 */
export class QueryQueue {
  readonly #runs: LimitedRuns;
  readonly #source: QuerySource;
  readonly #flows: Flows<QueuedQuery>;
  #currentState: SharedState = { snapshot: null, readers: 0 };
  /** Each pin counts as one reader of its state. */
  readonly #pins = new Map<PinnedState, SharedState>();
  /**
   * The queries since the last time slice. Most run in the next one, so only the rest get timers and
   * listeners.
   */
  #unwatched: QueuedQuery[] = [];
  /** These queries fail before the next time slice. A handler may abort a query of its own slice. */
  readonly #withdrawn: [QueuedQuery, SmaltiError][] = [];
  #isCostlyNext = false;
  /** These callbacks deliver outcomes. They must not run while the state is changing. */
  readonly #deliveries: (() => void)[] = [];
  readonly #deferred = new Set<TrackedCall>();
  #deferTimer: Timer | null = null;
  #isScheduled = false;
  #timer: Timer | null = null;

  constructor(runs: LimitedRuns, source: QuerySource) {
    this.#runs = runs;
    this.#source = source;
    this.#flows = runs.createFlows('query');
  }

  ask(query: unknown, done: Done, asker?: Asker): void {
    try {
      const call = requireCall('query', query);
      const pin = asker?.state;
      const state = pin ? this.#pins.get(pin) : KEEP_READS in call ? null : this.#currentState;
      if (state === undefined) throw replacedError();
      const at = pin?.at ?? this.#runs.host.applied();
      const queued: QueuedQuery = { call, at, done, asker, state, waiter: null, unwatch: null, runningMs: 0 };
      if (state !== null) state.readers += 1;
      if (pin) queued.call[WATCH_READS]?.();
      queued.waiter = this.#flows.add(queued, call, asker?.source);
      this.#unwatched.push(queued);
    } catch (error) {
      this.#deliveries.push(() => done({ error }, 0));
    }
    this.#drainSoon();
  }

  pin(): PinnedState {
    const state = this.#currentState;
    const release = (): void => {
      if (this.#pins.delete(pin)) removeReader(state);
    };
    const pin = { at: this.#runs.host.applied(), release };
    state.readers += 1;
    this.#pins.set(pin, state);
    return pin;
  }

  /** Preserves the current state for the queued queries and the pins. */
  beforeWrite(): void {
    if (this.#currentState.readers === 0) return;
    this.#currentState.snapshot = this.#source.capture();
    this.#currentState.changeCount = this.#source.changeCount();
    this.#currentState = { snapshot: null, readers: 0 };
  }

  /**
   * Fails the queued queries and releases the pins, because the repair of a paged state releases the chunks
   * that their snapshots read.
   */
  beforeInstall(): void {
    this.#releasePins();
    this.#failAll(replacedError());
    if (this.#deliveries.length > 0) this.#drainSoon();
  }

  close(): void {
    this.#timer?.cancel();
    this.#wakeDeferred();
    this.#isScheduled = false;
    this.#releasePins();
    this.#failAll(new SmaltiError('GROUP_CLOSED', 'the group was closed before the query ran'));
    this.#deliver();
  }

  #releasePins(): void {
    for (const pin of this.#pins.keys()) pin.release();
  }

  #drainSoon(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#runs.host.scheduler.endOfTurn(this.#drain);
  }

  readonly #drain = (): void => {
    const { host, pauses } = this.#runs;
    this.#timer?.cancel();
    for (const [query, error] of this.#withdrawn.splice(0)) this.#settle(query, { error });
    try {
      const queries = pauses.allMs() === 0 ? this.#nextQueries() : [];
      if (queries.length > 0) this.#runSlice(queries);
    } catch (error) {
      this.#failAll(error);
    }
    for (const query of this.#unwatched) if (query.waiter !== null) this.#watch(query);
    this.#unwatched = [];
    const waitMs = this.#withdrawn.length > 0 ? 0 : Math.max(pauses.allMs(), this.#flows.nextMs());
    this.#isScheduled = waitMs === 0;
    if (waitMs === 0) host.scheduler.nextTurn(this.#drain);
    else if (Number.isFinite(waitMs))
      this.#timer = host.clock.setTimer(Math.ceil(waitMs), () => this.#drainSoon());
    this.#deliver();
  };

  #nextQueries(): QueuedQuery[] {
    const quick = takeFirst(this.#flows.quick(), MAX_OFFERS.quick);
    const costly = takeFirst(this.#flows.due(), MAX_OFFERS.costly);
    const runsCostly = costly.length > 0 && (this.#isCostlyNext || quick.length === 0);
    this.#isCostlyNext = costly.length > 0 && !runsCostly;
    return runsCostly ? costly : quick;
  }

  /** Withdraws a waiting query at its deadline, or when its signal aborts. */
  #watch(query: QueuedQuery): void {
    const { clock } = this.#runs.host;
    const { deadline = Number.POSITIVE_INFINITY, signal } = query.asker ?? {};
    const withdraw = (error: SmaltiError): void => {
      this.#withdrawn.push([query, error]);
      this.#drainSoon();
    };
    const timer = Number.isFinite(deadline)
      ? clock.setTimer(Math.max(0, Math.ceil(deadline - clock.now())), () => withdraw(timedOut(query.call)))
      : null;
    const unlisten = onAbort([signal], () => withdraw(abortedError({ outcome: 'none' })));
    query.unwatch = () => {
      timer?.cancel();
      unlisten();
    };
  }

  #runSlice(queries: readonly QueuedQuery[]): void {
    const { host } = this.#runs;
    const source = this.#source;
    let lastScope: HandlerScope | undefined;
    host.checkReads();
    const applied = host.applied();
    const readSets: ReadSet[] = [];
    const outcomes = this.#runs.run<Outcome>({
      kind: 'query',
      callAt: (index) => queries[index]?.call ?? null,
      sourceAt: (index) => queries[index]?.asker?.source,
      run: (call, index, beforeRead) => {
        lastScope?.close();
        const query = queries[index] as QueuedQuery;
        const { state } = query;
        const at = state === null ? applied : query.at;
        const scope = new HandlerScope(state?.snapshot ?? source.current(), this.#runs.warn, beforeRead);
        if (KEEP_READS in call) scope.reads = readSets[index] = new ReadSet();
        lastScope = scope;
        return { result: source.run(call, scope), at };
      },
      onRunEnd: (index, ms) => {
        (queries[index] as QueuedQuery).runningMs += ms;
      },
      fail: (call, failure) => ({
        error:
          failure.isBarred && KEEP_READS in call
            ? new SmaltiError('TIMEOUT', failure.message, { details: { reason: ServiceReason.notRun } })
            : toError('query', failure),
      }),
    });
    lastScope?.close();
    // A handler may have caught the error of a damaged chunk.
    host.checkReads();
    for (const [index, outcome] of outcomes.entries()) {
      const query = queries[index] as QueuedQuery;
      if ('result' in outcome || (outcome.error as SmaltiError).code === 'REJECTED')
        query.call[KEEP_READS]?.(readSets[index] ?? new ReadSet(), query.state?.changeCount);
      if (isDeferred(outcome)) this.#deferred.add(query.call);
      this.#settle(query, outcome);
    }
    if (this.#deferred.size > 0)
      this.#deferTimer ??= host.clock.setTimer(DEFER_MS, () => this.#wakeDeferred());
  }

  #wakeDeferred(): void {
    this.#deferTimer?.cancel();
    this.#deferTimer = null;
    for (const call of this.#deferred) call[MARK_STALE]?.();
    this.#deferred.clear();
  }

  #failAll(error: unknown): void {
    for (const query of this.#flows.all()) this.#settle(query, { error });
  }

  #settle(query: QueuedQuery, outcome: Outcome): void {
    const { waiter, state, done, runningMs } = query;
    if (waiter === null) return;
    query.waiter = null;
    waiter.leave();
    query.unwatch?.();
    if (state !== null) removeReader(state);
    this.#deliveries.push(() => done(outcome, runningMs));
  }

  #deliver(): void {
    for (const deliver of this.#deliveries.splice(0)) deliver();
  }
}

function removeReader(state: SharedState): void {
  if (--state.readers === 0) state.snapshot?.release();
}

function replacedError(): SmaltiError {
  return new SmaltiError('OFFLINE', 'this node replaced its state before the query ran: try again', {
    retryable: true,
  });
}

function takeFirst<T>(items: Iterable<T>, count: number): T[] {
  const first: T[] = [];
  for (const item of items) if (first.push(item) === count) break;
  return first;
}

function timedOut({ name }: ServiceCall): SmaltiError {
  const text = `the query ${name} timed out while it waited behind slow calls: try again, or raise timeoutMs`;
  return new SmaltiError('TIMEOUT', text, { retryable: true, details: { reason: 'unanswered' } });
}
