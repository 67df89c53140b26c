import { type Clock, onAbort, SmaltiError } from '@smalti/core';
import { abortedError } from '@smalti/core-internal';
import { type Call, pickCallOptions } from '../calls/call-options.ts';
import { isFinalError } from '../calls/results.ts';

/** Subscribes `wake` to an event, and returns a function that unsubscribes it. */
export type Listen = (wake: () => void) => () => void;

/** Returns the clock for durations that a program has chosen or can observe: see `Clock.continuous`. */
export function continuous(clock: Clock): Clock {
  return clock.continuous ?? clock;
}

/**
 * Resolves when one of the events occurs, or after `ms`, which may be infinite. It leaves no timer or
 * subscription behind.
 */
export async function waitForAny(
  clock: Pick<Clock, 'setTimer'>,
  ms: number,
  ...events: readonly Listen[]
): Promise<void> {
  let wake = (): void => {};
  const woken = new Promise<void>((resolve) => {
    wake = () => resolve();
  });
  const unsubscribes = [...events, timerEvent(clock, ms)].map((listen) => listen(wake));
  await woken;
  for (const unsubscribe of unsubscribes) unsubscribe();
}

/** Returns an event that fires after `ms`, which may be infinite. */
function timerEvent(clock: Pick<Clock, 'setTimer'>, ms: number): Listen {
  return (wake) => {
    const timer = ms === Number.POSITIVE_INFINITY ? null : clock.setTimer(Math.max(0, ms), wake);
    return () => timer?.cancel();
  };
}

/** Returns an event that fires when any of the signals aborts. */
export function abortEvent(...signals: readonly (AbortSignal | undefined)[]): Listen {
  return (wake) => onAbort(signals, wake);
}

/** The pause before a read that has failed is repeated. */
const READ_RETRY_MS = 250;

/**
 * Repeats a read until the group answers it.
 * @throws SmaltiError `ABORTED`, or any error that retrying would not fix.
 */
export async function untilAnswered<T>(
  clock: Pick<Clock, 'setTimer'>,
  signal: AbortSignal,
  read: () => Promise<T>,
): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (isFinalError(error)) throw error;
      await waitForAny(clock, READ_RETRY_MS, abortEvent(signal));
      if (signal.aborted) throw abortedError({ outcome: 'not-applied' });
    }
  }
}

/** An event without a value. */
export class Notifier {
  readonly #listeners = new Set<() => void>();

  readonly listen: Listen = (wake) => {
    this.#listeners.add(wake);
    return () => void this.#listeners.delete(wake);
  };

  notify(): void {
    for (const wake of this.#listeners) wake();
  }

  /**
   * Resolves when `holds` returns true, or after `ms` at the latest. `holds` is checked after each
   * notification.
   */
  async until(
    clock: Clock,
    holds: () => boolean,
    ms = Number.POSITIVE_INFINITY,
    ...events: readonly Listen[]
  ): Promise<void> {
    const end = clock.now() + ms;
    while (!holds() && clock.now() < end) await waitForAny(clock, end - clock.now(), this.listen, ...events);
  }
}

/**
 * The `timeoutMs` and `signal` of a call that consists of several waits and requests. Without `timeoutMs` the
 * call never times out.
 */
export class Deadline {
  readonly #clock: Clock;
  readonly #options: Call;
  readonly #timeoutMessage: (timeoutMs: number) => string;
  readonly #startedAt: () => number;

  /**
   * @param message returns the message of the `TIMEOUT` error.
   * @param startedAt returns the time from which the timeout counts, on the continuous clock. Default: now.
   */
  constructor(clock: Clock, options: Call, message: (timeoutMs: number) => string, startedAt?: () => number) {
    const now = continuous(clock).now();
    this.#clock = clock;
    this.#options = options;
    this.#timeoutMessage = message;
    this.#startedAt = startedAt ?? (() => now);
  }

  /** The options for the next call to the group, with the time that is left. */
  get call(): Call {
    const call = pickCallOptions(this.#options);
    return call.timeoutMs === undefined ? call : { ...call, timeoutMs: this.leftMs };
  }

  get leftMs(): number {
    const { timeoutMs = Number.POSITIVE_INFINITY } = this.#options;
    return Math.max(0, this.#startedAt() + timeoutMs - continuous(this.#clock).now());
  }

  /** @throws SmaltiError `ABORTED` or `TIMEOUT` if the call was aborted or has timed out. */
  check(): void {
    if (this.#options.signal?.aborted === true) throw abortedError({ outcome: 'not-applied' });
    if (this.leftMs > 0) return;
    throw new SmaltiError('TIMEOUT', this.#timeoutMessage(this.#options.timeoutMs ?? 0), {
      outcome: 'not-applied',
      retryable: true,
    });
  }

  /**
   * Waits for one of the events, at most `ms`. It may return early.
   * @throws SmaltiError `ABORTED`, `TIMEOUT`
   */
  async wait(ms: number, ...events: readonly Listen[]): Promise<void> {
    const timeout = timerEvent(continuous(this.#clock), this.leftMs);
    await waitForAny(this.#clock, ms, timeout, abortEvent(this.#options.signal), ...events);
    this.check();
  }
}
