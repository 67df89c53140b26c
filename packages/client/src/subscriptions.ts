import {
  type Feed,
  type FeedChange,
  type FeedContent,
  type FeedRequest,
  type FeedStart,
  type Listen,
  Notifier,
} from '@smalti/collections/internal/backend';
import { onAbort, SmaltiError } from '@smalti/core';
import { Fifo, type KvResult, kvResults, latin1Of } from '@smalti/keyspace/internal/wire';
import type { CrashBackoff } from './crash-backoff.ts';
import type { Link } from './link.ts';
import { type Answer, type Change, type OutgoingRequest, type Reply, toError } from './protocol/frames.ts';
import { changeBytes, END_OF_ENTRY, FEED_WINDOW_BYTES, MAX_SUBSCRIPTIONS } from './protocol/limits.ts';
import { encodePlain } from './protocol/plain-value.ts';

/** A long-lived request, which is sent again on every new connection. */
export interface Subscription {
  /** The encoded call of a live query, which may crash a node. */
  readonly query?: Uint8Array;
  /** Returns the request for the current connection. */
  request(): OutgoingRequest;
  /** Called after each request, with the id of the subscription. */
  requested?(id: number): void;
  receive(reply: Reply): void;
  /** Called when the node has sent every change up to this log index. */
  caughtUp?(index: number): void;
  /** Called if the replies so far may be wrong, so the next node must not continue from them. */
  distrust?(): void;
  fail(error: SmaltiError): void;
}

/** The subscriptions of a client. */
export class Subscriptions {
  readonly link: Link;
  readonly #nextId: () => number;
  readonly #backoff: CrashBackoff;
  readonly #byId = new Map<number, Subscription>();
  /** The subscriptions that have not been sent on the current connection. */
  #unsent = new Map<number, Subscription>();

