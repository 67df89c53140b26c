import { type Clock, type Outcome, onAbort, SmaltiError, type Timer } from '@smalti/core';
import { checkOptionsObject } from '@smalti/core-internal';
import { callAbortedError } from './errors.ts';
import type { CallOptions } from './options.ts';

const KNOWN_CALL_OPTIONS = { signal: true, timeoutMs: true } as const;

/**
 * Rejects options of a wrong shape, and an infinite, negative or non-numeric timeout, before a call starts.
 * Unknown options are ignored.
 *
 * @param outcome the outcome to report for the call's command, if it has one.
 * @throws SmaltiError `BAD_OPTION`.
 */
export function checkCallOptions(options: CallOptions, outcome: Outcome = 'none'): void {
  checkOptionsObject('', options, KNOWN_CALL_OPTIONS, outcome);
  const { signal, timeoutMs } = options;
  checkSignal(signal, outcome);
  if (timeoutMs === undefined || (Number.isFinite(timeoutMs) && timeoutMs >= 0)) return;
  const text = `invalid timeoutMs ${String(timeoutMs)}: must be a finite number of milliseconds, at least 0`;
  throw new SmaltiError('BAD_OPTION', text, {
    outcome,
    details: { option: 'timeoutMs', value: timeoutMs },
  });
}

/** @throws SmaltiError `BAD_OPTION` unless `signal` is an `AbortSignal`, undefined or null. */
export function checkSignal(signal: AbortSignal | undefined, outcome: Outcome = 'none'): void {
  if (signal == null || typeof signal.addEventListener === 'function') return;
  const text = 'invalid signal: must be an AbortSignal, such as controller.signal';
  throw new SmaltiError('BAD_OPTION', text, { outcome, details: { option: 'signal' } });
}

/** The errors with which a wait ends if no value arrives. */
export interface WaitErrors {
  /**
   * The `outcome` to report in the error if the call is aborted. It describes the call's command, if the call
   * sends one.
   */
  readonly outcome: Outcome;
  /** Creates a more specific error for an abort. */
  abortError?(): SmaltiError;
  /** Creates the error for a timeout. */
  timeoutError(): SmaltiError;
}

/**
 * Returns a promise that also rejects on abort or timeout. It never throws: invalid options reject the
 * promise too.
 *
 * @param begin starts the wait and returns a function that cancels it. If `begin` throws, the promise
 * rejects.
 */
export function waitFor<T>(
  clock: Pick<Clock, 'setTimer' | 'continuous'>,
  options: CallOptions,
  ends: WaitErrors,
  begin: (resolve: (value: T) => void, reject: (error: unknown) => void) => () => void,
): Promise<T> {
  return new Promise((resolve, reject) => {
    checkCallOptions(options);
    const { signal, timeoutMs } = options;
    if (signal?.aborted) return reject(callAbortedError('none'));
    let isOver = false;
    let stop = (): void => {};
    let timer: Timer | null = null;
    let unsubscribe: (() => void) | null = null;
    const end = (): boolean => {
      if (isOver) return false;
      isOver = true;
      timer?.cancel();
      unsubscribe?.();
      stop();
      return true;
    };
    const fail = (error: unknown): void => {
      if (end()) reject(error);
    };
    const stopWaiting = begin((value) => {
      if (end()) resolve(value);
    }, fail);
    if (isOver) {
      stopWaiting();
      return;
    }
    stop = stopWaiting;
    if (timeoutMs !== undefined)
      timer = (clock.continuous ?? clock).setTimer(timeoutMs, () => fail(ends.timeoutError()));
    if (signal !== undefined)
      unsubscribe = onAbort([signal], () => fail(ends.abortError?.() ?? callAbortedError(ends.outcome)));
  });
}

const noop = (): void => {};

/** Resolves a {@link waitFor} immediately, and returns a cancel function that does nothing. */
export function resolveImmediately<T>(resolve: (value: T) => void, value: T): () => void {
  resolve(value);
  return noop;
}
