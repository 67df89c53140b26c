/// <reference lib="esnext.disposable" preserve="true" />

import { onAbort, SmaltiError } from '@smalti/core';
import { ClosableIterator, type OptionNames } from '@smalti/core-internal';
import { Fifo } from '@smalti/keyspace/internal/wire';
import type { TopicListener, TopicPort } from '../backend/keyspace-client.ts';
import type { Backend } from '../backend/state-view.ts';
import { CALL_OPTIONS, type CallOptions } from '../calls/call-options.ts';
import type { Duration } from '../calls/durations.ts';
import { readOptions, toNumber, wholeNumber } from '../calls/option-checks.ts';
import { throwIfFailed } from '../calls/results.ts';
import { type Name, toStored, toText } from '../calls/stored-text.ts';
import { VALUE_OPTIONS, type ValueOptions, Values } from '../keys/values.ts';
import { abortEvent, Deadline, Notifier, waitForAny } from '../waiting/deadline.ts';
import { endWith } from '../waiting/iterators.ts';

/** The options of `subscribe`. */
export interface SubscribeOptions {
  /** Ends the subscription, or the wait for the subscription to begin. */
  readonly signal?: AbortSignal;
  /** How long to wait for the subscription to begin, in milliseconds. Default 15,000. */
  readonly timeoutMs?: Duration;
  /**
   * When the unread messages take more bytes than this, the oldest are dropped, and the subscription yields
   * `lagged`. Default 8 MiB.
   */
  readonly maxBytes?: number;
  /**
   * Receives the error for each message that cannot be decoded, and the subscription skips that message. By
   * default the error ends the loop.
   */
  readonly onError?: (error: SmaltiError) => void;
}

/**
 * A message, or the notice that messages may be missing at this point, because the reader or its node fell
 * behind, or a client has reconnected.
 */
export type TopicEvent<T> = { readonly type: 'message'; readonly value: T } | { readonly type: 'lagged' };

const SUBSCRIBE_OPTIONS: OptionNames<SubscribeOptions> = { ...CALL_OPTIONS, maxBytes: true, onError: true };
/**
 * The default timeout of `subscribe`. It is longer than a node's own timeout, so that the node can report
 * which member has not acknowledged the subscription.
 */
const DEFAULT_SUBSCRIBE_TIMEOUT_MS = 15_000;
const DEFAULT_MAX_BYTES = 8 * 1024 * 1024;
/** The memory of an unread message besides its payload. */
const MESSAGE_OVERHEAD_BYTES = 64;

const LAGGED_EVENT = Object.freeze({ type: 'lagged' } as const);

/**
 * A topic carries messages that are not stored. A ticket needs `read` on its name to subscribe, and `write`
 * to publish.
 *
 * It is the [Redis channel](docs/reference/redis.md#publish-and-subscribe) of the same name, and has
 * that channel's limits. Subscribers receive the messages of Lua scripts and `MULTI` in log order. The first
 * time that any script or `MULTI` publishes in a group, its messages can also reach a subscription that began
 * just after they were published.
 */
export class Topic<T> {
  readonly #client: Backend;
  readonly #name: string;
  readonly #where: string;
  readonly #codec: Values<T>;

