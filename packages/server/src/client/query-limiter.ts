import { type Clock, type Cursor, type Logger, RejectCommand, SmaltiError } from '@smalti/core';
import {
  BEFORE_READ,
  type DefinedCall,
  diagnosticsOf,
  GuardedQuery,
  HandlerSlice,
  inputCheckOf,
  OUT_OF_MEMORY_TEXT,
  type Watchdog,
} from '@smalti/core-internal';
import type { NodeService } from '@smalti/node/internal';
import type { Group } from '@smalti/raft';
import type { AnyCheckedMachine, GroupInternals } from '@smalti/raft/internal';

/** A node answers no other client while a query runs, so a query may take only this long by default. */
const DEFAULT_QUERY_LIMIT_MS = 2_000;
/**
 * The watchdog fires this long after the limit, so that a query that reads a map ends with an ordinary
 * exception.
 */
const WATCHDOG_GRACE_MS = 100;
/** Queries that start within this time form a round, which shares one use of the watchdog. */
const ROUND_MS = 10;
/** A round also ends when its results have this size, because they count as unsent only after it. */
const MAX_ROUND_BYTES = 4 * 1024 * 1024;
/** The connections may send a keep-alive frame each time that queries have run for this long. */
const KEEP_ALIVE_POLL_MS = 50;
const OVER_LIMIT_REASON = 'query-limit';

/** The encoded result of a query and the position of the state that it read, or its error. */
export type QueryOutcome = { readonly bytes: Uint8Array; readonly at: Cursor } | { readonly error: unknown };

/** A query whose read barrier has passed. */
export interface DueQuery {
  readonly query: unknown;
  /** The log index of the barrier. */
  readonly index: number;
  /** Returns false while the query should leave the node to other work. */
  mayRun(): boolean;
  /** Receives the outcome and the running time, once. */
  settle(outcome: QueryOutcome, ms: number): void;
}

/** The progress of a query that has started. Its outcome stays null if it runs out of time. */
interface Attempt {
  readonly due: DueQuery;
  outcome: QueryOutcome | null;
  ms: number;
}

type RunQuery = (query: unknown) => unknown;

export interface QueryLimiterDeps {
  readonly group: Pick<Group<unknown, unknown, unknown> & GroupInternals, 'query' | 'briefStatus'>;
  readonly service: NodeService;
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Logger;
  /** It is absent on virtual time. */
  readonly watchdog?: Watchdog | undefined;
}

/**
 * Returns true for the error of a query that ran too long. Unlike other timeouts, it must not send the client
 * to another node.
 */
export function isOverLimit({ details }: SmaltiError): boolean {
  return details.reason === OVER_LIMIT_REASON;
}

/**
 * Limits the running time of clients' queries of a custom machine. A query blocks the event loop, so a
 * defined machine calls back before each read, to check the deadline and to keep the waiting clients from
 * taking their queries to the next node. A watchdog ends the rest.
 */
export class QueryLimiter {
  /** The open connections that have sent a query. */
  readonly connections = new Set<{ keepAlive(now: number): void }>();
  readonly #deps: QueryLimiterDeps;
  readonly #machine: AnyCheckedMachine;
  readonly #limitMs: number;
  readonly #isDefinedMachine: boolean;
  readonly #mayTerminate: boolean;
  readonly #dueQueries = new Set<DueQuery>();
  readonly #loggedWarnings = new Set<string>();
  /** How long queries have run since the connections were last polled. */
  #unpolledMs = 0;

