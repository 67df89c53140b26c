// This file queues the queries of a service, and runs them in groups under the time limit. Waiting does not
// change what an ordinary query reads: it gets the state from the moment when it was queued. A live query,
// which runs again whenever its data changes, gets the newest state, or the one that its asker has pinned.
// Equal live queries that read the same state share one run, unless its handler reads `caller`.
import { type Cursor, onAbort, SmaltiError, type Timer } from '@smalti/core';
import {
  type Asker,
  abortedError,
  type PinnedState,
  type QueryAnswer,
  type QueryHooks,
  ServiceReason,
} from '@smalti/core-internal';
import { requireCall } from '../calls/dispatch.ts';
import { toError } from '../calls/failures.ts';
import type { ServiceCall } from '../formats/service-codecs.ts';
import { HandlerScope } from '../maps/machine-map.ts';
import type { AnyStore } from '../store/writes.ts';
import type { AsyncWork } from '../time-limits/async-work.ts';
import type { Flows, Waiter } from '../time-limits/flows.ts';
import type { LimitedRuns } from '../time-limits/limited-runs.ts';
import { START_WINDOW } from '../time-limits/service-slice.ts';
import { orderedValueCodec } from '../values/value-codec.ts';
import { type EqualGroup, EqualQueries } from './equal-queries.ts';
import { KEEP_READS, MARK_STALE, type TrackedCall, WATCH_READS } from './live-reads.ts';
import { ReadSet } from './read-set.ts';

type Done = Parameters<QueryHooks['ask']>[1];
type Outcome = Parameters<Done>[0];

/** A live query that was not run, because a similar call has timed out, becomes stale within this time. */
const DEFER_MS = 1000;
/** A time slice is offered at most this many queries. Few costly ones fit into its time. */
const MAX_OFFERS = Object.freeze({ quick: 2_048, costly: 128 });
/**
 * After a time slice, results of this total size go to queries that have not run. Each is copied into a reply
 * in the same turn, so further queries wait for the next run.
 */
const MAX_SHARED_BYTES = 8 * 1024 * 1024;
/** A time slice ends when its results have this size, because askers learn of their memory only after it. */
const MAX_SLICE_BYTES = 4 * 1024 * 1024;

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
  /** Null for a query that shares no run. */
  equals: EqualGroup<QueuedQuery> | null;
  unwatch: (() => void) | null;
  runningMs: number;
}

/** A query that a time slice has picked. The watchdog may terminate its run at any point. */
interface Run {
  readonly query: QueuedQuery;
  readonly equals: QueuedQuery['equals'];
  readonly store: AnyStore;
  /** Null unless the query is live. */
  readonly reads: ReadSet | null;
  /**
   * True once the handler of a live query has returned without reading `caller`, and without a promise that
   * could read it later.
   */
  isShareable: boolean;
  /** Returns the error with which the handler's promises have failed the query. Absent without promises. */
  findLateError?: () => SmaltiError | null;
}

class Answer implements QueryAnswer {
  readonly bytes: Uint8Array;
  readonly at: Cursor;

  constructor(bytes: Uint8Array, at: Cursor) {
    this.bytes = bytes;
    this.at = at;
  }

  decode(): unknown {
    return orderedValueCodec.decode(this.bytes);
  }
}

/** The queue reads its replica through this interface. */
interface QuerySource {
  current(): AnyStore;
  capture(): AnyStore;
  /** Returns the number of changes that have been checked against the read sets of live queries. */
  changeCount(): number;
  /** Runs the schema and the handler, and returns the encoded result. */
  run(call: ServiceCall, scope: HandlerScope, onCallerRead?: () => void): Uint8Array;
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
  readonly #equalQueries = new EqualQueries<QueuedQuery>();
  /** These queries have left the flows, because their askers have no room for a result. */
  readonly #parked = new Set<QueuedQuery>();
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
      const queued: QueuedQuery = {
        call,
        at,
        done,
        asker,
        state,
        waiter: null,
        equals: null,
        unwatch: null,
        runningMs: 0,
      };
      if (state !== null) state.readers += 1;
      if (pin) queued.call[WATCH_READS]?.();
      this.#enter(queued);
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

