import { type AnyCheckedMachine, type Clock, type Logger, SmaltiError } from '@smalti/core';
import { BEFORE_READ, type DefinedCall, diagnosticsOf, inputCheckOf } from '@smalti/core/internal';
import { checkedMachineOf, type NodeService, settingOf, usesKeyspace } from '@smalti/node/internal';
import type { Watchdog } from './watchdog.ts';

/** Clients up to release 0.5.0 wait about this long for a silent node, so the default ends no query that they could rely on. */
const DEFAULT_QUERY_LIMIT_MS = 2_000;
/** The watchdog fires this long after the limit, so that a query that reads a map ends with an ordinary exception. */
const WATCHDOG_GRACE_MS = 100;
/** The connections may send a keep-alive frame each time that queries have run for this long. */
const KEEP_ALIVE_POLL_MS = 50;
const REASON = 'query-limit';

export interface QueryLimiterDeps {
  readonly service: NodeService;
  readonly clock: Pick<Clock, 'now'>;
  readonly logger: Logger;
  /** It is absent on virtual time. */
  readonly watchdog?: Watchdog;
}

/** Returns true for the error of a query that ran too long. Unlike other timeouts, it must not send the client to another node. */
export function isOverLimit({ details }: SmaltiError): boolean {
  return details.reason === REASON;
}

/**
 * Limits the running time of clients' queries of a custom machine. A query blocks the event loop, so a defined machine calls back before
 * each read, to check the deadline and to keep the waiting clients from taking their queries to the next node. A watchdog ends the rest.
 */
export class QueryLimiter {
  /** The open connections that have sent a query. */
  readonly connections = new Set<{ keepAlive(now: number): void }>();
  readonly #deps: QueryLimiterDeps;
  readonly #machine: AnyCheckedMachine;
  readonly #limitMs: number;
  readonly #isDefined: boolean;
  readonly #watchdog: Watchdog | undefined;
  readonly #warned = new Set<string>();
  /** How long queries have run since the connections were last polled. */
  #unpolledMs = 0;

  /** Returns null if the node's queries have no time limit. */
  static of(deps: QueryLimiterDeps): QueryLimiter | null {
    const limiter = usesKeyspace(deps.service) ? null : new QueryLimiter(deps);
    return limiter !== null && limiter.#limitMs > 0 ? limiter : null;
  }

  private constructor(deps: QueryLimiterDeps) {
    const givenMs = settingOf(deps.service, 'clientQueryTimeoutMs');
    this.#deps = deps;
    this.#machine = checkedMachineOf(deps.service);
    const { inner } = this.#machine;
    this.#isDefined = inputCheckOf(inner.queries) !== undefined;
    this.#limitMs = givenMs ?? (this.#isDefined ? DEFAULT_QUERY_LIMIT_MS : 0);
    // Hand-written code, even a wrapper of a defined machine, may be terminated with half an index or an open transaction.
    const mayTerminate = givenMs !== undefined || diagnosticsOf(inner) !== undefined;
    this.#watchdog = mayTerminate ? deps.watchdog : undefined;
  }

  /** Returns the result of `ask`. @throws SmaltiError `TIMEOUT`, even if the handler has caught it, or what `ask` throws. */
  run(query: unknown, ask: (query: unknown) => unknown): unknown {
    const { clock } = this.#deps;
    let countedTo = clock.now();
    const deadline = countedTo + this.#limitMs;
    let hasExpired = false;
    const beforeRead = (): void => {
      const now = clock.now();
      hasExpired ||= now > deadline;
      if (hasExpired) throw this.#errorOf(query);
      this.#ran(countedTo, now);
      countedTo = now;
    };
    const work = () =>
      ask(this.#isDefined ? { ...(query as DefinedCall), [BEFORE_READ]: beforeRead } : query);
    try {
      const ended =
        this.#watchdog === undefined
          ? { value: work() }
          : this.#watchdog(this.#limitMs + WATCHDOG_GRACE_MS, work);
      if (ended === null) this.#machine.views?.clearCache();
      else if (!hasExpired) return ended.value;
    } catch (error) {
      if (!hasExpired) throw error;
    } finally {
      this.#ran(countedTo, clock.now());
    }
    const error = this.#errorOf(query);
    if (!this.#warned.has(error.message)) this.#deps.logger.warn(error.message);
    this.#warned.add(error.message);
    throw error;
  }

  #ran(since: number, now: number): void {
    this.#unpolledMs += now - since;
    if (this.#unpolledMs < KEEP_ALIVE_POLL_MS) return;
    this.#unpolledMs = 0;
    for (const connection of this.connections) connection.keepAlive(now);
  }

  #errorOf(query: unknown): SmaltiError {
    const [name, how] = this.#isDefined
      ? [` ${(query as DefinedCall).name}`, ' (scan takes a limit)']
      : ['', ''];
    const text = `a client's query${name} timed out after running for ${this.#limitMs} ms: read less at once${how}, run it on a member, or raise clientQueryTimeoutMs (--client-query-timeout)`;
    return new SmaltiError('TIMEOUT', text, {
      outcome: 'none',
      retryable: false,
      details: { reason: REASON },
    });
  }
}