  constructor(link: Link, nextId: () => number, backoff: CrashBackoff) {
    this.link = link;
    this.#nextId = nextId;
    this.#backoff = backoff;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** Adds a subscription and returns its id. A subscription that cannot be added fails at once. */
  add(subscription: Subscription): number {
    const { link } = this;
    const id = this.#nextId();
    if (link.endReason !== undefined) subscription.fail(link.endReason);
    else if (this.#byId.size >= MAX_SUBSCRIPTIONS) subscription.fail(tooManySubscriptions());
    else {
      this.#byId.set(id, subscription);
      this.#unsent.set(id, subscription);
      this.#sendIfDue(id, subscription);
    }
    return id;
  }

  remove(id: number): void {
    if (this.#byId.delete(id) && !this.#unsent.delete(id)) this.link.send({ id, cancel: true });
  }

  /** Sends a credit if the current connection has the subscription. */
  grant(id: number, credit: number): void {
    if (this.#byId.has(id) && !this.#unsent.has(id)) this.link.send({ id, credit });
  }

  /** Must be called on each new connection, and at each tick. */
  sendDue(): void {
    this.#backoff.sweep();
    for (const [id, subscription] of this.#unsent) this.#sendIfDue(id, subscription);
  }

  disconnected(isAbrupt: boolean): void {
    const lost: Uint8Array[] = [];
    for (const [id, { query }] of this.#byId)
      if (isAbrupt && query && !this.#unsent.has(id)) lost.push(query);
    this.#backoff.disconnected(lost);
    this.#unsent = new Map(this.#byId);
  }

  receive(reply: Reply): void {
    const subscription = this.#byId.get(reply.id);
    if (subscription?.query) this.#backoff.recordResult(subscription.query);
    if (reply.failure == null || reply.failure.isOpen) subscription?.receive(reply);
    else if (this.#byId.delete(reply.id)) subscription?.fail(toError(reply.failure));
  }

  caughtUp(ids: readonly number[], index: number): void {
    for (const id of ids) this.#byId.get(id)?.caughtUp?.(index);
  }

  distrust(): void {
    for (const subscription of this.#byId.values()) subscription.distrust?.();
  }

  end(reason: SmaltiError): void {
    const all = [...this.#byId.values()];
    this.#byId.clear();
    this.#unsent.clear();
    for (const subscription of all) subscription.fail(reason);
  }

  #sendIfDue(id: number, subscription: Subscription): void {
    if (!this.link.isUp || (subscription.query && this.#backoff.waitMs(subscription.query) > 0)) return;
    this.#unsent.delete(id);
    const request = subscription.request();
    this.link.send(
      { id, ...request },
      (request.follow?.subject ?? request.observe ?? request.subscribe)?.length ?? 0,
    );
    subscription.requested?.(id);
  }
}

export function tooManySubscriptions(): SmaltiError {
  const text = `a client can have at most ${MAX_SUBSCRIPTIONS} watches, subscriptions, mirrors, paged reads and waits at a time: close some of them, or use a second client`;
  return new SmaltiError('OVERLOADED', text, { retryable: true });
}

interface PagedContent {
  readonly at: number;
  readonly pages: readonly Uint8Array[];
}

/** A feed request with the extra fields that `mirror()` needs. */
export interface RemoteFeedRequest extends FeedRequest {
  readonly contentOnly?: boolean;
  /**
   * Checks the size of a collection's whole content. Returns an error if it is too large, and otherwise null.
   */
  readonly checkSize?: (bytes: number) => SmaltiError | null;
}

/**
 * A change feed whose cursor is held by a node. The feed buffers a window of changes, and can resume on any
 * node after the last change received.
 */
export class RemoteFeed implements Feed, Subscription {
  /** The feed has received every change up to this position. */
  position: FeedStart;
  failure: SmaltiError | null = null;
  readonly #subscriptions: Subscriptions;
  readonly #request: RemoteFeedRequest;
  readonly #id: number;
  readonly #changed = new Notifier();
  readonly #events = new Fifo<FeedChange | PagedContent>();
  readonly #unlisten: () => void;
  /**
   * True if the node may choose the start position ("now"). That is allowed only for a request that is sent
   * while the feed is being created.
   */
  #startsNow: boolean;
  /** True if a diverged node may have sent changes since the last whole content. */
  #isDistrusted = false;
  /** The pages received so far of the collection's whole content. */
  #pages: Uint8Array[] = [];
  #pageBytes = 0;
  #bufferedBytes = 0;
  /** The flow-control credit that the node has left for sending changes. */
  #creditBytes = 0;

  constructor(subscriptions: Subscriptions, request: RemoteFeedRequest) {
    this.#subscriptions = subscriptions;
    this.#request = request;
    this.position = request.from ?? { index: subscriptions.link.seen, ordinal: Number.POSITIVE_INFINITY };
    this.#startsNow = request.from === null;
    this.#id = subscriptions.add(this);
    this.#startsNow = /* mark: watch-starts-now */ false;
    this.#unlisten = onAbort([request.signal], () => subscriptions.remove(this.#id));
  }

  readonly changed: Listen = this.#changed.listen;

  next(): FeedChange | 'content' | null {
    for (;;) {
      const event = this.#events.at(0);
      if (event === undefined && this.failure !== null) throw this.failure;
      if (event === undefined) return null;
      if ('pages' in event) return 'content';
      this.#consumeEvent(feedChangeBytes(event));
      const following = this.#events.at(0);
      if (!this.#request.merges || following === undefined || 'pages' in following) return event;
    }
  }

  content(): FeedContent & { results(): Iterable<KvResult> } {
    const content = this.#events.at(0) as PagedContent;
    this.#consumeEvent(FEED_WINDOW_BYTES);
    function* results(): Iterable<KvResult> {
      for (const page of content.pages) yield kvResults.decode(page);
    }
    async function* pages(): AsyncIterable<KvResult> {
      yield* results();
    }
    return { at: content.at, pages, results };
  }

  close(): void {
    this.#unlisten();
    this.#subscriptions.remove(this.#id);
  }

  request(): OutgoingRequest {
    const { key, type, content, merges, contentOnly = false } = this.#request;
    const { cluster } = this.#subscriptions.link;
    if (this.#isDistrusted || (this.position.cluster ?? cluster) !== cluster) this.position = { index: 0 };
    const { index, ordinal } = this.position;
    this.#pages = [];
    this.#pageBytes = 0;
    this.#creditBytes = Math.max(0, FEED_WINDOW_BYTES - this.#bufferedBytes);
    const start = { index, ordinal: ordinal === undefined ? null : Math.min(ordinal, END_OF_ENTRY) };
    const subject = encodePlain({ key, type, content });
    return {
      follow: { subject, merges, contentOnly, credit: this.#creditBytes, ...(this.#startsNow ? {} : start) },
    };
  }

  receive({ change, content }: Reply): void {
    if (change != null) this.#receiveChange(change);
    else if (content != null) this.#receivePages(content);
  }

  caughtUp(index: number): void {
    if (index >= this.position.index) this.position = { index, ordinal: Number.POSITIVE_INFINITY };
  }

  distrust(): void {
    this.#isDistrusted = true;
  }

  fail(error: SmaltiError): void {
    this.failure = error;
    this.#changed.notify();
  }

  #receiveChange({ index, ordinal, member, value }: Change): void {
    const change = { index, ordinal, type: this.#request.type, member: toText(member), item: toText(value) };
    this.position = { index, ordinal };
    this.#bufferEvent(change, feedChangeBytes(change));
  }

  #receivePages({ results, index, more }: Answer): void {
    for (const page of results) {
      this.#pages.push(page);
      this.#pageBytes += page.length;
    }
    const error = this.#request.checkSize?.(this.#pageBytes) ?? null;
    if (error !== null) {
      this.#pages = [];
      this.close();
      this.fail(error);
    }
    if (more || error !== null) return;
    this.position = { index, ordinal: Number.POSITIVE_INFINITY };
    this.#isDistrusted = false;
    this.#bufferEvent({ at: index, pages: this.#pages }, FEED_WINDOW_BYTES);
    this.#pages = [];
    this.#pageBytes = 0;
  }

  #bufferEvent(event: FeedChange | PagedContent, bytes: number): void {
    this.#events.add(event);
    this.#bufferedBytes += bytes;
    this.#creditBytes -= bytes;
    this.#changed.notify();
  }

  #consumeEvent(bytes: number): void {
    this.#events.shift();
    this.#bufferedBytes -= bytes;
    const credit = FEED_WINDOW_BYTES - this.#bufferedBytes - this.#creditBytes;
    if (credit < FEED_WINDOW_BYTES / 2) return;
    this.#creditBytes += credit;
    this.#subscriptions.link.send({ id: this.#id, credit });
  }
}

function toText(bytes: Uint8Array | null | undefined): string | null {
  return bytes == null ? null : latin1Of(bytes, 0);
}

function feedChangeBytes({ member, item }: FeedChange): number {
  return changeBytes(member, item as string | null);
}
