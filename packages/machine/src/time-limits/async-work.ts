// A handler is synchronous, but may call an async function and drop its promise. If that function was a check
// that failed, or meant to use the state, the call must not succeed. If it only logs or traces, the call must
// not wait for it. So the outcome of such a call waits for the microtasks, and for no timer or I/O.
import { RejectCommand } from '@smalti/core';
import type { RejectionProbe, Watchdog } from '@smalti/core-internal';
import { type Failure, toFailure } from '../calls/failures.ts';
import type { HandlerScope } from '../maps/machine-map.ts';

const ADVICE =
  'Nothing awaits that code: make it synchronous or move it to an action, or catch its error if it only logs';

/** Holds the promises that one run of a command or a query has created. */
export class AsyncWork {
  readonly name: string;
  readonly promises: Promise<unknown>[] = [];
  readonly #kind: string;
  readonly #probes: RejectionProbe[] = [];
  #report: (failure: Failure) => void = () => {};

  constructor(kind: string, name: string) {
    this.#kind = kind;
    this.name = name;
  }

  /**
   * Keeps unhandled rejections from ending the process. Must be called in the turn of the run.
   * @param report receives each of them, also if it comes too late to fail the call.
   */
  watch(watchdog: Watchdog | undefined, report: (failure: Failure) => void): void {
    this.#report = report;
    const onUnhandled = (thrown: unknown): void => report(this.#describe(thrown));
    for (const promise of this.promises.splice(0)) {
      try {
        // A user's own watchdog cannot tell which rejections are handled, so none fails the call. The `then`
        // of a lazy subclass would start its work.
        if (watchdog?.catchRejection === undefined)
          void Promise.prototype.then.call(promise, undefined, onUnhandled);
        else this.#probes.push(watchdog.catchRejection(promise, onUnhandled));
      } catch {
        // The constructor of a subclass may refuse the standard argument.
      }
    }
  }

  /**
   * Returns the failure of a call whose handler has returned a result, or null if the result stands. Must be
   * called in a later turn than the run.
   */
  findFailure({ lateUse }: HandlerScope): Failure | null {
    const cause = lateUse ?? this.#probes.map((probe) => probe()).find((each) => each !== null);
    if (cause === undefined) return null;
    const failure = this.#describe(cause.thrown);
    this.#report(failure);
    return failure;
  }

  #describe(thrown: unknown): Failure {
    const failure = toFailure(`asynchronous code that the ${this.#kind} ${this.name} started`, thrown);
    return thrown instanceof RejectCommand
      ? failure
      : { ...failure, message: `${failure.message}. ${ADVICE}` };
  }
}
