import type { KvCommand, KvResult } from '@smalti/keyspace';
import { nullArray, type Protocol, type Reply } from '../reply.ts';
import { submit } from './calls.ts';
import type { Call, Render } from './command.ts';

/** A command that takes something from one of several keys. */
export interface Taking {
  readonly keys: readonly string[];
  readonly type: 'list' | 'zset';
  /** Takes it from the first of these keys that has something. */
  command(keys: readonly string[]): KvCommand;
  /** Of what was taken. */
  readonly render: Render;
  /** What is answered where nobody can wait, and nothing is there. */
  nothing(protocol: Protocol): string;
  /** Puts back what was taken for a client that is gone; null if it is not lost. */
  putBack(taken: KvResult): KvCommand | null;
}

/** The longest time that a timer takes, in milliseconds. */
const MAX_TIMER_MS = 2 ** 31 - 1;

/**
 * Takes something, and waits until there is something to take; with 0 milliseconds for ever. What cannot wait, as part of a transaction
 * or as a command that has a number, takes what is there or gets nothing.
 */
export function take(call: Call, taking: Taking, timeoutMs: number): string | null {
  if (call.collect === undefined && call.number === undefined)
    return new Waiter(call, taking, timeoutMs).start();
  return submit(call, taking.command(taking.keys), (result, plain) => {
    return isNothing(result) ? taking.nothing(call.connection.protocol) : taking.render(result, plain);
  });
}

/**
 * Waiting is no state: each node has the lines of its own clients, and whoever is the first in one asks the group again when
 * something has come.
 */
class Waiter {
  readonly #call: Call;
  readonly #taking: Taking;
  readonly #timeoutMs: number;
  /** What is refused ends the waiting. */
  readonly #asked: Call;
  #timer: NodeJS.Timeout | undefined;
  /** Leaves the line; null before this stands in it. */
  #leave: (() => void) | null = null;
  /** The group is asked, and has not answered. */
  #asking = false;
  /** Something came meanwhile. */
  #again = false;
  /** Time is up, or the client is gone: the answer that is under way decides. */
  #over = false;
  #gone = false;

  constructor(call: Call, taking: Taking, timeoutMs: number) {
    this.#call = call;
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
      const { keys, type } = this.#taking;
      this.#leave = this.#machine.changes.wait(keys, type, () => this.#look());
      // Something may have come before this stood in line.
      this.#look();
    } else if (this.#again) {
      this.#look();
    }
  }

  /** In a line it matters only if there is something to take: a key may hold anything else meanwhile. */
  #fail(text: string): void {
    if (this.#leave === null || this.#filled.length > 0) this.#finish(text);
    else this.#findNothing();
  }

  #look(): void {
    this.#again = true;
    const keys = this.#asking ? [] : this.#filled;
    if (keys.length === 0) return;
    const refusal = this.#ask(keys);
    if (refusal !== null) this.#finish(refusal);
  }

  /** Time is up, or the client is gone. */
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

  /** Uses its own handle, because the connection's is closed. It bypasses the memory check: a refusal would lose the element. */
  #putBack(taken: KvResult): void {
    const command = this.#taking.putBack(taken);
    const handle = command === null ? undefined : this.#call.connection.service.group?.handle();
    if (command !== null) handle?.submit(command, () => void handle.close().catch(() => {}));
    this.#finish(this.#nothing);
  }

  get #machine(): Call['connection']['service']['machine'] {
    return this.#call.connection.service.machine;
  }

  get #nothing(): string {
    return nullArray(this.#call.connection.protocol);
  }

  /** The keys at which something of that type is now. */
  get #filled(): readonly string[] {
    const { keys, type } = this.#taking;
    return keys.filter((key) => {
      const found = this.#machine.query({ op: 'type', key });
      return found.kind === 'value' && found.value === type;
    });
  }
}

function isNothing(result: KvResult): boolean {
  return result.kind === 'scored' ? result.key === null : result.kind === 'value' && result.value === null;
}
