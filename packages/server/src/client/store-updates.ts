// This file serves the stores of one connection, so that a page never shows a combination of results that did
// not exist. The stores change in *updates*: the stale ones run on one pinned state, and their results leave
// in one frame. The others need no run, because no write has touched their read sets.
import { type Clock, RejectCommand, type SmaltiError, type Timer } from '@smalti/core';
import { isBytes } from '@smalti/core/internal';
import {
  type DefinedCall,
  type PinnedState,
  type ReadSetShare,
  ServiceReason,
  type TrackedQuery,
} from '@smalti/core-internal';
import { Fifo } from '@smalti/keyspace/internal';
import type { Ticket } from '@smalti/node/internal';
import { errorFor } from '../shares/hidden-exceptions.ts';
import { isNodeFault, toCallError } from './call-codec.ts';
import { overloaded } from './client-rights.ts';
import {
  hashOf,
  hashResult,
  type LiveDeps,
  type LiveSubscription,
  MAX_RUNS_IN_FLIGHT,
  passBarrier,
  readSetShareOf,
  repairError,
} from './live-runs.ts';
import type { ServiceOutcome } from './service-queries.ts';

/** The reply to a command waits at most this long for the stores, so that a slow query blocks no caller. */
const MAX_HOLD_MS = 1_000;
/**
 * A ticket holder's update may keep an old state for this long without starting a run, or if memory is short.
 */
const MAX_PIN_MS = 30_000;

export interface StoreUpdatesDeps extends LiveDeps {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly rights: { readonly ticket: Ticket | null };
  isShortOfMemory(): boolean;
  /** Is called for each reply that is released before the stores show its command. */
  onHoldTimeout(): void;
}

interface Store {
  readonly id: number;
  /** The number of stores that the connection has opened before this one. */
  readonly ordinal: number;
  readonly tracked: TrackedQuery;
  /** Aborts when the store closes, which withdraws its run. */
  readonly closing: AbortController;
  /** The hash of the last result or error. */
  digest: string;
  /** The number of results for which the client has not returned the credit yet. */
  owedCredits: number;
}

interface Update {
  readonly state: PinnedState;
  /** The ordinal of the first new store that was left out, or infinity. */
  readonly firstNewOrdinal: number;
  /** These stores have yet to start their runs. */
  readonly waiting: Set<Store>;
  runsInFlight: number;
  /** The time at which the update or its latest run started. */
  progressAt: number;
  /** The results and errors that have changed. Their stores stay open. */
  readonly changes: Map<Store, Change>;
  /** The errors that have ended a subscription, by its id. */
  readonly endings: Map<number, SmaltiError>;
  /** The size of the changes. */
  bytes: number;
}

type Change = Uint8Array | SmaltiError;

interface HeldReply {
  readonly index: number;
  /** The reply waits for the stores with lower ordinals. The others were requested after it was held. */
  readonly storeCount: number;
  readonly deadline: number;
  readonly release: () => void;
}

/**
 * Runs the updates of one connection's stores, and holds the replies to its commands until they are shown.
 */
export class StoreUpdates {
  /** The number of requests for stores that wait for the ticket holder's time. They count as new stores. */
  deferredCount = 0;
  readonly #deps: StoreUpdatesDeps;
  readonly #share: ReadSetShare;
  /** These stores have not passed a read barrier. After a reconnect, they still show their old results. */
  readonly #new = new Set<Store>();
  /** These stores run in the next update. */
  readonly #stale = new Set<Store>();
  readonly #heldReplies = new Fifo<HeldReply>();
  #holdTimer: Timer | null = null;
  #update: Update | null = null;
  #pinTimer: Timer | null = null;
  #openedCount = 0;
  /** The sum over all stores. */
  #owedCredits = 0;
  #isAtBarrier = false;
  #hasPassedBarrier = false;
  #isClosed = false;
  /** No update may read a state before this log index. */
  #minIndex = 0;

