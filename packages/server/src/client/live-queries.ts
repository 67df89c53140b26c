import { createHash } from 'node:crypto';
import { RejectCommand, SmaltiError } from '@smalti/core';
import {
  type Asker,
  type DefinedCall,
  type QueryHooks,
  type ReadSetShare,
  ServiceReason,
  type TrackedQuery,
} from '@smalti/core/internal';
import { valueCodec } from '@smalti/machine/internal';
import { readBriefStatus } from '@smalti/raft/internal';
import { hideException } from '../shares/holder-privacy.ts';
import type { Tenant } from '../shares/tenant.ts';
import { isNodeFault, toCallError } from './call-codec.ts';
import { BARRIER_QUERY, type ClientContext, type Outbox } from './client-context.ts';
import type { ServiceOutcome } from './service-queries.ts';

/**
 * Runs share one queue with all other connections, and their time and their replies count only afterwards.
 */
const MAX_RUNS_IN_FLIGHT = 16;

interface LiveQuery {
  readonly id: number;
  readonly tracked: TrackedQuery;
  /** True if a rejected run counts as a result. */
  readonly keepOpen: boolean;
  /** A query is `sent` until its client asks for another result, and then `wanted` until a run starts. */
  state: 'new' | 'wanted' | 'running' | 'sent' | 'closed';
  isStale: boolean;
  /** The hash of the last result. The result itself could take far more memory than the ticket's share. */
  digest: string;
  /** Withdraws the run that is queued. */
  asker?: AbortController & Asker;
}

interface LiveQueriesDeps {
  readonly service: QueryHooks;
  readonly group: ClientContext['group'];
  readonly outbox: Outbox;
  readonly tenant: Tenant;
  readonly rights: { readonly hasTicket: boolean };
  /** Removes the subscription of a query that has failed. */
  cancel(id: number): void;
}

/**
 * Serves the live queries of one connection. Each sends a linearizable result, and then one changed result
 * whenever its client asks.
 */
export class LiveQueries {
  readonly #deps: LiveQueriesDeps;
  readonly #share: ReadSetShare;
  /** These queries wait for the next read barrier. */
  readonly #new = new Set<LiveQuery>();
  /** These queries are stale and wanted. They run in this order, so that none starves. */
  readonly #due = new Set<LiveQuery>();
  /** Stands for this connection in the service's records, which outlast it. */
  readonly #source = {};
  #isAtBarrier = false;
  #runsInFlight = 0;
  /** No result may come from a state before this log index. */
  #minIndex = 0;

  constructor(deps: LiveQueriesDeps) {
    const { tenant } = deps;
    this.#deps = deps;
    this.#share = {
      budgets: () => tenant.budgets('readSetBytes'),
      add: (bytes) => tenant.add('readSetBytes', bytes),
      claim: () => tenant.claim('readSetBytes', 0),
      timed: (work) => tenant.timed(work),
    };
  }

  /** True if a query waits for nothing but the ticket holder's time. */
  get isWaiting(): boolean {
    return this.#due.size > 0 && this.#runsInFlight < MAX_RUNS_IN_FLIGHT && !this.#deps.outbox.isCongested;
  }

  open(id: number, query: DefinedCall, keepOpen = false): { grant(): void; close(): void } {
    const onStale = (): void => {
      live.isStale = true;
      if (live.state === 'wanted') this.#want(live);
    };
    const tracked = this.#deps.service.track(query, onStale, this.#share);
    const live: LiveQuery = { id, tracked, keepOpen, state: 'new', isStale: true, digest: '' };
    this.#new.add(live);
    return {
      grant: () => {
        if (live.state === 'sent') this.#want(live);
      },
      close: () => {
        if (live.state === 'running') live.asker?.abort();
        live.state = 'closed';
        this.#new.delete(live);
        this.#due.delete(live);
        tracked.close();
      },
    };
  }

  poll(): void {
    const { service, tenant, outbox } = this.#deps;
    if (this.#new.size > 0 && !this.#isAtBarrier)
      this.#passBarrier().catch((error: unknown) => outbox.end(toCallError(error)));
    for (const live of this.#due) {
      if (!this.isWaiting || !tenant.hasTime) return;
      this.#due.delete(live);
      live.state = 'running';
      live.isStale = false;
      this.#runsInFlight++;
      live.asker ??= Object.assign(new AbortController(), { source: this.#source });
      service.ask(
        live.tracked.query,
        (outcome, ms) => {
          this.#runsInFlight--;
          tenant.spend(ms);
          if (live.state === 'running') tenant.timed(() => this.#finish(live, outcome));
          if (this.#due.size > 0) outbox.wake();
        },
        live.asker,
      );
    }
  }

  async #passBarrier(): Promise<void> {
    const queries = [...this.#new];
    this.#new.clear();
    this.#isAtBarrier = true;
    // The group's own handle would wait for the writes of this node's program.
    const { at } = await this.#deps.group.handle().query(BARRIER_QUERY, /* mark: live-barrier */ 'strong');
    this.#minIndex = Math.max(this.#minIndex, at.index);
    this.#isAtBarrier = false;
    for (const live of queries) if (live.state === 'new') this.#want(live);
    this.#deps.outbox.wake();
  }

  #want(live: LiveQuery): void {
    live.state = 'wanted';
    if (!live.isStale) return;
    this.#due.add(live);
    this.#deps.outbox.wake();
  }

  #finish(live: LiveQuery, outcome: ServiceOutcome): void {
    const { outbox, group, cancel } = this.#deps;
    const { id } = live;
    if ('result' in outcome) {
      if (!this.#admitRun(live, outcome.at.index)) return;
      const bytes = valueCodec.encode(outcome.result);
      if (this.#recordChange(live, hashOf(bytes)))
        outbox.send({ id, answer: { results: [bytes], ...outcome.at } }, bytes.length);
      return;
    }
    const error = toCallError(outcome.error);
    if (error.details?.reason === ServiceReason.notRun) {
      // The service has deferred the run, and will mark the query as stale.
      this.#want(live);
    } else if (live.keepOpen && error.cause instanceof RejectCommand) {
      if (!this.#admitRun(live, readBriefStatus(group).applied.index)) return;
      const { message } = this.#deps.rights.hasTicket ? hideException(error) : error;
      const digest = `rejected ${hashOf(JSON.stringify([error.cause.reason, message]))}`;
      if (this.#recordChange(live, digest)) outbox.fail(id, error, true);
    } else {
      cancel(id);
      if (isNodeFault(error)) outbox.end(error);
      else outbox.fail(id, error);
    }
  }

  /**
   * Returns true if the outcome of a run at this log index may be sent. Otherwise it ends the query or the
   * connection.
   */
  #admitRun({ id, tracked }: LiveQuery, index: number): boolean {
    const { outbox, cancel } = this.#deps;
    const refusal = tracked.checkBudget();
    if (refusal !== null) {
      cancel(id);
      outbox.fail(id, refusal);
      return false;
    }
    if (index < this.#minIndex) {
      outbox.end(new SmaltiError('OFFLINE', 'the node is repairing its state from an older checkpoint'));
      return false;
    }
    this.#minIndex = index;
    return true;
  }

  /** Returns false if the client has this outcome already. The query then stays wanted. */
  #recordChange(live: LiveQuery, digest: string): boolean {
    const isChanged = digest !== live.digest;
    live.digest = digest;
    if (isChanged) live.state = 'sent';
    else this.#want(live);
    return isChanged;
  }
}

function hashOf(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('base64');
}
