/*
 * This file wraps a service's live query in a *store*, from which a web page reads the newest result, as with
 * React's `useSyncExternalStore`. Equal queries share one store, and its query runs only while the store has
 * listeners.
 */
import { badOption } from '@smalti/collections/internal/backend';
import {
  backoffMs,
  compareBytes,
  onAbort,
  type RejectCommand,
  type SmaltiError,
  type Timer,
  withJitter,
} from '@smalti/core';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import { orderedValueCodec } from '@smalti/machine/internal';
import type { Connection } from './connection.ts';
import { Listeners } from './listeners.ts';
import { type Reply, toError } from './protocol/frames.ts';

/**
 * A live store is loading, has a result, or has an error. Checking `isLoading` and `error` narrows the type
 * of `data`.
 */
export type LiveSnapshot<Result> =
  | { readonly data: undefined; readonly error: undefined; readonly isLoading: true }
  | { readonly data: Result; readonly error: undefined; readonly isLoading: false }
  | { readonly data: undefined; readonly error: SmaltiError; readonly isLoading: false };

/**
 * Holds the newest result or error of a live query, for use in a web page. Its functions need no `this`, and
 * fit React's `useSyncExternalStore`. The reference says
 * [when an error goes away](docs/reference/services.md#live-stores).
 */
export interface LiveStore<Result> {
  /**
   * Calls `listener` after the snapshot has changed, and returns a function that removes the listener. The
   * query runs only while a store has listeners.
   */
  subscribe(listener: () => void): () => void;
  /**
   * Returns the same object until the result or the error changes. All readers share its `data`, so do not
   * modify it.
   */
  getSnapshot(): LiveSnapshot<Result>;
}

const LOADING: LiveSnapshot<never> = { data: undefined, error: undefined, isLoading: true };
/**
 * A subscription outlasts its last listener by this time, because a component that is mounted again first
 * unsubscribes.
 */
const LINGER_MS = 1_000;
const MIN_RETRY_MS = 1_000;
const MAX_RETRY_MS = 30_000;

/**
 * Gives equal calls the same store. The references are weak, because a render may create a store and never
 * subscribe to it.
 */
