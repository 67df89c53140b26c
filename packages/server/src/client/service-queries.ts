import type { QueryHooks } from '@smalti/core-internal';
import { Fifo } from '@smalti/keyspace/internal';
import { MAX_UNSENT_BYTES } from '../shares/reply-budget.ts';
import type { Tenant } from '../shares/tenant.ts';
import type { Outbox } from './client-context.ts';

/** The service reports the result of a query and the position of the state that it read, or an error. */
export type ServiceOutcome = Parameters<Parameters<QueryHooks['ask']>[1]>[0];

interface Reply {
  /** Null while the reply is not ready. */
  send: (() => void) | null;
}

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
  /** The size of the results that wait for an earlier reply. */
  heldBytes = 0;
  readonly #service: Pick<QueryHooks, 'ask'>;
  readonly #tenant: Pick<Tenant, 'spend'>;
  readonly #outbox: Pick<Outbox, 'hasRoom' | 'wake'>;
  /** The unsent replies, in order. */
  readonly #replies = new Fifo<Reply>();
  /** These functions resume the queries that wait because too many results are held. */
  readonly #resumes: (() => void)[] = [];
  /** Stands for the connection in the service's records, which outlast it. */
  readonly #source = {};
  readonly #stopping = new AbortController();

  constructor(
    service: Pick<QueryHooks, 'ask'>,
    tenant: Pick<Tenant, 'spend'>,
    outbox: Pick<Outbox, 'hasRoom' | 'wake'>,
  ) {
    this.#service = service;
    this.#tenant = tenant;
    this.#outbox = outbox;
  }

  /** The number of replies that wait for a query to run, or for the stores. */
  get heldReplies(): number {
    return this.#replies.size;
  }

  /**
   * Queues a query of the current state. `done` is called later, once. A weak query delays no other reply.
   */
  ask(query: unknown, isWeak: boolean, done: (outcome: ServiceOutcome) => void): void {
    const reply: Reply = { send: null };
    if (!isWeak) this.#replies.add(reply);
    const hasRoom = (resume: () => void): boolean => {
      if (isWeak || this.heldBytes < MAX_UNSENT_BYTES || this.#replies.at(0) === reply)
        return this.#outbox.hasRoom(resume);
      this.#resumes.push(resume);
      return false;
    };
    this.#service.ask(
      query,
      (outcome, ms) => {
        this.#tenant.spend(ms);
        if (isWeak) done(outcome);
        else this.#hold(reply, 'bytes' in outcome ? outcome.bytes.length : 0, () => done(outcome));
      },
      { source: this.#source, signal: this.#stopping.signal, hasRoom },
    );
  }

  /** Reserves the next place among the replies. Returns a function that takes the reply when it is ready. */
  reserve(): (send: () => void) => void {
    const reply: Reply = { send: null };
    this.#replies.add(reply);
    return (send) => this.#hold(reply, 0, send);
  }

  /** Sends the reply as soon as the earlier ones have been sent. */
  #hold(reply: Reply, bytes: number, send: () => void): void {
    this.heldBytes += bytes;
    reply.send = () => {
      this.heldBytes -= bytes;
      send();
    };
    if (this.#replies.at(0) !== reply) {
      // The connection charges the held result to its account.
      if (bytes > 0) this.#outbox.wake();
      return;
    }
    while (this.#replies.at(0)?.send != null) this.#replies.shift()?.send?.();
    for (const resume of this.#resumes.splice(0)) resume();
  }

  /**
   * Withdraws the queries that have not run, because the connection has ended. Their `done` is still called.
   */
  stop(): void {
    this.#stopping.abort();
  }

  /** Calls `send` when the queries that were queued so far have their replies. */
  afterQueries(send: () => void): void {
    if (this.#replies.size === 0) send();
    else this.#replies.add({ send });
  }
}