  #enter(query: QueuedQuery): void {
    const { call, asker } = query;
    query.waiter = this.#flows.add(query, call, asker?.source);
    if (KEEP_READS in call) query.equals = this.#equalQueries.add(query, call);
  }

  #leave(query: QueuedQuery): void {
    query.waiter?.leave();
    if (query.equals !== null) this.#equalQueries.delete(query, query.equals);
    query.equals = null;
  }

  /** Parks the query and returns false, unless its asker has room for a result. */
  #admit(query: QueuedQuery): boolean {
    const hasRoom = query.asker?.hasRoom;
    if (hasRoom === undefined || hasRoom(() => this.#resume(query))) return true;
    this.#leave(query);
    this.#parked.add(query);
    return false;
  }

  #resume(query: QueuedQuery): void {
    if (!this.#parked.delete(query)) return;
    this.#enter(query);
    this.#drainSoon();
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
    return (runsCostly ? costly : quick).filter((query) => this.#admit(query));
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

  #runSlice(offers: readonly QueuedQuery[]): void {
    const { host } = this.#runs;
    let lastScope: HandlerScope | undefined;
    host.checkReads();
    const applied = host.applied();
    const runs: Run[] = [];
    const picks = this.#pickRuns(offers);
    let resultBytes = 0;
    const outcomes = this.#runs.run<Outcome>({
      kind: 'query',
      callAt: (index) => {
        const run = runs[index] ?? (resultBytes < MAX_SLICE_BYTES ? picks.next().value : undefined);
        if (run === undefined) return null;
        runs[index] = run;
        return run.query.call;
      },
      sourceAt: (index) => runs[index]?.query.asker?.source,
      run: (_, index, beforeRead) => {
        lastScope?.close();
        const run = runs[index] as Run;
        lastScope = new HandlerScope(run.store, this.#runs.warn, beforeRead);
        const bytes = this.#runHandler(run, lastScope);
        resultBytes += bytes.length;
        return new Answer(bytes, positionOf(run.query, applied));
      },
      onAsyncWork: (index, work) => {
        const [run, scope] = [runs[index], lastScope];
        if (run !== undefined && scope !== undefined) run.findLateError = () => lateErrorOf(work, scope);
      },
      onRunEnd: (index, ms) => {
        (runs[index] as Run).query.runningMs += ms;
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
      const { query, reads, findLateError } = runs[index] as Run;
      this.#finish(query, outcome, reads, 'error' in outcome ? undefined : findLateError);
    }
    this.#shareResults(runs, outcomes, applied);
    if (this.#deferred.size > 0)
      this.#deferTimer ??= host.clock.setTimer(DEFER_MS, () => this.#wakeDeferred());
  }

  /**
   * Lists the runs of a time slice. It skips each query that can share an earlier one, once that has ended.
   */
  *#pickRuns(offers: readonly QueuedQuery[]): Generator<Run, undefined> {
    const sharedStores = new Map<QueuedQuery['equals'], AnyStore[]>();
    for (const query of offers) {
      const { call, equals } = query;
      const store = this.#storeOf(query);
      if (sharedStores.get(equals)?.includes(store)) continue;
      const run: Run = {
        query,
        equals,
        store,
        reads: KEEP_READS in call ? new ReadSet() : null,
        isShareable: false,
      };
      yield run;
      if (run.isShareable) sharedStores.set(equals, [...(sharedStores.get(equals) ?? []), store]);
    }
  }

  #runHandler(run: Run, scope: HandlerScope): Uint8Array {
    const { call, equals } = run.query;
    scope.reads = run.reads;
    if (equals === null) return this.#source.run(call, scope);
    let hasReadCaller = false;
    const bytes = this.#source.run(call, scope, () => {
      hasReadCaller = true;
    });
    run.isShareable = run.findLateError === undefined && /* mark: shareable-run */ !hasReadCaller;
    return bytes;
  }

  /**
   * Gives the result of each shareable run to the equal queries that wait for the same state, whether or not
   * they were offered to the time slice. A run that has exceeded its limit has no successful outcome, even if
   * its handler has returned.
   */
  #shareResults(runs: readonly Run[], outcomes: readonly Outcome[], applied: Cursor): void {
    const { clock, maxMs } = this.#runs.host;
    let deadline: number | undefined;
    let sharedBytes = 0;
    for (const [index, outcome] of outcomes.entries()) {
      const { equals, store, reads, isShareable } = runs[index] as Run;
      if (!isShareable || 'error' in outcome) continue;
      for (const equal of equals?.queries ?? []) {
        if (this.#storeOf(equal) !== store) continue;
        if (!this.#admit(equal)) continue;
        // Indexing a large read set takes time for each query.
        deadline ??= clock.now() + START_WINDOW * maxMs;
        this.#finish(equal, new Answer(outcome.bytes, positionOf(equal, applied)), reads);
        sharedBytes += outcome.bytes.length;
        if (sharedBytes >= MAX_SHARED_BYTES || clock.now() > deadline) return;
      }
    }
  }

  #storeOf({ state }: QueuedQuery): AnyStore {
    return state?.snapshot ?? this.#source.current();
  }

  #finish(
    query: QueuedQuery,
    outcome: Outcome,
    reads: ReadSet | null,
    findLateError?: Run['findLateError'],
  ): void {
    if (reads !== null && (!('error' in outcome) || (outcome.error as SmaltiError).code === 'REJECTED'))
      query.call[KEEP_READS]?.(reads, query.state?.changeCount);
    if (isDeferred(outcome)) this.#deferred.add(query.call);
    this.#settle(query, outcome, findLateError);
  }

  #wakeDeferred(): void {
    this.#deferTimer?.cancel();
    this.#deferTimer = null;
    for (const call of this.#deferred) call[MARK_STALE]?.();
    this.#deferred.clear();
  }

  #failAll(error: unknown): void {
    for (const query of [...this.#flows.all(), ...this.#parked]) this.#settle(query, { error });
  }

  #settle(query: QueuedQuery, outcome: Outcome, findLateError?: Run['findLateError']): void {
    const { waiter, state, done, runningMs } = query;
    if (waiter === null) return;
    if (!this.#parked.delete(query)) this.#leave(query);
    query.waiter = null;
    query.unwatch?.();
    if (state !== null) removeReader(state);
    if (findLateError === undefined) this.#deliveries.push(() => done(outcome, runningMs));
    else
      this.#runs.host.scheduler.nextTurn(() => {
        const error = findLateError();
        done(error === null ? outcome : { error }, runningMs);
      });
  }

  #deliver(): void {
    for (const deliver of this.#deliveries.splice(0)) deliver();
  }
}

/** A live query without a pin reads the newest state. */
function positionOf({ state, at }: QueuedQuery, applied: Cursor): Cursor {
  return state === null ? applied : at;
}

function lateErrorOf(work: AsyncWork, scope: HandlerScope): SmaltiError | null {
  const failure = work.findFailure(scope);
  return failure && toError('query', failure);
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
