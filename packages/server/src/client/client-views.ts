import {
  changeBytes,
  END_OF_ENTRY,
  encodePlain,
  FEED_WINDOW_BYTES,
  type Follow,
  FRAME_BYTES,
  MAX_SUBSCRIPTIONS,
  type Read,
  tooManySubscriptions,
} from '@smalti/client/internal';
import {
  conditionsOn,
  dueQuery,
  type FeedStart,
  LocalFeed,
  observedKeys,
  type Placed,
  workersIn,
} from '@smalti/collections/internal/backend';
import { SmaltiError } from '@smalti/core';
import type { DefinedCall } from '@smalti/core-internal';
import type { KvMachine, KvQuery, KvResult } from '@smalti/keyspace';
import { type KvStream, kvResults, operations, textOf } from '@smalti/keyspace/internal';
import type { JobPage } from '@smalti/keyspace/internal/wire';
import { usesKeyspace } from '@smalti/node/internal';
import { UNKNOWN_JOB_MS } from '../shares/costs.ts';
import { resultFor } from '../shares/hidden-exceptions.ts';
import type { Tenant } from '../shares/tenant.ts';
import { unfinishedReadsOf } from '../shares/unfinished-reads.ts';
import { acceptQuery } from './accept-call.ts';
import {
  decodeConditions,
  decodeFeedSubject,
  decodeObservedQuery,
  encodeKvResult,
  toCallError,
} from './call-codec.ts';
import type { ClientContext, Outbox } from './client-context.ts';
import { type ClientRights, overloaded } from './client-rights.ts';
import { LiveQueries } from './live-queries.ts';
import type { LiveDeps } from './live-runs.ts';
import { StoreUpdates } from './store-updates.ts';

/**
 * The maximum number of pages in one part of a large result. Pages may be nearly empty, so a size limit alone
 * would not bound the work.
 */
const MAX_PAGES_PER_PART = 16;
const LISTING_OPS: ReadonlySet<string> = new Set(
  operations.filter(({ list }) => list !== undefined).map(({ op }) => op),
);
const NO_VALUES: KvResult = { kind: 'values', values: [] };

/** A request that lasts until it is cancelled or its connection ends. */
interface Subscription {
  /** The queries that a ticket must allow for as long as the subscription lasts. */
  readonly reads: readonly (KvQuery | DefinedCall)[];
  /** Sends the pending replies. Returns true for a change feed that has sent all its changes. */
  readonly poll?: () => boolean;
  grant?(credit: number): void;
  /** Takes the place of `grant` for an observation, whose credit is a number of jobs. */
  demand?(jobs: number): void;
  readonly pages?: PagedResult;
  close(): void;
  /** Returns the subscription to the ticket holder's share. */
  release?: () => void;
}

/** The result of a query, encoded part by part from one snapshot. */
class PagedResult {
  readonly index: number;
  /** Null if the result needs no snapshot. */
  readonly source: KvStream['source'] | null;
  /** Null once the result is closed. */
  #pages: Iterator<KvResult> | null;
  readonly #cleanups: (() => void)[] = [];

  constructor(result: ReturnType<KvMachine['read']>, index: number) {
    this.index = index;
    this.source = result.kind === 'stream' ? result.source : null;
    this.#pages = (result.kind === 'stream' ? result.pages() : [result])[Symbol.iterator]();
    if (result.kind === 'stream') this.onClose(() => result.release());
  }

  onClose(release: () => void): void {
    this.#cleanups.push(release);
  }