  constructor(deps: QueryLimiterDeps) {
    const givenMs = deps.service.clientQueryTimeoutMs;
    this.#deps = deps;
    this.#machine = deps.service.checkedMachine;
    const { inner } = this.#machine;
    this.#isDefinedMachine = inputCheckOf(inner.queries) !== undefined;
    const limitMs = givenMs ?? (this.#isDefinedMachine ? DEFAULT_QUERY_LIMIT_MS : 0);
    this.#limitMs = limitMs === 0 ? Number.POSITIVE_INFINITY : limitMs;
    // Hand-written code, even a wrapper of a defined machine, may be terminated with half an index or an open
    // transaction.
    this.#mayTerminate = limitMs > 0 && (givenMs !== undefined || diagnosticsOf(inner) !== undefined);
  }

  add(due: DueQuery): void {
    this.#dueQueries.add(due);
  }

  /** Runs due queries, by default those of all connections, except those that have to wait. */
  runDue(queries: ReadonlySet<DueQuery> = this.#dueQueries): void {
    if (queries.size > 0) this.#run([...queries], (due) => due.mayRun());
  }

  /** Runs these due queries without a pause. */
  runNow(queries: readonly DueQuery[]): void {
    this.#run(queries, () => true);
  }

  /** Fails those of the queries that are still due. */
  fail(queries: readonly DueQuery[], error: unknown): void {
    for (const due of queries) if (this.#dueQueries.delete(due)) due.settle({ error }, 0);
  }

  #run(queries: readonly DueQuery[], mayRun: (due: DueQuery) => boolean): void {
    let rest = queries.filter(mayRun);
    if (rest.length === 0) return;
    const rounds = new GuardedQuery((ask) => {
      while (rest.length > 0) {
        this.#runRound(rest, ask);
        rest = rest.filter((due) => this.#dueQueries.has(due) && mayRun(due));
      }
      return null;
    });
    // A weak read runs at once, unless the node has stopped answering since the barriers.
    this.#deps.group.query(rounds, 'weak').catch((error: unknown) => this.fail(rest, error));
  }

  /**
   * Runs the first queries. They are settled outside the watchdog, whose termination would leave a connection
   * half updated.
   */
  #runRound(queries: readonly DueQuery[], ask: RunQuery): void {
    const { clock, group, logger, watchdog } = this.#deps;
    const at = group.briefStatus().applied;
    const attempts: Attempt[] = [];
    const slice = new HandlerSlice<DueQuery>(
      { clock, logger, watchdog, pagedReads: null },
      {
        startWindowMs: ROUND_MS,
        callMs: this.#limitMs,
        budgetMs: Number.POSITIVE_INFINITY,
        hardLimitMs: this.#mayTerminate ? ROUND_MS + this.#limitMs + WATCHDOG_GRACE_MS : null,
        limitsHeap: true,
      },
      ({ query }) => (this.#isDefinedMachine ? `the query ${(query as DefinedCall).name}` : 'a query'),
    );
    const isFinished = slice.watch(() => {
      let bytes = 0;
      for (const due of queries) {
        if (bytes >= MAX_ROUND_BYTES || !slice.start(due, attempts.length)) return;
        const attempt: Attempt = { due, outcome: null, ms: this.#limitMs };
        attempts.push(attempt);
        attempt.outcome = this.#runQuery(due, ask, at, slice);
        attempt.ms = slice.callMs;
        if (attempt.outcome !== null && 'bytes' in attempt.outcome) bytes += attempt.outcome.bytes.length;
      }
    });
    if (!isFinished) {
      this.#machine.views?.clearCache();
      this.#unpolledMs += this.#limitMs;
    }
    this.#pollConnections(clock.now());
    // A handler may have caught the error of a damaged chunk.
    this.#machine.checkReads();
    for (const { due, outcome, ms } of attempts) {
      if (outcome !== null && 'error' in outcome) this.#reportException(due.query, outcome.error);
      if (this.#dueQueries.delete(due))
        due.settle(outcome ?? { error: this.#reportOverrun(due.query, slice) }, ms);
    }
  }

  /** Returns null if the query has run out of time, even if its handler has caught that error. */
  #runQuery(
    { query, index }: DueQuery,
    ask: RunQuery,
    at: Cursor,
    slice: HandlerSlice<DueQuery>,
  ): QueryOutcome | null {
    if (at.index < index) {
      const text = `a repair has taken this node's state back to entry ${at.index}: try another node`;
      return { error: new SmaltiError('OFFLINE', text, { retryable: true }) };
    }
    const { clock } = this.#deps;
    let countedTo = clock.now();
    const beforeRead = (): void => {
      const now = clock.now();
      if (slice.checkOverrun(now)) throw this.#overrunError(query, slice);
      this.#unpolledMs += now - countedTo;
      countedTo = now;
      this.#pollConnections(now);
    };
    try {
      const result = ask(
        this.#isDefinedMachine ? { ...(query as DefinedCall), [BEFORE_READ]: beforeRead } : query,
      );
      return slice.hasOverrun ? null : { bytes: this.#encodeResult(result), at };
    } catch (error) {
      return slice.hasOverrun ? null : { error };
    } finally {
      this.#unpolledMs += clock.now() - countedTo;
    }
  }

  /** Returns a copy, because the next query may reuse the result or its bytes. */
  #encodeResult(result: unknown): Uint8Array {
    try {
      return new Uint8Array(this.#machine.results.encode(result));
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      throw new SmaltiError('ENCODING', `the result codec rejected the query result: ${why}`, {
        outcome: 'none',
        cause: error,
      });
    }
  }

  /** A ticket holder does not get the text of an exception, so the node logs the first one of each query. */
  #reportException(query: unknown, error: unknown): void {
    const thrown = error instanceof SmaltiError ? error.cause : error;
    if (thrown === undefined || thrown instanceof RejectCommand) return;
    const name = this.#isDefinedMachine ? ` ${(query as DefinedCall).name}` : '';
    const text = `a client's query${name} has thrown an exception; further ones are not logged`;
    if (!this.#loggedWarnings.has(text)) this.#deps.logger.warn(text, { error: thrown });
    this.#loggedWarnings.add(text);
  }

  #reportOverrun(query: unknown, slice: HandlerSlice<DueQuery>): SmaltiError {
    const error = this.#overrunError(query, slice);
    if (!this.#loggedWarnings.has(error.message)) this.#deps.logger.warn(error.message);
    this.#loggedWarnings.add(error.message);
    return error;
  }

  #pollConnections(now: number): void {
    if (this.#unpolledMs < KEEP_ALIVE_POLL_MS) return;
    this.#unpolledMs = 0;
    for (const connection of this.connections) connection.keepAlive(now);
  }

  #overrunError(query: unknown, { isOutOfMemory }: HandlerSlice<DueQuery>): SmaltiError {
    const [name, how] = this.#isDefinedMachine
      ? [` ${(query as DefinedCall).name}`, ' (scan takes a limit)']
      : ['', ''];
    const why = isOutOfMemory
      ? OUT_OF_MEMORY_TEXT
      : `timed out after running for ${this.#limitMs} ms: read less at once${how}, run it on a member, or raise clientQueryTimeoutMs (--client-query-timeout)`;
    return new SmaltiError('TIMEOUT', `a client's query${name} ${why}`, {
      outcome: 'none',
      retryable: false,
      details: { reason: OVER_LIMIT_REASON },
    });
  }
}
