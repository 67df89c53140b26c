/*
 * This file defines a *store*, from which a web page reads the newest result of a live query or a live list,
 * as with React's `useSyncExternalStore`. Equal calls share one store, which works only while it has
 * listeners.
 */
import { badOption } from '@smalti/collections/internal/backend';
import { onAbort, type RejectCommand, type SmaltiError, type Timer } from '@smalti/core';
import { latin1Of } from '@smalti/keyspace/internal/wire';
import type { Connection } from './connection.ts';
import { Listeners } from './listeners.ts';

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
   * Returns the same object until the result or the error changes. All readers share its `data`, which is
   * therefore frozen deeply, except for bytes.
   */
  getSnapshot(): LiveSnapshot<Result>;
}

export const LOADING: LiveSnapshot<never> = { data: undefined, error: undefined, isLoading: true };
/**
 * A store outlasts its last listener by this time, because a component that is mounted again first
 * unsubscribes.
 */
const LINGER_MS = 1_000;

/** Holds the snapshot and the listeners of a store, and starts and stops its work. */
export abstract class BaseStore<Result> implements LiveStore<Result> {
  /** Aborts when the client ends or its subject changes. The store then keeps the reason as its error. */
  readonly ended: AbortSignal;
  protected readonly connection: Connection;
  readonly #listeners: Listeners<[]>;
  #snapshot: LiveSnapshot<Result> = LOADING;
  #lingerTimer: Timer | null = null;
  /** Stops listening to {@link ended}; null while the store is idle. */
  #unlisten: (() => void) | null = null;

  constructor(connection: Connection) {
    this.ended = connection.link.subjectEnded;
    this.connection = connection;
    this.#listeners = new Listeners('a live store', connection.platform.logger);
  }

  readonly subscribe = (listener: () => void): (() => void) => {
    if (typeof listener !== 'function') throw badOption('subscribe', 'the listener', listener, 'a function');
    const remove = this.#listeners.add(listener);
    this.#lingerTimer?.cancel();
    if (this.ended.aborted) this.publishError(this.ended.reason);
    else if (this.#unlisten === null) {
      this.#unlisten = onAbort([this.ended], () => this.#becomeIdle());
      this.start();
    }
    return () => {
      if (remove() && this.#listeners.size === 0 && !this.ended.aborted)
        this.#lingerTimer = this.connection.platform.clock.setTimer(LINGER_MS, () => this.#becomeIdle());
    };
  };

  readonly getSnapshot = (): LiveSnapshot<Result> => {
    // An idle store does not listen to the signal.
    if (this.ended.aborted) this.publishError(this.ended.reason);
    return this.#snapshot;
  };

  protected abstract start(): void;

  protected abstract stop(): void;

  protected publish(snapshot: LiveSnapshot<Result>): void {
    this.#snapshot = snapshot;
    this.#listeners.notify();
  }

  protected publishError(error: SmaltiError): void {
    const shown = this.#snapshot.error;
    if (shown === undefined || describeError(shown) !== describeError(error))
      this.publish({ data: undefined, error, isLoading: false });
  }

  #becomeIdle(): void {
    this.#unlisten?.();
    this.#unlisten = null;
    this.#lingerTimer?.cancel();
    this.stop();
    if (this.ended.aborted) this.publishError(this.ended.reason);
    else this.publish(LOADING);
  }
}

/**
 * Gives equal calls the same store. The references are weak, because a render may create a store and never
 * subscribe to it.
 */
export class LiveStores<Store extends { readonly ended: AbortSignal }> {
  readonly #connection: Connection;
  readonly #byCall = new Map<string, WeakRef<Store>>();
  #sizeAfterSweep = 0;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Returns the current subject's store for an encoded call, and calls `create` if there is none. */
  get(query: Uint8Array, create: () => Store): Store {
    const key = latin1Of(query, 0);
    const known = this.#byCall.get(key)?.deref();
    if (known?.ended === this.#connection.link.subjectEnded) return known;
    if (this.#byCall.size > 2 * this.#sizeAfterSweep) this.#sweep();
    const store = create();
    this.#byCall.set(key, new WeakRef(store));
    return store;
  }

  #sweep(): void {
    for (const [key, store] of this.#byCall) if (store.deref() === undefined) this.#byCall.delete(key);
    this.#sizeAfterSweep = this.#byCall.size;
  }
}

/** Returns the reason with which a handler or a schema has rejected a call. */
export function reasonOf({ cause }: SmaltiError): string | undefined {
  return (cause as RejectCommand | undefined)?.reason;
}

function describeError(error: SmaltiError): string {
  return `${error.code}\n${reasonOf(error)}\n${error.message}`;
}
