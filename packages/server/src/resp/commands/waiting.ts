import type { KvCommand, KvResult } from '@smalti/keyspace';
import { nullArray, type Protocol, type Reply } from '../reply.ts';
import { inSelected, submit } from './calls.ts';
import type { Call, Render } from './command.ts';

/** A blocking command that pops from one of several keys. */
export interface Taking {
  readonly keys: readonly string[];
  readonly type: 'list' | 'zset' | 'stream';
  /** Returns the command that pops from the first non-empty key. */
  command(keys: readonly string[]): KvCommand;
  /** Renders the popped result. */
  readonly render: Render;
  /** Returns the reply for when all keys are empty and the call cannot block. */
  nothing(protocol: Protocol): string;
  /** Returns the command that restores what was popped for a disconnected client, or null if nothing is lost. */
  putBack(taken: KvResult): KvCommand | null;
  /** Set if the existence of a key does not mean that there is something to take. */
  readonly queue?: {
    /** The name of the wait queue. Of the clients that wait for the same key under the same name, only the first sends its command. */
    readonly name: string;
    /** Returns true if the command would now return data or an error for this key. */
    isReady(key: string): boolean;
    /** Rewords an error reply for a client that was blocked. */
    explain(error: string): string;
  };
}

/** The maximum delay of a timer, in milliseconds. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Pops, blocking for up to `timeoutMs` (0 means no limit) while all keys are empty. The command does not block if `timeoutMs` is null,
 * if it is inside a transaction, or if it has a sequence number in a client session.
 */
export function take(call: Call, taking: Taking, timeoutMs: number | null): string | null {
  if (timeoutMs !== null && call.collect === undefined && call.number === undefined)
    return new Waiter(call, taking, timeoutMs).start();
  return submit(call, taking.command(taking.keys), (result, plain) => {
    return isNothing(result) ? taking.nothing(call.connection.protocol) : taking.render(result, plain);
  });
}

/**
 * A blocked client. Blocking is not replicated: each node keeps wait queues for its own clients, and the first in a queue retries
 * its command when the key has data.
 */
class Waiter {
  readonly #call: Call;
  readonly #taking: Taking;
  readonly #timeoutMs: number;
  /** The call that submits the pops. An error reply to this call ends the wait. */
  readonly #asked: Call;
  readonly #db: number;
  #timer: NodeJS.Timeout | undefined;
  /** Leaves the wait queue. Null until the waiter has joined it. */
  #leave: (() => void) | null = null;
  /** True while a pop is in flight. */
  #asking = false;
  /** True if data may have arrived while the pop was in flight. */
  #again = false;
  /** True after the timeout or a disconnect. The result of the pop in flight is then final. */
  #over = false;
  #gone = false;

  constructor(call: Call, taking: Taking, timeoutMs: number) {
    this.#call = call;
    this.#db = call.connection.db;
    this.#taking = taking;
    this.#timeoutMs = timeoutMs;
    this.#asked = {
      words: call.words,
      connection: call.connection,
      weigh: () => {},
      hold: () => {},
      hangUp: () => {},
      reply: (text) => this.#finish(text),
    };
  }

  start(): string | null {
    const refusal = this.#ask(this.#taking.keys);
    if (refusal !== null) return refusal;
    this.#call.hold((gone) => this.#stop(gone));
    if (this.#timeoutMs > 0) {
      this.#timer = setTimeout(() => this.#stop(false), Math.min(this.#timeoutMs, MAX_TIMER_MS));
    }
    return null;
  }

  #ask(keys: readonly string[]): string | null {
    this.#asking = true;
    this.#again = false;
    return submit(this.#asked, this.#taking.command(keys), (result, plain) => {
      this.#asking = false;
      if (isNothing(result)) this.#findNothing();
      else if (result.kind === 'error') this.#fail(plain(result));
      else if (this.#gone) this.#putBack(result);
      else this.#finish(this.#taking.render(result, plain) ?? '');
      return null;
    });
  }

  #findNothing(): void {
    if (this.#over) {
      this.#finish(this.#nothing);
    } else if (this.#leave === null) {
      const { keys, type, queue } = this.#taking;
      this.#leave = this.#machine.changesAt(this.#db).wait(keys, type, () => this.#look(), queue?.name);
      // Data may have arrived before the waiter joined the queue.
      this.#look();
    } else if (this.#again) {
      this.#look();
    }
  }

  /**
   * Once the waiter is in the queue, an error ends the wait only if there is something to pop. While the client waits, a key may
   * temporarily hold another type.
   */
  #fail(text: string): void {
    if (this.#leave === null) this.#finish(text);
    else if (this.#filled.length > 0) this.#finish(this.#taking.queue?.explain(text) ?? text);
    else this.#findNothing();
  }

  #look(): void {
    this.#again = true;
    const keys = this.#asking ? [] : this.#filled;
    if (keys.length === 0) return;
    const refusal = this.#ask(keys);
    if (refusal !== null) this.#finish(refusal);
  }

  /** Ends the wait after a timeout or a disconnect. */
  #stop(gone: boolean): void {
    this.#over = true;
    this.#gone ||= gone;
    if (!this.#asking) this.#finish(this.#nothing);
  }

  #finish(text: Reply): void {
    clearTimeout(this.#timer);
    this.#leave?.();
    this.#call.reply(text);
  }

  /**
   * Restores a popped element. This method uses its own group handle, because the connection's handle is closed. It bypasses the memory
   * check, because a refusal would lose the element.
   */
  #putBack(taken: KvResult): void {
    const command = this.#taking.putBack(taken);
    const handle = command === null ? undefined : this.#call.connection.service.group?.handle();
    if (command !== null)
      handle?.submit(inSelected(this.#call, command), () => void handle.close().catch(() => {}));
    this.#finish(this.#nothing);
  }

  get #machine(): Call['connection']['service']['machine'] {
    return this.#call.connection.service.machine;
  }

  get #nothing(): string {
    return nullArray(this.#call.connection.protocol);
  }

  /** The keys that currently hold a collection of the right type, or for which `queue.isReady` returns true. */
  get #filled(): readonly string[] {
    const { keys, type, queue } = this.#taking;
    if (queue !== undefined) return keys.filter(queue.isReady);
    return keys.filter((key) => {
      const found = this.#machine.query({ op: 'type', key, db: this.#db });
      return found.kind === 'value' && found.value === type;
    });
  }
}

function isNothing(result: KvResult): boolean {
  return result.kind === 'scored' ? result.key === null : result.kind === 'value' && result.value === null;
}
