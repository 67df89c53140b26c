import { deserialize } from 'node:v8';
import { Worker } from 'node:worker_threads';
import type { SmaltiError, StoreCallback } from '@smalti/core';
import {
  type ChildOptions,
  MAX_REPLY_BYTES,
  type Mailbox,
  MailboxState,
  openMailbox,
  type Reply,
  type Request,
  unpackError,
} from './protocol.ts';

/** The timeout for a reply from the child, in milliseconds. */
const REPLY_TIMEOUT_MS = 30_000;
/** The bridge thread's entry point, which is next to this file in both the sources and the build. */
const BRIDGE_ENTRY = new URL(
  import.meta.url.endsWith('.ts') ? './bridge.ts' : './bridge.js',
  import.meta.url,
);

/** The connection to a store in a child process. */
export class ChildStore {
  /** Resolves when the child has exited. */
  readonly exited: Promise<void>;
  /** Resolves when the store is open, or rejects with the error from opening it. */
  readonly opened: Promise<void>;
  /** The constant properties of the store, once it is open. */
  facts: unknown = null;
  /** Receives the fatal error of the store. */
  onFault: (error: SmaltiError) => void = () => {};
  /** True once the harness has killed the child. */
  isKilled = false;
  /** The child's process id, once the store is open. */
  pid: number | null = null;
  /** True if the harness makes the child's I/O fail, through its launcher or later. */
  isDiskFailing: boolean;
  readonly #worker: Worker;
  readonly #mailbox: Mailbox;
  readonly #callbacks = new Map<number, StoreCallback<unknown>>();
  #lastRequestId = 0;
  #isLastRequest = false;

  /**
   * @param onCrash is called if the child exits by itself after its store has opened. Its pending callbacks
   * then never run.
   */
  constructor(
    program: string,
    options: ChildOptions,
    launcher: readonly string[],
    onCrash: (error: Error) => void,
  ) {
    this.isDiskFailing = launcher.length > 0;
    const shared = new SharedArrayBuffer(8 + MAX_REPLY_BYTES);
    this.#mailbox = openMailbox(shared);
    this.#worker = new Worker(BRIDGE_ENTRY, { workerData: { shared, program, options, launcher } });
    const opened = Promise.withResolvers<void>();
    const exited = Promise.withResolvers<void>();
    this.opened = opened.promise;
    this.exited = exited.promise;
    this.#worker.on('message', (reply: Reply) => {
      if (reply.type === 'opened') {
        this.facts = reply.facts;
        this.pid = reply.pid;
        opened.resolve();
      } else if (reply.type === 'refused') opened.reject(unpackError(reply.error));
      else if (reply.type === 'exited') {
        if (this.pid === null)
          opened.reject(new Error(`the child process ${reply.how} before the store was open`));
        else if (!this.isKilled) onCrash(new Error(`the child process ${reply.how}`));
        exited.resolve();
      } else this.#onMessage(reply);
    });
    this.#worker.on('error', (error) => {
      opened.reject(error);
      exited.resolve();
    });
    // Avoid an unhandled rejection if the caller no longer awaits `opened`.
    this.opened.catch(() => {});
  }

  /** Kills the child with SIGKILL. No more of the store's callbacks run. */
  async kill(): Promise<void> {
    this.isKilled = true;
    this.#callbacks.clear();
    this.#worker.postMessage('kill');
    await this.exited;
  }

  /**
   * Submits an operation, and resolves when the child has killed itself at the moment of its success. Rejects
   * with the operation's error.
   */
  killAfter(submit: (done: StoreCallback) => void): Promise<void> {
    this.#isLastRequest = true;
    return Promise.race([this.exited, new Promise<void>((_, reject) => submit(reject))]);
  }

  /** Reads a member of an object in the child. */
  get(target: number, name: string): unknown {
    return this.#requestSync({ target, kind: 'get', name, args: [] });
  }

  /** Calls a synchronous method of an object in the child. */
  call(target: number, name: string, ...args: readonly unknown[]): unknown {
    return this.#requestSync({ target, kind: 'call', name, args });
  }

  /** Calls a method that takes a callback after `args`. */
  submit<T>(target: number, name: string, args: readonly unknown[], done: StoreCallback<T>): void {
    this.#requestSync({ target, kind: 'submit', name, args }, done as StoreCallback<unknown>);
  }

  #onMessage(reply: Reply): void {
    if (this.isKilled) return;
    if (reply.type === 'fault') this.onFault(unpackError(reply.error) as SmaltiError);
    if (reply.type !== 'done') return;
    const done = this.#callbacks.get(reply.id);
    this.#callbacks.delete(reply.id);
    const error = reply.error === null ? null : (unpackError(reply.error) as SmaltiError);
    done?.(error as null, reply.value);
  }

  #requestSync(
    request: Omit<Request, 'id' | 'isLast' | 'isDiskFailing'>,
    done?: StoreCallback<unknown>,
  ): unknown {
    if (this.isKilled) throw new Error('the store was killed');
    this.#lastRequestId += 1;
    const id = this.#lastRequestId;
    if (done !== undefined) this.#callbacks.set(id, done);
    const { state, bytes } = this.#mailbox;
    Atomics.compareExchange(state, 0, MailboxState.answered, MailboxState.waiting);
    this.#worker.postMessage({
      ...request,
      id,
      isLast: this.#isLastRequest,
      isDiskFailing: this.isDiskFailing,
    });
    if (Atomics.wait(state, 0, MailboxState.waiting, REPLY_TIMEOUT_MS) === 'timed-out') {
      throw new Error(
        `timed out after ${REPLY_TIMEOUT_MS} ms waiting for the child process to reply to ${request.name}`,
      );
    }
    const reply = deserialize(bytes.slice(0, Atomics.load(state, 1))) as Extract<
      Reply,
      { type: 'answer' | 'exited' }
    >;
    if (reply.type === 'exited' && this.#isLastRequest) return undefined;
    if (reply.type === 'exited')
      throw new Error(`cannot call ${request.name}: the child process ${reply.how}`);
    if (reply.error === null) return reply.value;
    this.#callbacks.delete(id);
    throw unpackError(reply.error);
  }
}
