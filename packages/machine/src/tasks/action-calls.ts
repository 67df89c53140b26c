// This file implements `commands` and `queries` in the context of an action, which is an asynchronous handler
// that may have effects outside the state. An attempt of an action ends only when all its calls have settled.
// The error of a call that the action has not awaited is reported instead of being lost.
import { SmaltiError } from '@smalti/core';
import type { ActionHandle, TaskRunnerHost } from '@smalti/core-internal';
import { failedCalls } from '../calls/failures.ts';
import { type CallKind, outcomeOf, tryEncode } from '../declaration/call-input.ts';
import type { HandlerTable } from '../declaration/handler-table.ts';
import type { ServiceActionContext } from '../declaration/service-types.ts';
import { serviceCall } from '../formats/service-codecs.ts';
import { orderedInputCodec } from '../values/value-codec.ts';

/** Records whether the action has asked for the result. `await` calls the `then` of a subclass. */
class CallPromise extends Promise<unknown> {
  static override readonly [Symbol.species] = Promise;
  isObserved = false;

  // biome-ignore lint/suspicious/noThenProperty: this class is a promise
  override then<A = unknown, B = never>(
    onResult?: ((value: unknown) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    this.isObserved = true;
    return super.then(onResult, onError);
  }
}

/**
 * Sends the calls of one attempt of an action. The calls have their own handle, so they keep their order, and
 * do not delay the commands with which the leader records the attempts of other tasks.
 */
export class ActionCalls {
  readonly functions: Pick<ServiceActionContext, 'commands' | 'queries'>;
  readonly #leadership: TaskRunnerHost;
  readonly #signal: AbortSignal;
  readonly #onUnobserved: (name: string, error: unknown) => void;
  readonly #unsettled = new Set<Promise<unknown>>();
  #handle: ActionHandle | undefined;
  #hasEnded = false;
  #resolveEnded = (): void => {};
  readonly #ended = new Promise<void>((resolve) => {
    this.#resolveEnded = resolve;
  });

  /** @param onUnobserved receives the error of each call that the action has not awaited by its end. */
  constructor(
    { commands, queries }: HandlerTable,
    leadership: TaskRunnerHost,
    signal: AbortSignal,
    onUnobserved: (name: string, error: unknown) => void,
  ) {
    this.#leadership = leadership;
    this.#signal = signal;
    this.#onUnobserved = onUnobserved;
    const functionsOf = (kind: CallKind, names: Iterable<string>) =>
      Object.fromEntries(
        Array.from(names, (name) => [name, (input: unknown) => this.#call(kind, name, input)]),
      );
    this.functions = {
      commands: functionsOf('command', commands.keys()),
      queries: functionsOf('query', queries.keys()),
    };
  }

  /** Refuses new calls, and resolves once the earlier ones have settled. */
  async end(): Promise<void> {
    this.#hasEnded = true;
    this.#resolveEnded();
    await Promise.all(this.#unsettled);
    this.#handle?.close();
  }

  #call(kind: CallKind, name: string, value: unknown): Promise<unknown> {
    const result = new CallPromise((resolve) => resolve(this.#send(kind, name, value)));
    const report = (error: unknown) =>
      void this.#ended.then(() => result.isObserved || this.#onUnobserved(name, error));
    const settled: Promise<unknown> = Promise.prototype.then
      .call(result, undefined, report)
      .then(() => this.#unsettled.delete(settled));
    this.#unsettled.add(settled);
    return result;
  }

  async #send(kind: CallKind, name: string, value: unknown): Promise<unknown> {
    const isLate = this.#hasEnded;
    const input = tryEncode({ kind, name, schema: undefined }, value, orderedInputCodec);
    if (!ArrayBuffer.isView(input)) throw input;
    // An action starts inside the watchdog, which must not terminate the code of the group.
    await null;
    const isOver = isLate || this.#signal.aborted;
    if (/* mark: call-after-abort */ isOver) {
      const why = this.#signal.aborted
        ? 'has timed out, or its node has stopped leading: end the attempt when its signal aborts'
        : 'has ended: await every call before the action returns';
      const text = `the ${kind} ${name} was not sent, because the attempt of its action ${why}`;
      throw new SmaltiError('ABORTED', text, { outcome: outcomeOf(kind), cause: this.#signal.reason });
    }
    this.#handle ??= this.#leadership.openHandle();
    const call = serviceCall(name, input, 0, '');
    try {
      return (await (kind === 'command' ? this.#handle.execute(call) : this.#handle.query(call))).result;
    } catch (error) {
      if (error instanceof Error) failedCalls.set(error, `the ${kind} ${name}`);
      throw error;
    }
  }
}
