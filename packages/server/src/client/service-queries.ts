import type { QueryHooks } from '@smalti/core-internal';
import { Fifo } from '@smalti/keyspace/internal';
import type { Tenant } from '../shares/tenant.ts';

/** The service reports the result of a query and the position of the state that it read, or an error. */
export type ServiceOutcome = Parameters<Parameters<QueryHooks['ask']>[1]>[0];

/**
 * Passes the queries of one connection to a service, which limits their time, and charges that time to the
 * ticket.
 *
 * A query reads the state at its barrier, but may run after a later write was applied. The reply to that
 * write then waits for the query's. Otherwise a client that lost its connection between the two would repeat
 * the query, and not notice that it saw the write. Likewise, later replies wait for one that waits for the
 * client's stores.
 */
export class ServiceQueries {
  readonly #service: Pick<QueryHooks, 'ask'>;
  readonly #tenant: Pick<Tenant, 'spend'>;
  /** The unsent replies, in order. `send` is null while a reply is not ready. */
  readonly #replies = new Fifo<{ send: (() => void) | null }>();
  readonly #asker = Object.assign(new AbortController(), { source: {} });

  constructor(service: Pick<QueryHooks, 'ask'>, tenant: Pick<Tenant, 'spend'>) {
    this.#service = service;
    this.#tenant = tenant;
  }

  /** The number of replies that wait for a query to run, or for the stores. */
  get heldReplies(): number {
    return this.#replies.size;
  }

  /**
   * Queues a query of the current state. `done` is called later, once. A weak query delays no other reply.
   */
  ask(query: unknown, isWeak: boolean, done: (outcome: ServiceOutcome) => void): void {
    const reply = isWeak ? null : this.reserve();
    this.#service.ask(
      query,
      (outcome, ms) => {
        this.#tenant.spend(ms);
        if (reply === null) done(outcome);
        else reply(() => done(outcome));
      },
      this.#asker,
    );
  }

  /** Reserves the next place among the replies. Returns a function that takes the reply when it is ready. */
  reserve(): (send: () => void) => void {
    const reply: { send: (() => void) | null } = { send: null };
    this.#replies.add(reply);
    return (send) => {
      reply.send = send;
      while (this.#replies.at(0)?.send != null) this.#replies.shift()?.send?.();
    };
  }

  /**
   * Withdraws the queries that have not run, because the connection has ended. Their `done` is still called.
   */
  stop(): void {
    this.#asker.abort();
  }

  /** Calls `send` when the queries that were queued so far have their replies. */
  afterQueries(send: () => void): void {
    if (this.#replies.size === 0) send();
    else this.#replies.add({ send });
  }
}
