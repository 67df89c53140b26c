import {
  type Asker,
  type DefinedCall,
  type ReadSetShare,
  ServiceReason,
  type TrackedQuery,
} from '@smalti/core-internal';
import { isNodeFault, toCallError } from './call-codec.ts';
import {
  hashResult,
  type LiveDeps,
  type LiveSubscription,
  MAX_RUNS_IN_FLIGHT,
  passBarrier,
  readSetShareOf,
  repairError,
} from './live-runs.ts';
import type { ServiceOutcome } from './service-queries.ts';

interface LiveQuery {
  readonly id: number;
  readonly tracked: TrackedQuery;
  /** A query is `sent` until its client asks for another result, and then `wanted` until a run starts. */
  state: 'new' | 'wanted' | 'running' | 'sent' | 'closed';
  isStale: boolean;
  /** The hash of the last result. */
  digest: string;
  /** Withdraws the run that is queued. */
  asker?: AbortController & Asker;
}

/**
 * Serves the `live` iterators of one connection. Each gets a linearizable result, and then one changed result
 * whenever its client asks. They are independent, so that a paused reader blocks no other.
 */
export class LiveQueries {
  readonly #deps: LiveDeps;
  readonly #share: ReadSetShare;
  /** These queries wait for the next read barrier. */
  readonly #new = new Set<LiveQuery>();
  /** These queries are stale and wanted. They run in this order, so that none starves. */
  readonly #due = new Set<LiveQuery>();
  #isAtBarrier = false;
  #runsInFlight = 0;
  /** No result may come from a state before this log index. */
  #minIndex = 0;

  constructor(deps: LiveDeps) {
    this.#deps = deps;
    this.#share = readSetShareOf(deps.tenant);
  }

  /** True if a query waits for nothing but the ticket holder's time. */
  get isWaiting(): boolean {
    return this.#due.size > 0 && this.#runsInFlight < MAX_RUNS_IN_FLIGHT && !this.#deps.outbox.isCongested;
  }

  open(id: number, query: DefinedCall): LiveSubscription {
    const onStale = (): void => {
      live.isStale = true;
      if (live.state === 'wanted') this.#want(live);
    };
    const tracked = this.#deps.service.track(query, onStale, this.#share);
    const live: LiveQuery = { id, tracked, state: 'new', isStale: true, digest: '' };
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
    const { service, tenant, outbox, source } = this.#deps;
    if (this.#new.size > 0 && !this.#isAtBarrier)
      this.#passBarrier().catch((error: unknown) => outbox.end(toCallError(error)));
    for (const live of this.#due) {
      if (!this.isWaiting || !tenant.hasTime) return;
      this.#due.delete(live);
      live.state = 'running';
      live.isStale = false;
      this.#runsInFlight++;
      live.asker ??= Object.assign(new AbortController(), { source, hasRoom: outbox.hasRoom });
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
    const index = await passBarrier(this.#deps.group);
    this.#minIndex = Math.max(this.#minIndex, index);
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
    const { outbox, cancel } = this.#deps;
    const { id } = live;
    if ('bytes' in outcome) {
      if (!this.#admitRun(live, outcome.at.index)) return;
      const { bytes } = outcome;
      if (this.#recordChange(live, hashResult(bytes))) outbox.sendResult(id, bytes, outcome.at);
      return;
    }
    const error = toCallError(outcome.error);
    if (error.details?.reason === ServiceReason.notRun) {
      // The service has deferred the run, and will mark the query as stale.
      this.#want(live);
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
      outbox.end(repairError());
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