export class LiveStores {
  readonly #connection: Connection;
  readonly #byCall = new Map<string, WeakRef<QueryStore>>();
  #sizeAfterSweep = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  get(query: Uint8Array): LiveStore<unknown> {
    const key = latin1Of(query, 0);
    const known = this.#byCall.get(key)?.deref();
    if (known?.ended === this.#connection.link.subjectEnded) return known;
    if (this.#byCall.size > 2 * this.#sizeAfterSweep) this.#sweep();
    const store = new QueryStore(this.#connection, query);
    this.#byCall.set(key, new WeakRef(store));
    return store;
  }

  #sweep(): void {
    for (const [key, store] of this.#byCall) if (store.deref() === undefined) this.#byCall.delete(key);
    this.#sizeAfterSweep = this.#byCall.size;
  }
}

class QueryStore implements LiveStore<unknown> {
  /** Aborts when the client ends or its subject changes. The store then keeps the reason as its error. */
  readonly ended: AbortSignal;
  readonly #connection: Connection;
  readonly #query: Uint8Array;
  readonly #listeners: Listeners<[]>;
  #snapshot: LiveSnapshot<unknown> = LOADING;
  /** The encoded `data` of the snapshot; null if it has none. */
  #bytes: Uint8Array | null = null;
  /** The last snapshot that has shown a failure of the ticket function. */
  #ticketSnapshot: LiveSnapshot<unknown> | null = null;
  #subscriptionId = 0;
  /** Counts the subscriptions that have failed since the last reply on an open one. */
  #failureCount = 0;
  #retryTimer: Timer | null = null;
  #lingerTimer: Timer | null = null;
  /** These functions stop listening to the connection. The list is empty while the store is idle. */
  #unlistens: (() => void)[] = [];

  constructor(connection: Connection, query: Uint8Array) {
    this.ended = connection.link.subjectEnded;
    this.#connection = connection;
    this.#query = query;
    this.#listeners = new Listeners('a live store', connection.platform.logger);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    if (typeof listener !== 'function') throw badOption('subscribe', 'the listener', listener, 'a function');
    const remove = this.#listeners.add(listener);
    this.#lingerTimer?.cancel();
    if (this.ended.aborted) this.#publishError(this.ended.reason);
    else if (this.#unlistens.length === 0) this.#start();
    return () => {
      if (remove() && this.#listeners.size === 0 && !this.ended.aborted)
        this.#lingerTimer = this.#connection.platform.clock.setTimer(LINGER_MS, () => this.#stop());
    };
  };

  readonly getSnapshot = (): LiveSnapshot<unknown> => {
    // An idle store does not listen to the signal.
    if (this.ended.aborted) this.#publishError(this.ended.reason);
    return this.#snapshot;
  };

  #start(): void {
    this.#unlistens = [
      onAbort([this.ended], () => this.#stop()),
      this.#connection.status.listen(() => this.#checkLink()),
    ];
    this.#checkLink();
    this.#request();
  }

  #stop(): void {
    for (const unlisten of this.#unlistens.splice(0)) unlisten();
    this.#connection.subscriptions.remove(this.#subscriptionId);
    this.#lingerTimer?.cancel();
    this.#cancelRetry();
    this.#failureCount = 0;
    if (this.ended.aborted) this.#publishError(this.ended.reason);
    else this.#publish(LOADING, null);
  }

  #checkLink(): void {
    const { ticketError, isServed } = this.#connection.link;
    if (ticketError !== null) {
      this.#publishError(ticketError);
      this.#ticketSnapshot = this.#snapshot;
    } else if (this.#snapshot === this.#ticketSnapshot) this.#publish(LOADING, null);
    if (isServed && this.#retryTimer !== null) this.#request();
  }

  #request(): void {
    const query = this.#query;
    this.#cancelRetry();
    this.#subscriptionId = this.#connection.subscriptions.add({
      query,
      request: () => ({ observe: query, keepOpen: true }),
      receive: (reply) => this.#receive(reply),
      fail: (error) => this.#retryLater(error),
    });
  }

  #receive({ id, answer, failure }: Reply): void {
    const bytes = answer?.results[0];
    this.#failureCount = 0;
    this.#connection.link.send({ id, credit: 1 });
    if (failure != null) this.#publishError(toError(failure));
    else if (bytes !== undefined && (this.#bytes === null || compareBytes(bytes, this.#bytes) !== 0)) {
      const data = orderedValueCodec.decode(new Uint8Array(bytes));
      this.#publish({ data, error: undefined, isLoading: false }, new Uint8Array(bytes));
    }
  }

  #retryLater(error: SmaltiError): void {
    const { link, platform } = this.#connection;
    if (link.endReason !== undefined) return;
    const delayMs = withJitter(backoffMs(MIN_RETRY_MS, this.#failureCount++, MAX_RETRY_MS), platform.random);
    this.#retryTimer = platform.clock.setTimer(delayMs, () => this.#request());
    this.#publishError(error);
  }

  #cancelRetry(): void {
    this.#retryTimer?.cancel();
    this.#retryTimer = null;
  }

  #publishError(error: SmaltiError): void {
    const shown = this.#snapshot.error;
    if (shown === undefined || describeError(shown) !== describeError(error))
      this.#publish({ data: undefined, error, isLoading: false }, null);
  }

  #publish(snapshot: LiveSnapshot<unknown>, bytes: Uint8Array | null): void {
    this.#snapshot = snapshot;
    this.#bytes = bytes;
    this.#listeners.notify();
  }
}

function describeError({ code, cause, message }: SmaltiError): string {
  return `${code}\n${(cause as RejectCommand | undefined)?.reason}\n${message}`;
}