  constructor(deps: StoreUpdatesDeps) {
    this.#deps = deps;
    this.#share = readSetShareOf(deps.tenant);
  }

  /** The size of the results that wait for the end of their update. */
  get heldBytes(): number {
    return this.#update?.bytes ?? 0;
  }

  get isUpdating(): boolean {
    return this.#update !== null;
  }

  /** True if a run waits for nothing but the ticket holder's share of time or of snapshots. */
  get isWaiting(): boolean {
    const update = this.#update;
    // The runs of an update wait for room in the service's queue.
    if (update !== null) return update.waiting.size > 0 && update.runsInFlight < MAX_RUNS_IN_FLIGHT;
    const reply = this.#heldReplies.at(0);
    const isWanted =
      this.#owedCredits === 0 || (reply !== undefined && reply.storeCount <= this.#firstNewOrdinal);
    return isWanted && this.#stale.size > 0 && !this.#deps.outbox.isCongested;
  }

  /** Is infinite if no store is new. Deferred requests are served in order, so they get the next ordinals. */
  get #firstNewOrdinal(): number {
    if (/* mark: new-stores */ this.#new.size + this.deferredCount === 0) return Number.POSITIVE_INFINITY;
    return this.#new.values().next().value?.ordinal ?? this.#openedCount;
  }

