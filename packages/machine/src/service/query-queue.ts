import { type Cursor, SmaltiError, type Timer } from '@smalti/core';
import { type QueryHooks, ServiceReason } from '@smalti/core/internal';
import { HandlerScope } from '../machine-map.ts';
import { requireCall } from './calls.ts';
import type { ServiceCall } from './codecs.ts';
import { toError } from './failures.ts';
import type { LimitedRuns } from './limited-runs.ts';
import { KEEP_READS, MARK_STALE, type TrackedCall } from './live-reads.ts';
import { ReadSet } from './read-set.ts';
import type { AnyStore } from './write-set.ts';

type Done = Parameters<QueryHooks['ask']>[1];
type Outcome = Parameters<Done>[0];

/** A live query that was not run, because a similar call has timed out, becomes stale within this time. */
const DEFER_MS = 1000;

/** Returns true if a live query was not run, and will be marked as stale. */
export function isDeferred(outcome: Outcome): boolean {
  return (
    'error' in outcome &&
    outcome.error instanceof SmaltiError &&
    outcome.error.details?.reason === ServiceReason.notRun
  );
}

interface QueuedQuery {
  readonly call: TrackedCall;
  readonly at: Cursor;
  readonly done: Done;
  /** Null while the replica still has the state of `at`. Neighbours in the queue share a snapshot. */
  snapshot: AnyStore | null;
  runningMs: number;
}

/** The queue reads its replica through this interface. */
interface QuerySource {
  current(): AnyStore;
  capture(): AnyStore;
  /** Runs the schema and the handler, and returns a copy of the result. */
  run(call: ServiceCall, scope: HandlerScope): unknown;
}

/**
 * Collects the queries of a turn, so that they share one use of the watchdog. Each reads the state as it was when it was queued, but a live
 * query reads the newest state, because the writes in between could not mark it.
 */
export class QueryQueue {
  readonly #runs: LimitedRuns;
  readonly #source: QuerySource;
  readonly #queued: QueuedQuery[] = [];
  /** These callbacks deliver outcomes. They must not run while the state is changing. */
  readonly #deliveries: (() => void)[] = [];
  readonly #deferred = new Set<TrackedCall>();
  #deferTimer: Timer | null = null;
  #isScheduled = false;
  #timer: Timer | null = null;

  constructor(runs: LimitedRuns, source: QuerySource) {
    this.#runs = runs;
    this.#source = source;
  }

  ask(query: unknown, done: Done): void {
    const { host } = this.#runs;
    try {
      this.#queued.push({
        call: requireCall('query', query),
        at: host.applied(),
        done,
        snapshot: null,
        runningMs: 0,
      });
    } catch (error) {
      this.#deliveries.push(() => done({ error }, 0));
    }
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    host.scheduler.endOfTurn(this.#drain);
  }

  /** Preserves the current state for the queued queries. */
  beforeWrite(): void {
    let snapshot: AnyStore | undefined;
    for (let index = this.#queued.length - 1; index >= 0; index--) {
      const query = this.#queued[index] as QueuedQuery;
      if (query.snapshot !== null) return;
      snapshot ??= this.#source.capture();
      query.snapshot = snapshot;
    }
  }

  /** Fails the queued queries, because the repair of a paged state releases the chunks that their snapshots read. */
  beforeInstall(): void {
    if (this.#queued.length === 0) return;
    this.#failAll(
      new SmaltiError('OFFLINE', 'this node replaced its state before the query ran: try again', {
        retryable: true,
      }),
    );
  }

  close(): void {
    this.#timer?.cancel();
    this.#wakeDeferred();
    this.#isScheduled = false;
    this.#failAll(new SmaltiError('GROUP_CLOSED', 'the group was closed before the query ran'));
    this.#deliver();
  }

  readonly #drain = (): void => {
    const { clock, scheduler } = this.#runs.host;
    try {
      if (this.#queued.length > 0 && this.#runs.pauseMs('query') === 0) this.#settle(this.#runSlice());
    } catch (error) {
      this.#failAll(error);
    }
    const pauseMs = this.#runs.pauseMs('query');
    if (this.#queued.length === 0) this.#isScheduled = false;
    else if (pauseMs > 0) this.#timer = clock.setTimer(Math.ceil(pauseMs), this.#drain);
    else scheduler.nextTurn(this.#drain);
    this.#deliver();
  };

  #runSlice(): Outcome[] {
    const { host } = this.#runs;
    const source = this.#source;
    let running: {
      readonly query: QueuedQuery;
      readonly scope: HandlerScope;
      readonly since: number;
    } | null = null;
    const endRun = (): void => {
      if (running === null) return;
      running.scope.close();
      running.query.runningMs += host.clock.now() - running.since;
      running = null;
    };
    host.checkReads();
    const applied = host.applied();
    const readSets: ReadSet[] = [];
    const outcomes = this.#runs.run<Outcome>({
      kind: 'query',
      callAt: (index) => this.#queued[index]?.call ?? null,
      run: (call, index, beforeRead) => {
        endRun();
        const query = this.#queued[index] as QueuedQuery;
        const isLive = KEEP_READS in call;
        const { snapshot, at } = isLive ? { snapshot: null, at: applied } : query;
        const scope = new HandlerScope(snapshot ?? source.current(), this.#runs.warn, beforeRead);
        if (isLive) scope.reads = readSets[index] = new ReadSet();
        running = { query, scope, since: host.clock.now() };
        return { result: source.run(call, scope), at };
      },
      fail: (call, failure) => ({
        error:
          failure.isBarred && KEEP_READS in call
            ? new SmaltiError('TIMEOUT', failure.message, { details: { reason: ServiceReason.notRun } })
            : toError('query', failure),
      }),
    });
    endRun();
    // A handler may have caught the error of a damaged chunk.
    host.checkReads();
    for (const [index, outcome] of outcomes.entries()) {
      if ('result' in outcome) this.#queued[index]?.call[KEEP_READS]?.(readSets[index] as ReadSet);
      if (isDeferred(outcome)) this.#deferred.add((this.#queued[index] as QueuedQuery).call);
    }
    if (this.#deferred.size > 0)
      this.#deferTimer ??= host.clock.setTimer(DEFER_MS, () => this.#wakeDeferred());
    return outcomes;
  }

  #wakeDeferred(): void {
    this.#deferTimer?.cancel();
    this.#deferTimer = null;
    for (const call of this.#deferred) call[MARK_STALE]?.();
    this.#deferred.clear();
  }

  #failAll(error: unknown): void {
    this.#settle(this.#queued.map(() => ({ error })));
  }

  /** Removes one query from the front of the queue for each outcome. */
  #settle(outcomes: readonly Outcome[]): void {
    for (const [index, outcome] of outcomes.entries()) {
      const { snapshot, done, runningMs } = this.#queued[index] as QueuedQuery;
      if (snapshot !== this.#queued[index + 1]?.snapshot) snapshot?.release();
      this.#deliveries.push(() => done(outcome, runningMs));
    }
    this.#queued.splice(0, outcomes.length);
  }

  #deliver(): void {
    for (const deliver of this.#deliveries.splice(0)) deliver();
  }
}
