import { type ErrorFacts, onAbort, SmaltiError } from '@smalti/core';

/** Runs `work` with a signal that aborts when one of `signals` does. */
export async function withSignal<T>(
  signals: readonly (AbortSignal | null | undefined)[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController();
  const unsubscribe = onAbort(signals, (reason) => controller.abort(reason));
  try {
    return await work(controller.signal);
  } finally {
    unsubscribe();
  }
}

/**
 * Returns the `ABORTED` error of a call whose caller has aborted its signal. `errorClass` selects a subclass
 * of `SmaltiError`.
 */
export function abortedError(facts?: ErrorFacts, errorClass: typeof SmaltiError = SmaltiError): SmaltiError {
  return new errorClass('ABORTED', 'the call was aborted by its caller', facts);
}