  /**
   * Old states count as used memory, so a ticket holder may keep only one while memory is short. An update
   * waits for its turn, because a claim could evict the connections of ordinary pages.
   */
  get #mayPin(): boolean {
    const { tenant, isShortOfMemory } = this.#deps;
    return tenant.hasCapacity('snapshots') && !(tenant.uses('snapshots') && isShortOfMemory());
  }

  get #appliedIndex(): number {
    return this.#deps.group.briefStatus().applied.index;
  }

  open(id: number, query: DefinedCall): LiveSubscription {
    const { service, outbox } = this.#deps;
    const onStale = (): void => {
      this.#stale.add(store);
      if (this.isWaiting) outbox.wake();
    };
    const tracked = service.track(query, onStale, this.#share);
    const store: Store = {
      id,
      ordinal: this.#openedCount++,
      tracked,
      closing: new AbortController(),
      digest: '',
      owedCredits: 0,
    };
    this.#new.add(store);
    return {
      grant: () => this.#addOwedCredits(store, -Math.min(1, store.owedCredits)),
      close: () => this.#closeStore(store),
    };
  }

  /**
   * Calls `release` once: when the stores have been sent the state at this log index or a later one, after
   * {@link MAX_HOLD_MS}, or when the connection ends. Replies are released in the order of these calls.
   */
  holdReply(index: number, release: () => void): void {
    const { clock, outbox } = this.#deps;
    const storeCount = this.#openedCount + this.deferredCount;
    this.#heldReplies.add({ index, storeCount, deadline: clock.now() + MAX_HOLD_MS, release });
    if (this.#isClosed) this.#releaseThrough(Number.POSITIVE_INFINITY);
    else outbox.wake();
  }

  /** Must be called while a frame is being assembled, and the state is not changing. */
  poll(): void {
    const { tenant, outbox } = this.#deps;
    // A client sends all its stores at once when it reconnects. They must pass one barrier, to share an
    // update.
    const mayPass = !this.#isAtBarrier && (this.#hasPassedBarrier || this.deferredCount === 0);
    if (this.#new.size > 0 && /* mark: store-barrier */ mayPass)
      this.#passBarrier().catch((error: unknown) => outbox.end(toCallError(error)));
    if (this.#update?.runsInFlight === 0 && this.#update.waiting.size === 0) this.#sendUpdate(this.#update);
    if (this.#update === null && this.#stale.size === 0 && this.#heldReplies.size > 0)
      this.#releaseThrough(this.#appliedIndex, this.#firstNewOrdinal);
    while (this.isWaiting && tenant.hasTime) {
      if (this.#update !== null) this.#startRun(this.#update);
      else if (this.#mayPin) this.#startUpdate();
      else break;
    }
    this.#watchPin();
    this.#watchHeldReplies();
  }

  /** Must be called when the connection has ended, after its stores were closed. */
  close(): void {
    this.#isClosed = true;
    this.#endUpdate();
    this.#releaseThrough(Number.POSITIVE_INFINITY);
  }

  #closeStore(store: Store): void {
    const update = this.#update;
    store.closing.abort();
    store.tracked.close();
    this.#new.delete(store);
    this.#stale.delete(store);
    this.#addOwedCredits(store, -store.owedCredits);
    if (update !== null) {
      update.waiting.delete(store);
      update.bytes -= sizeOf(update.changes.get(store));
      update.changes.delete(store);
    }
    // The update, the next one or a reply may have waited only for this store.
    if (update !== null || this.isWaiting || this.#heldReplies.size > 0) this.#deps.outbox.wake();
  }

  #addOwedCredits(store: Store, count: number): void {
    store.owedCredits += count;
    this.#owedCredits += count;
  }

  async #passBarrier(): Promise<void> {
    const stores = [...this.#new];
    this.#isAtBarrier = true;
    const index = await passBarrier(this.#deps.group);
    this.#minIndex = Math.max(this.#minIndex, index);
    this.#isAtBarrier = false;
    this.#hasPassedBarrier = true;
    for (const store of stores) if (this.#new.delete(store)) this.#stale.add(store);
    this.#deps.outbox.wake();
  }

  #startUpdate(): void {
    const state = this.#deps.service.pin();
    this.#deps.tenant.add('snapshots', 1);
    this.#update = {
      state,
      firstNewOrdinal: this.#firstNewOrdinal,
      waiting: /* mark: update-stores */ new Set(this.#stale),
      runsInFlight: 0,
      progressAt: this.#deps.clock.now(),
      changes: new Map(),
      endings: new Map(),
      bytes: 0,
    };
    this.#stale.clear();
    if (state.at.index < this.#minIndex) this.#deps.outbox.end(repairError());
    else this.#minIndex = state.at.index;
  }

  #endUpdate(): void {
    if (this.#update === null) return;
    this.#update.state.release();
    this.#update = null;
    this.#deps.tenant.add('snapshots', -1);
    this.#pinTimer?.cancel();
    this.#pinTimer = null;
  }

  /**
   * Ends the connection of a ticket holder whose update keeps an old state, if the update has stalled or
   * memory is short. An update that is only slow continues, because it would be just as slow after a
   * reconnect.
   */
  #watchPin(): void {
    const { clock, tenant, outbox, isShortOfMemory } = this.#deps;
    const update = this.#update;
    if (update === null || update.waiting.size === 0 || !tenant.isLimited) return;
    const idleMs = (): number => clock.now() - update.progressAt;
    // The timer fires at each multiple of the limit since the last progress.
    this.#pinTimer ??= clock.setTimer(Math.ceil(MAX_PIN_MS - (idleMs() % MAX_PIN_MS)), () => {
      this.#pinTimer = null;
      const keepsOldState = update.waiting.size > 0 && this.#appliedIndex > update.state.at.index;
      if (keepsOldState && idleMs() >= MAX_PIN_MS)
        outbox.end(stalledUpdateError(this.isWaiting && tenant.isInDebt));
      else if (keepsOldState && isShortOfMemory()) outbox.end(shortOfMemoryError());
      else this.#watchPin();
    });
  }

  #startRun(update: Update): void {
    const { service, tenant, outbox, source, clock } = this.#deps;
    const store = update.waiting.values().next().value as Store;
    const { signal } = store.closing;
    update.waiting.delete(store);
    update.runsInFlight++;
    update.progressAt = clock.now();
    service.ask(
      store.tracked.query,
      (outcome, ms) => {
        update.runsInFlight--;
        tenant.spend(ms);
        if (!signal.aborted) tenant.timed(() => this.#finishRun(update, store, outcome));
        outbox.wake();
      },
      { source, signal, hasRoom: outbox.hasRoom, state: /* mark: update-pin */ update.state },
    );
  }

  #finishRun(update: Update, store: Store, outcome: ServiceOutcome): void {
    const change = 'bytes' in outcome ? outcome.bytes : toCallError(outcome.error);
    const ending = endingOf(store, change);
    if (ending !== null) {
      this.#deps.cancel(store.id);
      if (ending === change && isNodeFault(ending)) this.#deps.outbox.end(ending);
      else update.endings.set(store.id, ending);
      return;
    }
    const digest = this.#digestOf(change);
    if (digest === store.digest) return;
    store.digest = digest;
    update.changes.set(store, change);
    update.bytes += sizeOf(change);
  }

  /** The text of an exception is left out for a ticket holder, who must not learn that it has changed. */
  #digestOf(change: Change): string {
    if (isBytes(change)) return hashResult(change);
    const { code, cause, message } = errorFor(this.#deps.rights.ticket, change);
    return `${code} ${hashOf(JSON.stringify([(cause as RejectCommand | undefined)?.reason, message]))}`;
  }

  #sendUpdate({ state, firstNewOrdinal, changes, endings }: Update): void {
    const { outbox } = this.#deps;
    this.#endUpdate();
    if (this.#appliedIndex < state.at.index) {
      outbox.end(repairError());
      return;
    }
    for (const [store, change] of changes) {
      const { id } = store;
      this.#addOwedCredits(store, 1);
      if (isBytes(change)) outbox.sendResult(id, change, state.at);
      else outbox.fail(id, change, true);
    }
    for (const [id, error] of endings) outbox.fail(id, error);
    this.#releaseThrough(state.at.index, firstNewOrdinal);
  }

  #releaseThrough(index: number, firstNewOrdinal = Number.POSITIVE_INFINITY): void {
    const held = this.#heldReplies;
    const isShown = (reply: HeldReply) => reply.index <= index && reply.storeCount <= firstNewOrdinal;
    while (held.size > 0 && isShown(held.at(0) as HeldReply)) held.shift()?.release();
    if (held.size > 0) return;
    this.#holdTimer?.cancel();
    this.#holdTimer = null;
  }

  #watchHeldReplies(): void {
    const { clock, onHoldTimeout } = this.#deps;
    const held = this.#heldReplies;
    const oldest = held.at(0);
    if (oldest === undefined) return;
    this.#holdTimer ??= clock.setTimer(Math.max(0, Math.ceil(oldest.deadline - clock.now())), () => {
      this.#holdTimer = null;
      while (held.size > 0 && (held.at(0) as HeldReply).deadline <= clock.now()) {
        onHoldTimeout();
        held.shift()?.release();
      }
      this.#watchHeldReplies();
    });
  }
}

/** Returns the error that ends a store's subscription after a run, or null if the store stays open. */
function endingOf({ tracked }: Store, change: Change): SmaltiError | null {
  if (isBytes(change) || change.cause instanceof RejectCommand) return tracked.checkBudget();
  // The query is barred. The service will mark it as stale.
  return change.details?.reason === ServiceReason.notRun ? null : change;
}

function stalledUpdateError(isShareUsedUp: boolean): SmaltiError {
  const cause = isShareUsedUp
    ? "the ticket's subject has used up its share of this node's time: open fewer stores, or make their queries cheaper"
    : 'this node is busy: try again later';
  return overloaded(
    `one update of this client's stores timed out after starting no query for ${MAX_PIN_MS / 1_000} s, because ${cause}`,
  );
}

function shortOfMemoryError(): SmaltiError {
  return overloaded(
    `one update of this client's stores timed out after ${MAX_PIN_MS / 1_000} s, because this node is short of memory: open fewer stores, or try again later`,
  );
}

function sizeOf(change: Change | undefined): number {
  return isBytes(change) ? change.length : (change?.message.length ?? 0);
}