  close(): void {
    this.#pages = null;
    for (const release of this.#cleanups.splice(0)) release();
  }

  /** @throws SmaltiError `OVERLOADED` if the node has closed the result before its end. */
  next(): { readonly part: { results: Uint8Array[]; index: number; more: boolean }; readonly bytes: number } {
    if (this.#pages === null) throw tooOldError();
    const part = { results: [] as Uint8Array[], index: this.index, more: true };
    let bytes = 0;
    while (part.more && bytes < FRAME_BYTES && part.results.length < MAX_PAGES_PER_PART) {
      const page = this.#pages.next();
      part.more = page.done !== true;
      if (page.done === true) break;
      const encoded = encodeKvResult(page.value);
      part.results.push(encoded);
      bytes += encoded.length;
    }
    return { part, bytes };
  }
}

/**
 * Serves the requests of one connection that read this node's copy of the state: change feeds, observations,
 * conditions, paged reads and live queries.
 */
export class ClientViews {
  /** True if the last {@link poll} has sent only a part of a collection. */
  hasMore = false;
  /** True if the last {@link poll} has left a feed waiting for room in the node's budget. */
  feedLacksRoom = false;
  feedCount = 0;
  /** Null until the client of a service asks for a store. */
  stores: StoreUpdates | null = null;
  readonly #context: ClientContext;
  readonly #outbox: Outbox;
  readonly #rights: ClientRights;
  readonly #tenant: Tenant;
  readonly #subscriptions = new Map<number, Subscription>();
  /** The subscriptions that wait for time or for a snapshot, in the order in which they are polled. */
  readonly #dueIds = new Set<number>();
  /** Null unless the machine is a service. */
  readonly #liveDeps: LiveDeps | null;
  readonly #liveQueries: LiveQueries | null;

  constructor(context: ClientContext, outbox: Outbox, rights: ClientRights) {
    this.#context = context;
    this.#outbox = outbox;
    this.#rights = rights;
    this.#tenant = rights.tenant;
    const { serviceHooks: service, group } = context;
    const { tenant } = rights;
    this.#liveDeps = service && {
      service,
      group,
      outbox,
      tenant,
      source: {},
      cancel: (id) => this.cancel(id),
    };
    this.#liveQueries = this.#liveDeps && new LiveQueries(this.#liveDeps);
  }

  /** True if the last {@link poll} has left work for which the ticket holder's share has no capacity now. */
  get isWaiting(): boolean {
    return this.#dueIds.size > 0 || this.#liveQueries?.isWaiting === true || this.stores?.isWaiting === true;
  }

  /**
   * A short query can ask for millions of random members. A paged read is spread over several event loop
   * turns, but any other read blocks the node.
   * @throws SmaltiError `DENIED`
   */
  checkWork(query: unknown): void {
    if (this.#rights.ticket !== null && this.#context.service.gateway.exceedsWork(query))
      throw new SmaltiError('DENIED', 'a ticket does not allow a read this large: read fewer values at once');
  }

  /** Answers a query together with its conditions, or with its first pages. */
  answerQuery(id: number, query: KvQuery, { conditions, paged }: Read): void {
    this.#runOrFail(id, () => {
      const machine = this.#machine;
      const { index, term } = this.#context.group.briefStatus().applied;
      const taken = conditions ? encodePlain(conditionsOn(query, machine)) : null;
      const result = paged ? this.#read(query) : this.#query(query);
      const pages = new PagedResult(result, index);
      const close = (): void => pages.close();
      const pin = (): void => {
        if (this.#pinSnapshot(pages, close)) return;
        throw overloaded(
          "the ticket's subject has too many unfinished reads of large collections: finish or leave their loops",
        );
      };
      const sendFirstPart = (isPinned: boolean): void => {
        const { part, bytes } = pages.next();
        if (!paged) part.more = false;
        if (!part.more) close();
        else {
          if (!isPinned) pin();
          this.#addSubscription(id, 0, { reads: [query], pages, close });
        }
        if (conditions && part.results.length === 0) part.results.push(kvResults.encode(NO_VALUES));
        this.#outbox.send({ id, answer: { ...part, term, conditions: taken } }, bytes);
      };
      const known = result.kind === 'stream' ? null : result;
      if (this.#outbox.postponed.maySend(known)) sendFirstPart(false);
      else {
        pin();
        this.#postpone(id, known, () => sendFirstPart(true), close);
      }
    });
  }

  nextPages(id: number, readId: number): void {
    const sendPart = (): void => {
      const pages = this.#subscriptions.get(readId)?.pages;
      if (pages === undefined) throw new SmaltiError('LINK_LOST', 'the paged read has ended; read again');
      const { part, bytes } = pages.next();
      if (!part.more) this.cancel(readId);
      this.#outbox.send({ id, answer: part }, bytes);
    };
    if (this.#outbox.postponed.maySend(null)) this.#runOrFail(id, sendPart);
    else this.#postpone(id, null, sendPart);
  }

  #postpone(id: number, result: KvResult | null, step: () => void, drop?: () => void): void {
    const send = (): void => this.#runOrFail(id, () => this.#tenant.timed(step));
    this.#outbox.postponed.add({ result, send, drop });
  }

  holds(id: number, bytes: Uint8Array): void {
    this.#runOrFail(id, () => {
      const machine = this.#machine;
      const { conditions } = this.#rights.authorized('queries', decodeConditions(bytes));
      const verdicts = Uint8Array.from(conditions, (each) =>
        Number(/* mark: condition-holds */ machine.holds(each)),
      );
      this.#outbox.send(
        { id, answer: { results: [verdicts], index: this.#appliedIndex() } },
        verdicts.length,
      );
    });
  }

  reach(id: number, index: number): void {
    this.#runOrFail(id, () => {
      const cancelled = new AbortController();
      this.#addSubscription(id, 0, { reads: [], close: () => cancelled.abort() });
      // The wait fails only if it is cancelled, or if the group ends. The end of the group also closes the
      // connection.
      this.#context.group.when.reaches('applied', index, { signal: cancelled.signal }).then(
        () => this.#outbox.send({ id, answer: { index } }),
        () => {},
      );
    });
  }

  observe(id: number, bytes: Uint8Array, keepOpen = false): void {
    this.#runOrFail(id, () => {
      if (this.#liveQueries !== null) {
        const call = acceptQuery(this.#context, this.#rights, bytes) as DefinedCall;
        const server = (keepOpen ? this.#ensureStores() : null) ?? this.#liveQueries;
        this.#addSubscription(id, bytes.length, { reads: [call], ...server.open(id, call) });
        return;
      }
      const { observers, service } = this.#context;
      if (observers === null) throw keyspaceNeededError();
      const query = decodeObservedQuery(service, bytes);
      if (observedKeys(query).length === 0)
        throw new SmaltiError('BAD_OPTION', `the query ${query.op} cannot be observed`);
      // Joining a line affects the others in it, so the check cannot wait for the subscription.
      this.#rights.authorized('queries', query);
      let isDue = /* mark: first-state-is-due */ true;
      const wake = (): void => {
        isDue = true;
        this.#outbox.wake();
      };
      // A ticket that only allows reading a lock must not take the turn of a waiter.
      const isLockReader =
        query.op === 'lockturn' && !this.#rights.allows({ op: 'release', name: query.name, holder: '' });
      const observer = isLockReader ? observers.addOutsideLines(query, wake) : observers.add(query, wake);
      // A ticket that only allows putting jobs may observe the queue too, but cannot run a worker.
      const mayWork = query.op === 'jobs' && this.#rights.allows({ ...query, dead: 1 });
      const uncount =
        query.op === 'jobs' ? service.workerCounts.add(query.name, mayWork ? workersIn(query) : 0) : null;
      this.#addSubscription(id, bytes.length, {
        reads: [query],
        poll: () => {
          if (!isDue || !this.#outbox.allowsReply(0)) return false;
          this.checkWork(query);
          const state = observer.placeholder() ?? this.#query(dueQuery(query, observer));
          if (!this.#outbox.postponed.fits(state)) return false;
          isDue = false;
          const results = [encodeKvResult(state)];
          const { changedIds } = observer;
          if (changedIds !== undefined)
            results.push(encodeKvResult({ kind: 'values', values: [...changedIds] }));
          changedIds?.clear();
          const size = results.reduce((sum, { length }) => sum + length, 0);
          this.#outbox.send({ id, answer: { results } }, size);
          return false;
        },
        demand(jobs) {
          if (mayWork) observer.demand?.(jobs);
        },
        close() {
          observer.close();
          uncount?.();
        },
      });
    });
  }

  /**
   * Counts a request for a store that must wait for the ticket holder's time, or with -1 one that is served.
   */
  countDeferredStore(change: 1 | -1): void {
    const stores = this.#ensureStores();
    if (stores !== null) stores.deferredCount += change;
  }

  follow(id: number, follow: Follow): void {
    this.#runOrFail(id, () => this.#addSubscription(id, follow.subject.length, this.#openFeed(id, follow)));
  }

  grant(id: number, credit: number): void {
    const subscription = this.#subscriptions.get(id);
    subscription?.grant?.(credit);
    if (subscription?.demand === undefined) this.#outbox.wake();
    else subscription.demand(credit);
  }

  cancel(id: number): void {
    const subscription = this.#subscriptions.get(id);
    this.#subscriptions.delete(id);
    this.#dueIds.delete(id);
    subscription?.close();
    subscription?.release?.();
  }

  /**
   * Sends the pending replies of the subscriptions, for as long as the ticket holder has time. Returns the
   * ids of the feeds that have sent every change.
   *
   * @param isContinued visits only the subscriptions for which the last poll had no time. Otherwise a long
   * list would never be finished.
   */
  poll(isContinued: boolean): number[] {
    const caughtUp: number[] = [];
    const tenant = this.#tenant;
    this.hasMore = false;
    this.feedLacksRoom = false;
    this.#liveQueries?.poll();
    this.stores?.poll();
    // The subscriptions that were left over stay first, so that none starves.
    if (!isContinued)
      for (const [id, { poll }] of this.#subscriptions) if (poll !== undefined) this.#dueIds.add(id);
    for (const id of [...this.#dueIds]) {
      if (!tenant.hasTime) break;
      this.#dueIds.delete(id);
      const poll = this.#subscriptions.get(id)?.poll;
      this.#runOrFail(id, () => {
        if (poll !== undefined && tenant.timed(poll)) caughtUp.push(id);
      });
    }
    return caughtUp;
  }

  /** Ends the subscriptions that a renewed ticket does not allow. */
  reauthorize(): void {
    for (const [id, subscription] of this.#subscriptions)
      this.#runOrFail(id, () => this.#authorize(subscription));
  }

  close(): void {
    for (const id of this.#subscriptions.keys()) this.cancel(id);
    this.stores?.close();
  }

  /** Returns null unless the machine is a service. */
  #ensureStores(): StoreUpdates | null {
    const { clock, service } = this.#context;
    this.stores ??=
      this.#liveDeps &&
      new StoreUpdates({
        ...this.#liveDeps,
        clock,
        rights: this.#rights,
        isShortOfMemory: () => service.gateway.isShortOfMemory,
        onHoldTimeout: () => service.metrics.meter.count('service.store.timeouts'),
      });
    return this.stores;
  }

  get #machine(): KvMachine {
    const { service } = this.#context;
    if (usesKeyspace(service)) return service.machine;
    throw keyspaceNeededError();
  }

  #query(query: KvQuery): KvResult {
    const result = this.#machine.query(query);
    if ((query.op === 'getjobs' || query.op === 'findjob') && !query.values && this.#tenant.isLimited)
      this.#tenant.delay(
        countUnknownJobs('ids' in query ? query.ids : [query.dedupKey], result) * UNKNOWN_JOB_MS,
      );
    return resultFor(this.#rights.ticket, query, result);
  }

  /**
   * Returns a stream of pages if the query has one. Any other query is answered at once, even if its caller
   * has asked for pages.
   */
  #read(query: KvQuery): ReturnType<KvMachine['read']> {
    if (LISTING_OPS.has(query.op)) return this.#machine.read(query);
    this.checkWork(query);
    return this.#query(query);
  }

  #appliedIndex(): number {
    return this.#context.group.briefStatus().applied.index;
  }

  #openFeed(id: number, follow: Follow): Subscription {
    const machine = this.#machine;
    const outbox = this.#outbox;
    const { group, clock } = this.#context;
    const decoded = decodeFeedSubject(follow.subject);
    // The client chooses the query for the content, which can therefore be the lookup of a job.
    const subject = { ...decoded, content: this.#rights.scoped(decoded.content) };
    const feed = new LocalFeed(
      {
        changes: machine.changes,
        applied: () => this.#appliedIndex(),
        query: (query, consistency, options) => group.query(query, consistency, options) as Promise<Placed>,
        peek: (query) => machine.query(query),
        clock,
      },
      { ...subject, merges: follow.merges, from: parseFeedStart(follow) },
    );
    feed.changed(() => outbox.wake());
    const { contentOnly } = follow;
    let { credit } = follow;
    let content: PagedResult | null = null;
    /** True while the transfer of the content waits for the ticket holder's share. */
    let needsContent = false;
    /** The change that waits for room in the node's budget. */
    let waiting: ReturnType<typeof feed.next> = null;
    const lacksRoom = (bytes: number): boolean => {
      const isRefused = !outbox.allowsReply(bytes);
      this.feedLacksRoom ||= isRefused;
      return isRefused;
    };
    const poll = (): boolean => {
      while (!lacksRoom(0)) {
        if (content !== null) {
          if (lacksRoom(Number.POSITIVE_INFINITY)) return false;
          const { part, bytes } = content.next();
          outbox.send({ id, content: part }, bytes);
          // The next part follows in another event loop turn, so that a large collection does not block the
          // node.
          this.hasMore ||= part.more;
          if (part.more) return false;
          content.close();
          content = null;
        }
        if (credit <= 0) return /* mark: done-without-credit */ false;
        const change: ReturnType<typeof feed.next> = waiting ?? (needsContent ? 'content' : feed.next());
        waiting = null;
        if (change === null) return !feed.isWaiting;
        if (change === 'content' || contentOnly) {
          const pages = new PagedResult(this.#read(subject.content), this.#appliedIndex());
          // A feed cannot start its content again, but the client does so on its next connection.
          needsContent = !this.#pinSnapshot(pages, () => outbox.end(tooOldError()));
          if (needsContent) {
            this.#dueIds.add(id);
            return false;
          }
          content = pages;
          feed.content();
          credit -= FEED_WINDOW_BYTES;
          continue;
        }
        const { index, ordinal, member, item } = change;
        const value = item === null ? null : textOf(item);
        const bytes = changeBytes(member, value);
        if (lacksRoom(bytes)) {
          waiting = change;
          return false;
        }
        credit -= bytes;
        outbox.send(
          { id, change: { index, ordinal, member: latin1Bytes(member), value: latin1Bytes(value) } },
          bytes,
        );
      }
      return false;
    };
    this.feedCount++;
    return {
      reads: [{ op: 'exists', keys: [subject.key] }, subject.content],
      poll,
      grant(more) {
        credit += more;
      },
      close: () => {
        this.feedCount--;
        content?.close();
        feed.close();
      },
    };
  }

  /**
   * Counts a snapshot until it is closed, or closes it and returns false if the ticket holder may not keep
   * it.
   * @param end is called if the snapshot keeps too much old data.
   */
  #pinSnapshot(pages: PagedResult, end: () => void): boolean {
    const [tenant, { service }] = [this.#tenant, this.#context];
    if (pages.source === null || !usesKeyspace(service)) return true;
    // Old versions of the state count as used memory, so a ticket holder may keep only one while memory is
    // short.
    if ((tenant.uses('snapshots') && service.gateway.isShortOfMemory) || !tenant.claim('snapshots')) {
      pages.close();
      return false;
    }
    const { owner, isLimited } = tenant;
    pages.onClose(() => tenant.add('snapshots', -1));
    pages.onClose(unfinishedReadsOf(service).add(pages.source, { owner, isLimited, end }));
    return true;
  }

  /** @param bytes the size of the request that the subscription keeps. */
  #addSubscription(id: number, bytes: number, subscription: Subscription): void {
    this.cancel(id);
    this.#subscriptions.set(id, subscription);
    subscription.release = this.#rights.claimSubscription(bytes);
    if (this.#subscriptions.size > MAX_SUBSCRIPTIONS) throw tooManySubscriptions();
    this.#authorize(subscription);
    this.#outbox.wake();
  }

  #authorize({ reads }: Subscription): void {
    for (const query of reads) this.#rights.authorized('queries', query);
  }

  /** Runs a step of a request. If it throws, only that request fails, unless the group has ended. */
  #runOrFail(id: number, step: () => void): void {
    try {
      step();
    } catch (thrown) {
      const error = toCallError(thrown);
      this.cancel(id);
      if (this.#context.renewals.ended.aborted) this.#outbox.end(error);
      else this.#outbox.fail(id, error);
    }
  }
}

