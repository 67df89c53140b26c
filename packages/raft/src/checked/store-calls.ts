import type { StoreCallback, Timer } from '@smalti/core';
import { type ErrorCode, InvariantError, PluginMismatch, SmaltiError } from '@smalti/core';
import { describeType, isOutOfSpace, isThenable, messageOf } from '@smalti/core/internal';
import { bindMethod, type PluginGuard, toPluginError } from './plugin-guard.ts';
import { warnOfSlowClose } from './slow-calls.ts';

/**
 * How many seconds `done` may take after the promise of an asynchronous method has resolved. The short limit
 * applies if the method seems to have finished its work, and the long one if it may only have queued it.
 */
const MAX_DONE_SECONDS = { finished: 8, queued: 300 } as const;

/**
 * The methods of each store that have called `done` after their promise had resolved. For them, any delay
 * means a slow disk.
 */
const lateMethods = new WeakMap<PluginGuard, Set<string>>();

/**
 * Matches the source text of a function up to the end of its parameters, unless it has a rest parameter or a
 * default value.
 */
const FIXED_PARAMETERS_PATTERN = /^[^(]*\([^()=.]*\)/;

/**
 * Calls one callback-style method of a store, and calls the caller's `done` once and never synchronously,
 * whatever the method does. After a violation, all calls of the store except `close` fail with it, so that a
 * later write cannot vouch for one that was lost.
 */
export class StoreMethod {
  readonly #guard: PluginGuard;
  readonly #target: object;
  readonly #methodKey: string;
  readonly #name: string;
  readonly #isClose: boolean;

  /** @param owner precedes the method's name in messages, such as `log.`. */
  constructor(guard: PluginGuard, target: object, owner: string, key: string) {
    this.#guard = guard;
    this.#target = target;
    this.#methodKey = key;
    this.#name = guard.nameOf(owner + key);
    this.#isClose = key === 'close';
  }

  /**
   * @param args are the arguments before `done`.
   * @param checked returns the value for the caller, or throws if the store's value is invalid.
   * @param extra is an optional argument after `done`. Only a method that declares it gets it, because
   * others, such as those of `util.callbackify`, may take their last argument for `done`.
   * @throws InvariantError from `write`, which reports a bug of the caller.
   */
  call<T>(
    args: readonly unknown[],
    done: StoreCallback<T>,
    checked?: (value: T, method: string) => T,
    extra?: unknown,
  ): void {
    const guard = this.#guard;
    let isCalling = true;
    let isOver = false;
    let timer: Timer | null = null;
    const slowClose = this.#isClose ? warnOfSlowClose(this.#name, guard.ports) : null;
    const deliver = (error: SmaltiError | null, value: T): void =>
      done(this.#isClose ? error : (guard.violation ?? error), value);
    const finish = (error: SmaltiError | null, value?: T): void => {
      if (isOver) return;
      isOver = true;
      timer?.cancel();
      slowClose?.cancel();
      if (isCalling) guard.ports.scheduler.endOfTurn(() => deliver(error, value as T));
      else deliver(error, value as T);
    };
    const violated = (error: SmaltiError): void => {
      guard.violated(error);
      finish(error);
    };
    const onDone = (given: unknown, value: T): void => {
      const isSuccess = given === null || (given === undefined && this.#isClose);
      if (isOver) {
        if (!isSuccess) violated(this.#mismatchError(`called done a second time: ${messageOf(given)}`));
        return;
      }
      if (timer !== null)
        lateMethods.set(guard, (lateMethods.get(guard) ?? new Set<string>()).add(this.#name));
      let error: SmaltiError | null = null;
      let result = value;
      try {
        if (!isSuccess) error = toStoreError(this.#name, given);
        else if (checked !== undefined) result = checked(value, this.#name);
      } catch (thrown) {
        violated(toPluginError(this.#name, thrown));
        return;
      }
      finish(error, result);
    };
    // Counting single seconds keeps a pause of the process from using up the limit.
    const awaitDone = (seconds: number, waited = 0): void => {
      if (waited < seconds) timer = guard.ports.clock.setTimer(1_000, () => awaitDone(seconds, waited + 1));
      else violated(this.#mismatchError(`returned, but did not call done within ${seconds} seconds`));
    };
    const returned = (method: (...args: never[]) => unknown, promise?: { readonly value: unknown }): void => {
      if (isOver) return;
      if (lacksParameter(method, args.length)) {
        violated(
          this.#mismatchError(
            `must call done, which is its argument ${args.length + 1}, but does not take it`,
          ),
        );
        return;
      }
      // After a violation, a store may wait forever for the call that it has lost, even when it closes.
      if (guard.violation !== null) awaitDone(MAX_DONE_SECONDS.finished);
      else if (promise !== undefined && !lateMethods.get(guard)?.has(this.#name)) {
        const seemsFinished = checked === undefined ? !lateMethods.has(guard) : promise.value !== undefined;
        // The first `put` is as large as any other, so it may be slow after every restart.
        awaitDone(MAX_DONE_SECONDS[seemsFinished && this.#methodKey !== 'put' ? 'finished' : 'queued']);
      }
    };
    if (guard.violation !== null && !this.#isClose) {
      finish(guard.violation);
      return;
    }
    try {
      const method = bindMethod(this.#target, this.#methodKey, this.#name);
      const result =
        extra !== undefined && method.length > args.length + 1
          ? method.call(this.#target, ...args, onDone, extra)
          : method.call(this.#target, ...args, onDone);
      if (!isThenable(result)) returned(method);
      else
        result.then(
          (value) => returned(method, { value }),
          (error) => violated(this.#toFatalError('rejected', error)),
        );
    } catch (error) {
      if (error instanceof InvariantError && this.#methodKey === 'write') throw error;
      violated(this.#toFatalError('threw', error));
    }
    isCalling = false;
  }

  #mismatchError(text: string, cause?: unknown): SmaltiError {
    return new PluginMismatch('PLUGIN_MISMATCH', `${this.#name} ${text}`, {
      cause,
      details: { method: this.#name },
    });
  }

  /** A thrown error is fatal whatever its code, because the store may not have rolled the call back. */
  #toFatalError(verb: string, error: unknown): SmaltiError {
    if (error instanceof PluginMismatch) return error;
    return this.#mismatchError(`${verb} instead of passing its error to done: ${messageOf(error)}`, error);
  }
}

/**
 * Returns the error that a store has reported as a `SmaltiError`.
 *
 * @throws PluginMismatch if it is no error at all.
 */
function toStoreError(method: string, given: unknown): SmaltiError {
  if (
    typeof given === 'string' ||
    storageCodeOf(given) !== null ||
    typeof Reflect.get(Object(given), 'message') === 'string'
  )
    return reportedError(method, given);
  const text = `${method} called done with ${describeType(given)} as its first argument, which must be null or an error`;
  throw new PluginMismatch('PLUGIN_MISMATCH', text, { details: { method } });
}

/** Sends a store's own fatal error, and the violations of its contract, to the listener. */
export function watchFaults(
  guard: PluginGuard,
  store: { readonly onFault?: unknown },
  listener: (error: SmaltiError) => void,
): void {
  const onFault = (error: unknown): void => listener(reportedError(guard.nameOf('onFault'), error));
  if (store.onFault !== undefined && store.onFault !== null) guard.wrapCommand(store, '', 'onFault')(onFault);
  guard.listen(listener);
}

/**
 * Keeps a code such as `STORAGE_FULL` of any error, because the runtime tells errors apart by their codes.
 */
function reportedError(method: string, cause: unknown): SmaltiError {
  if (cause instanceof SmaltiError) return cause;
  const code = storageCodeOf(cause) ?? 'STORAGE_FAILED';
  const advice =
    code === 'STORAGE_FAILED' && isOutOfSpace(cause)
      ? '. The disk is full: free some space, then start the node again. To resume without a restart, the store must undo the failed write and report STORAGE_FULL, which storageErrorOf makes from a DiskError'
      : '';
  const text = `${method} reported an error: ${messageOf(cause)}${advice}`;
  return new SmaltiError(code, text, { cause, retryable: code === 'STORAGE_FULL', details: { method } });
}

function storageCodeOf(error: unknown): ErrorCode | null {
  const code: unknown = Reflect.get(Object(error), 'code');
  return typeof code === 'string' && code.startsWith('STORAGE_') ? (code as ErrorCode) : null;
}

/**
 * Returns true if a function certainly has no access to the argument at `position`. TypeScript lets a method
 * omit its last parameters.
 */
function lacksParameter(method: (...args: never[]) => unknown, position: number): boolean {
  if (method.length > position) return false;
  const source = Function.prototype.toString.call(method);
  return FIXED_PARAMETERS_PATTERN.test(source) && !/\barguments\b|\[native code\]/.test(source);
}