  /** Instances are created by `Collections.topic`. */
  constructor(client: Backend, name: Name, options: ValueOptions<T>) {
    this.#client = client;
    this.#name = toStored(name, 'the name of a topic');
    this.#where = `topic ${toText(this.#name)}`;
    this.#codec = new Values(
      { client, where: this.#where },
      readOptions(this.#where, options, VALUE_OPTIONS),
    );
  }

  /**
   * Sends a message to the current subscribers, at most once, after the earlier writes and messages of this
   * process. Resolves with the number of subscribers on all connected nodes. Those subscribers have not
   * necessarily received the message.
   *
   * A slow subscriber does not slow other processes' calls down. When a client moves to another node, its new
   * messages can overtake those that the old node has not forwarded yet.
   *
   * @throws SmaltiError `REJECTED` during a rolling upgrade, `COMMAND_TOO_LARGE` if the message or the
   *   topic's name is too long, `ENCODING` if the codec cannot encode the value, or `BAD_OPTION` if an option
   *   is invalid. A client that loses its connection gets `LINK_LOST` with the outcome `unknown`, because a
   *   message is never sent twice.
   */
  async publish(value: T, options: CallOptions = {}): Promise<number> {
    const call = readOptions(this.#where, options, CALL_OPTIONS);
    const payload = this.#codec.toStored(value);
    return this.#topicPort.publish(this.#name, typeof payload === 'string' ? payload : await payload, call);
  }

  /**
   * Subscribes to the topic. Once the call has resolved, the subscription receives what is published on any
   * connected node. Leaving a `for await` loop over the subscription unsubscribes.
   *
   * @throws SmaltiError `REJECTED` during a rolling upgrade, `TIMEOUT` if the subscription is not confirmed
   *   within `timeoutMs` (by default 15 seconds), `ABORTED` if `signal` aborts, or `BAD_OPTION` if an option
   *   is invalid.
   */
  async subscribe(options: SubscribeOptions = {}): Promise<TopicSubscription<T>> {
    const where = this.#where;
    const { maxBytes = DEFAULT_MAX_BYTES, onError, ...call } = readOptions(where, options, SUBSCRIBE_OPTIONS);
    const inbox = new Inbox(wholeNumber(where, 'maxBytes', toNumber(where, 'maxBytes', maxBytes), 1));
    const { clock, ended } = this.#client;
    const deadline = new Deadline(
      clock,
      { ...call, timeoutMs: call.timeoutMs ?? DEFAULT_SUBSCRIBE_TIMEOUT_MS },
      (ms) => `timed out after ${ms} ms subscribing to ${where}`,
    );
    deadline.check();
    throwIfFailed(this.#client);
    if (ended.aborted)
      throw new SmaltiError('GROUP_CLOSED', `cannot subscribe to ${where}: this process has closed`);
    const unsubscribe = this.#topicPort.subscribe(this.#name, inbox);
    try {
      while (!inbox.isSubscribed && inbox.failure === null)
        await deadline.wait(Infinity, inbox.changed.listen);
      if (inbox.failure !== null) throw inbox.failure;
    } catch (error) {
      unsubscribe();
      throw error;
    }
    const subscription = new ClosableIterator<TopicEvent<T>>(({ closed }) =>
      this.#generateEvents(inbox, closed, onError),
    );
    onAbort([subscription.closed], unsubscribe);
    endWith(subscription, this.#client, call.signal);
    return subscription;
  }

  async *#generateEvents(
    inbox: Inbox,
    closed: AbortSignal,
    onError: SubscribeOptions['onError'],
  ): AsyncGenerator<TopicEvent<T>> {
    while (!closed.aborted) {
      const payload = inbox.take();
      if (payload === undefined && inbox.failure !== null) throw inbox.failure;
      if (payload === undefined)
        await waitForAny(this.#client.clock, Infinity, inbox.changed.listen, abortEvent(closed));
      else yield* payload === null ? [LAGGED_EVENT] : this.#decode(payload, onError);
    }
  }

  /** Returns no event for a message that is skipped. */
  #decode(payload: string, onError: SubscribeOptions['onError']): TopicEvent<T>[] {
    try {
      return [{ type: 'message', value: this.#codec.fromStored(payload) }];
    } catch (error) {
      if (onError === undefined) throw error;
      onError(error as SmaltiError);
      return [];
    }
  }

  get #topicPort(): TopicPort {
    const { topics } = this.#client;
    if (topics !== undefined) return topics;
    const text = `${this.#where}: this KeyspaceClient has no topics: use openSmalti or connectSmalti`;
    throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
  }
}

/**
 * The messages of a topic, in the order in which each publisher has sent them. The iteration ends when this
 * process closes, and throws if this member or client fails.
 */
export interface TopicSubscription<T>
  extends AsyncIterableIterator<TopicEvent<T>>,
    AsyncDisposable,
    Disposable {
  /** Unsubscribes, and ends the iteration. Unread messages are dropped. */
  close(): void;
}

/** The unread messages of one subscription. Null marks a place where messages are missing. */
class Inbox implements TopicListener {
  readonly changed = new Notifier();
  isSubscribed = false;
  failure: SmaltiError | null = null;
  readonly #maxBytes: number;
  readonly #items = new Fifo<string | null>();
  #bytes = 0;
  /** True if messages are missing before the first item. */
  #hasDropped = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  subscribed(): void {
    this.isSubscribed = true;
    this.changed.notify();
  }

  message(payload: string | null): void {
    this.#items.add(payload);
    this.#bytes += MESSAGE_OVERHEAD_BYTES + (payload?.length ?? 0);
    while (this.#bytes > this.#maxBytes && this.#items.size > 1) {
      this.#shift();
      this.#hasDropped = true;
    }
    this.changed.notify();
  }

  lost(): void {
    if (this.#items.at(this.#items.size - 1) !== null) this.message(null);
  }

  failed(error: SmaltiError): void {
    this.failure = error;
    this.changed.notify();
  }

  /** Returns the next item, or undefined if there is none. */
  take(): string | null | undefined {
    if (!this.#hasDropped) return this.#shift();
    this.#hasDropped = false;
    return null;
  }

  #shift(): string | null | undefined {
    const item = this.#items.shift();
    if (item !== undefined) this.#bytes -= MESSAGE_OVERHEAD_BYTES + (item?.length ?? 0);
    return item;
  }
}