function keyspaceNeededError(): SmaltiError {
  return new SmaltiError(
    'BAD_OPTION',
    'this request needs the built-in keyspace, but this node runs a custom machine',
  );
}

function tooOldError(): SmaltiError {
  return overloaded(
    'the node has ended this read of a large collection, because unfinished reads kept too much overwritten data in memory: read again, and finish or leave loops sooner',
  );
}

function parseFeedStart({ index, ordinal }: Follow): FeedStart | null {
  if (index == null) return null;
  if (ordinal == null) return { index };
  return { index, ordinal: ordinal >= END_OF_ENTRY ? Number.POSITIVE_INFINITY : ordinal };
}

function latin1Bytes(text: string | null): Uint8Array | null {
  return text === null ? null : Buffer.from(text, 'latin1');
}

/** Returns how many of the ids or deduplication keys that a query has looked up name no job. */
function countUnknownJobs(ids: readonly string[], result: KvResult): number {
  const page = result.kind === 'results' ? result.results[0] : undefined;
  if (page?.kind !== 'value' || page.value === null) return 0;
  const { jobs, next } = JSON.parse(page.value) as JobPage;
  // A repeated id must not hide the ids between its places.
  return (next === null ? ids.length : ids.lastIndexOf(next)) - jobs.length;
}
