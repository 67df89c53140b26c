import {
  type Anchor,
  type AnyStateMachine,
  type Entry,
  type Index,
  type PeerId,
  SmaltiError,
  type SyncProgress,
  type SyncSessionContext,
} from '@smalti/core';
import type { Sleepers } from './sleepers.ts';

/** A received message. `message` is null if it could not be decoded. */
export interface Received<Message> {
  readonly sender: PeerId;
  readonly message: Message | null;
}

/** The members of a session's context that an async session uses unchanged. */
type InheritedContext<Machine extends AnyStateMachine, Message> = Omit<
  SyncSessionContext<Machine, Message>,
  'append' | 'install' | 'start' | 'wakeAfter'
>;

/**
 * The context of a sync session that is written as an async function. It follows the rules of
 * `SyncSessionContext`, with promises instead of callbacks. When the session ends, pending promises reject
 * with `CONTEXT_REVOKED`, and every later use throws or rejects with that error.
 */
export interface AsyncSessionContext<Machine extends AnyStateMachine, Message>
  extends Readonly<InheritedContext<Machine, Message>> {
  /** Resolves when the entries are durable. Rejects with `SYNC_REFUSED` or with a fault of the storage. */
  append(entries: readonly Entry[]): Promise<void>;
  /** Installs a checkpoint, and resolves when it has replaced this node's replicated state. */
  install(anchor: Anchor): Promise<void>;
  /** The promise form of `log.read`. */
  read(first: Index, last: Index, maxBytes: number): Promise<readonly Entry[]>;
  /**
   * Resolves to the next message in arrival order, or to null after `withinMs` milliseconds (default: no
   * timeout). While no call is pending, up to `maxQueued` messages are buffered and further ones are dropped.
   */
  receive(withinMs?: number): Promise<Received<Message> | null>;
  /** Resolves after `ms` milliseconds on the session's clock. */
  sleep(ms: number): Promise<void>;
}

interface PendingPromise {
  readonly resolve: (value: never) => void;
  readonly reject: (error: unknown) => void;
}

/** Converts callbacks to promises, and rejects the pending ones when the session ends. */
export class PendingPromises {
  readonly #waiting = new Set<PendingPromise>();
  #endError: SmaltiError | null = null;

  get ended(): SmaltiError | null {
    return this.#endError;
  }

  /** Returns a promise that `begin` settles through its callback. If `begin` throws, the promise rejects. */
  make<T>(begin: (settle: (error: unknown, value: T) => void) => void): Promise<T> {
    const promise = new Promise<T>((resolve, reject) => {
      if (this.#endError !== null) {
        reject(this.#endError);
        return;
      }
      const waiting: PendingPromise = { resolve, reject };
      this.#waiting.add(waiting);
      try {
        begin((error, value) => {
          if (!this.#waiting.delete(waiting)) return;
          if (error === null) resolve(value);
          else reject(error);
        });
      } catch (error) {
        this.#waiting.delete(waiting);
        reject(error);
      }
    });
    // The promise may have no handler when the session ends, which must not cause an unhandled rejection.
    promise.catch(() => {});
    return promise;
  }

  end(): void {
    if (this.#endError !== null) return;
    this.#endError = new SmaltiError('CONTEXT_REVOKED', 'the session has ended');
    for (const { reject } of this.#waiting) reject(this.#endError);
    this.#waiting.clear();
  }
}

/** The message queue of an async session. */
export class Inbox<Message> {
  readonly #limit: number;
  readonly #queued: Received<Message>[] = [];
  readonly #waitingReceivers: ((received: Received<Message> | null) => void)[] = [];

  constructor(limit: number) {
    this.#limit = limit;
  }

  put(received: Received<Message>): void {
    const taker = this.#waitingReceivers.shift();
    if (taker !== undefined) taker(received);
    else if (this.#queued.length < this.#limit) this.#queued.push(received);
  }

  /**
   * Calls `taker` with the next message, immediately if one is queued. Returns a function that cancels the
   * wait by passing null.
   */
  take(taker: (received: Received<Message> | null) => void): () => void {
    const kept = this.#queued.shift();
    if (kept !== undefined) {
      taker(kept);
      return () => {};
    }
    this.#waitingReceivers.push(taker);
    return () => {
      const at = this.#waitingReceivers.indexOf(taker);
      if (at === -1) return;
      this.#waitingReceivers.splice(at, 1);
      taker(null);
    };
  }
}

/** The progress that each async session reported last, by its context. */
export const lastReports = new WeakMap<object, SyncProgress>();

/** Creates the context of an async session. */
export function createAsyncContext<Machine extends AnyStateMachine, Message>(
  cx: SyncSessionContext<Machine, Message>,
  promises: PendingPromises,
  inbox: Inbox<Message>,
  sleepers: Sleepers,
): AsyncSessionContext<Machine, Message> {
  const wake = (ms: number, then: () => void): (() => void) => {
    const cancel = sleepers.add(cx.clock.now() + ms, then);
    cx.wakeAfter(ms);
    return cancel;
  };
  const own = {
    report: (progress: SyncProgress): void => {
      if (promises.ended !== null) throw promises.ended;
      cx.report(progress);
      lastReports.set(context, { ...progress });
    },
    append: (entries: readonly Entry[]) =>
      promises.make<void>((settle) => cx.append(entries, (error) => settle(error))),
    install: (anchor: Anchor) =>
      promises.make<void>((settle) => cx.install(anchor, (error) => settle(error))),
    read: (first: Index, last: Index, maxBytes: number) =>
      promises.make<readonly Entry[]>((settle) => cx.log.read(first, last, maxBytes, settle)),
    receive: (withinMs?: number) =>
      promises.make<Received<Message> | null>((settle) => {
        let cancel = (): void => {};
        const takeBack = inbox.take((received) => {
          cancel();
          settle(null, received);
        });
        if (withinMs !== undefined) cancel = wake(withinMs, takeBack);
      }),
    sleep: (ms: number) => promises.make<void>((settle) => wake(ms, () => settle(null))),
  };
  const context = new Proxy(own, {
    get(_, key) {
      if (Object.hasOwn(own, key)) return own[key as keyof typeof own];
      if (promises.ended !== null) throw promises.ended;
      const value: unknown = Reflect.get(cx, key, cx);
      return typeof value === 'function' ? value.bind(cx) : value;
    },
  }) as unknown as AsyncSessionContext<Machine, Message>;
  return context;
}
