import { backoffMs, compareBytes, type SmaltiError, type Timer, withJitter } from '@smalti/core';
import { deepFreeze } from '@smalti/core-internal';
import { orderedValueCodec } from '@smalti/machine/internal';
import type { Connection } from './connection.ts';
import { Listeners } from './listeners.ts';
import { BaseStore, type LiveSnapshot, LOADING } from './live-store.ts';
import { type Reply, toError } from './protocol/frames.ts';

const MIN_RETRY_MS = 1_000;
const MAX_RETRY_MS = 30_000;

/** The store of one live query. */
export class QueryStore extends BaseStore<unknown> {
  readonly #query: Uint8Array;
  /** These listeners are called when a new connection confirms the result of an earlier one. */
  readonly #confirmations: Listeners<[]>;
  /** The encoded `data` of the snapshot; null if it has none. */
  #bytes: Uint8Array | null = null;
  /** The epoch of the connection that has sent the last reply. */
  #replyEpoch = -1;
  /** The last snapshot that has shown a failure of the ticket function. */
  #ticketSnapshot: LiveSnapshot<unknown> | null = null;
  #subscriptionId = 0;
  /** Counts the subscriptions that have failed since the last reply on an open one. */
  #failureCount = 0;
  #retryTimer: Timer | null = null;
  #unlistenToStatus: (() => void) | null = null;

  constructor(connection: Connection, query: Uint8Array) {
    super(connection);
    this.#query = query;
    this.#confirmations = new Listeners('a live store', connection.platform.logger);
  }

  /**
   * True if the store has a result from the current connection. Only such results are sure to come from one
   * state, because a new connection may get the queries at different times.
   */
  get isCurrent(): boolean {
    return this.#bytes !== null && this.#replyEpoch === this.connection.epoch;
  }

  /** Works like `subscribe`, and also calls `listener` when an unchanged result becomes current. */
  follow(listener: () => void): () => void {
    const [unsubscribe, remove] = [this.subscribe(listener), this.#confirmations.add(listener)];
    return () => {
      unsubscribe();
      remove();
    };
  }

  protected start(): void {
    this.#unlistenToStatus = this.connection.status.listen(() => this.#checkLink());
    this.#checkLink();
    this.#request();
  }

  protected stop(): void {
    this.#unlistenToStatus?.();
    this.connection.subscriptions.remove(this.#subscriptionId);
    this.#cancelRetry();
    this.#failureCount = 0;
  }

  protected override publish(snapshot: LiveSnapshot<unknown>, bytes: Uint8Array | null = null): void {
    this.#bytes = bytes;
    super.publish(snapshot);
  }

  #checkLink(): void {
    const { ticketError, isServed } = this.connection.link;
    if (ticketError !== null) {
      this.publishError(ticketError);
      this.#ticketSnapshot = this.getSnapshot();
    } else if (this.getSnapshot() === this.#ticketSnapshot) this.publish(LOADING);
    if (isServed && this.#retryTimer !== null) this.#request();
  }

  #request(): void {
    const query = this.#query;
    this.#cancelRetry();
    this.#subscriptionId = this.connection.subscriptions.add({
      query,
      request: () => ({ observe: query, keepOpen: true }),
      receive: (reply) => this.#receive(reply),
      fail: (error) => this.#retryLater(error),
    });
  }

  #receive({ id, answer, failure }: Reply): void {
    const bytes = answer?.results[0];
    this.#failureCount = 0;
    this.#replyEpoch = this.connection.epoch;
    this.connection.link.send({ id, credit: 1 });
    if (failure != null) this.publishError(toError(failure));
    else if (bytes !== undefined && (this.#bytes === null || compareBytes(bytes, this.#bytes) !== 0)) {
      const data = deepFreeze(orderedValueCodec.decode(new Uint8Array(bytes)));
      this.publish({ data, error: undefined, isLoading: false }, new Uint8Array(bytes));
    } else this.#confirmations.notify();
  }

  #retryLater(error: SmaltiError): void {
    const { link, platform } = this.connection;
    if (link.endReason !== undefined) return;
    const delayMs = withJitter(backoffMs(MIN_RETRY_MS, this.#failureCount++, MAX_RETRY_MS), platform.random);
    this.#retryTimer = platform.clock.setTimer(delayMs, () => this.#request());
    this.publishError(error);
  }

  #cancelRetry(): void {
    this.#retryTimer?.cancel();
    this.#retryTimer = null;
  }
}
