import type { Read } from '@smalti/client/internal';
import { type Clock, SmaltiError, type Timer } from '@smalti/core';
import { MAX_UNSENT_BYTES } from '../shares/reply-budget.ts';
import type { Tenant } from '../shares/tenant.ts';
import type { Outbox } from './client-context.ts';
import type { DueQuery, QueryLimiter, QueryOutcome } from './query-limiter.ts';

/**
 * After a query has run this long, the connection's next query waits for a pause, in which the node does its
 * other work.
 */
const SLOW_QUERY_MS = 250;
const QUERY_PAUSE_MS = 50;
/** The assumed size of a result before the first one. */
const FIRST_RESULT_BYTES = 64 * 1024;
/** Each result lowers the assumed size of the next ones by at most this factor. */
const RESULT_SIZE_DECAY = 0.9;

/** The ordered reads between two writes of a connection. */
interface ConsecutiveReads {
  /** The number of read barriers in flight. */
  barriers: number;
  precedesWrite: boolean;
}

/**
 * The queries of one connection to a custom machine. A query is due once its read barrier has passed, and
 * may then see any later state, except a later write of its own connection. So it waits for the next frame,
 * to run together with the queries of all connections. If such a write is in flight, the query runs in the
 * callback of the last barrier before that write instead.
 */
export class LimitedQueries {
  readonly #limiter: QueryLimiter;
  readonly #outbox: Outbox;
  readonly #tenant: Tenant;
  readonly #clock: Pick<Clock, 'setTimer'>;
  /** The due queries that must not see a later write. */
  readonly #orderedQueries = new Set<DueQuery>();
  /** The due queries whose time counts towards a ticket's share: those that may need no leader. */
  readonly #chargedQueries = new Set<DueQuery>();
  #currentReads: ConsecutiveReads = { barriers: 0, precedesWrite: false };
  /** The number of ordered reads whose barriers are in flight. */
  #barrierCount = 0;
  #assumedResultBytes = FIRST_RESULT_BYTES;
  #pauseTimer: Timer | null = null;
  #isStopped = false;

  constructor(limiter: QueryLimiter, outbox: Outbox, tenant: Tenant, clock: Pick<Clock, 'setTimer'>) {
    this.#limiter = limiter;
    this.#outbox = outbox;
    this.#tenant = tenant;
    this.#clock = clock;
  }

  /**
   * True if queries may be waiting for the ticket's share of time. The caller must then call
   * {@link runCharged} when there is time.
   */
  get mayLackTime(): boolean {
    return this.#tenant.isLimited && this.#pauseTimer === null && this.#chargedQueries.size > 0;
  }

  runCharged(): void {
    if (this.mayLackTime) this.#limiter.runDue(this.#chargedQueries);
  }

  /**
   * True if a write has to wait, because a query must not see it. Queries that a write follows cannot be
   * postponed, so it also waits for those whose results may be large.
   */
  get holdWrites(): boolean {
    return this.#orderedQueries.size > 0 || this.#barrierCount * this.#assumedResultBytes > MAX_UNSENT_BYTES;
  }

  /** Must be called when the connection submits a write. */
  writeFollows(): void {
    this.#currentReads.precedesWrite = true;
    this.#currentReads = { barriers: 0, precedesWrite: false };
  }

  /** Returns the callback for the query's read barrier. `done` is called once. */
  add(getQuery: () => unknown, { weak, maxAgeMs }: Read, done: (outcome: QueryOutcome) => void) {
    const run = weak ? null : this.#currentReads;
    const isCharged = weak || maxAgeMs != null;
    if (run !== null) {
      run.barriers++;
      this.#barrierCount++;
    }
    const enqueue = (index: number): void => {
      const due: DueQuery = {
        get query() {
          return getQuery();
        },
        index,
        mayRun: () =>
          this.#pauseTimer === null && !this.#outbox.isCongested && (!isCharged || this.#tenant.hasTime),
        settle: (outcome, ms) => {
          this.#orderedQueries.delete(due);
          if (this.#chargedQueries.delete(due)) this.#tenant.spend(ms);
          if (ms >= SLOW_QUERY_MS) this.#startPause();
          const bytes = 'bytes' in outcome ? outcome.bytes.length : 0;
          this.#assumedResultBytes = Math.max(bytes, this.#assumedResultBytes * RESULT_SIZE_DECAY);
          done(outcome);
        },
      };
      if (!weak) this.#orderedQueries.add(due);
      if (isCharged) this.#chargedQueries.add(due);
      this.#limiter.add(due);
      this.#outbox.wake();
    };
    return (error: unknown, barrier: { readonly at: { readonly index: number } } | null): void => {
      if (run !== null) this.#barrierCount--;
      if (barrier === null || this.#isStopped) done({ error });
      else enqueue(barrier.at.index);
      // A checkpoint has replaced the state, which may therefore contain the write.
      if (run?.precedesWrite === true && error instanceof SmaltiError && error.code === 'OVERTAKEN')
        this.#limiter.fail([...this.#orderedQueries], error);
      if (run !== null && --run.barriers === 0 && run.precedesWrite)
        this.#limiter.runNow([...this.#orderedQueries]);
    };
  }

  /** Drops the queries that have not run. */
  stop(): void {
    this.#isStopped = true;
    this.#pauseTimer?.cancel();
    this.#limiter.fail([...this.#orderedQueries, ...this.#chargedQueries], null);
  }

  #startPause(): void {
    this.#pauseTimer ??= this.#clock.setTimer(QUERY_PAUSE_MS, () => {
      this.#pauseTimer = null;
      this.#outbox.wake();
    });
  }
}
