import { type Clock, SmaltiError } from '@smalti/core';
import { continuous } from '../../waiting/deadline.ts';
import { findRefusal } from '../model/job-error.ts';
import type { JobLease } from './job-lease.ts';

/**
 * Runs a handler, and fails if it takes longer than `limitMs`. The job's signal aborts at the limit. The
 * failure waits for the handler to return, but for one lease at most, so that the next attempt does not start
 * beside a handler that is still cleaning up.
 *
 * @param onAbandoned is called if the failure stops waiting. Its argument resolves when the handler has
 * ended.
 */
export function withinTimeLimit(
  lease: JobLease,
  limitMs: number,
  handler: () => unknown,
  onAbandoned: (ended: Promise<void>) => void,
): Promise<unknown> {
  const clock = continuous(lease.at.client.clock);
  return new Promise((resolve, reject) => {
    let overdue: SmaltiError | undefined;
    const expire = (): void => {
      overdue ??= timeLimitError(lease, limitMs);
      lease.abort(overdue);
    };
    let timer = clock.setTimer(limitMs, () => {
      timer = clock.setTimer(lease.terms.leaseMs, () => {
        onAbandoned(ended);
        reject(overdue);
      });
      expire();
    });
    // If `close` gives up waiting for the handler, the timer must not keep the process alive, and `work` must
    // still resolve.
    lease.onDisposed(() => {
      timer.cancel();
      reject(lease.lostReason);
    });
    const ended = runTimed(clock, handler).then(({ outcome, elapsedMs }) => {
      timer.cancel();
      // Synchronous work keeps the timer from firing.
      if (elapsedMs > limitMs) expire();
      if (/* mark: is-overdue */ overdue === undefined) return resolve(outcome);
      // Waiting for a quorum may be what took the time.
      outcome.then(
        () => reject(overdue),
        (thrown) => reject(findRefusal(thrown) ?? overdue),
      );
    });
  });
}

/** Aborts the signal of a job from `take` at its time limit. Its caller decides how the attempt ends. */
export function abortAtTimeLimit(lease: JobLease, limitMs: number): void {
  const abort = (): void => lease.abort(timeLimitError(lease, limitMs));
  const timer = continuous(lease.at.client.clock).setTimer(limitMs, abort);
  lease.onDisposed(() => timer.cancel());
}

function timeLimitError({ at, id }: JobLease, limitMs: number): SmaltiError {
  return new SmaltiError('TIMEOUT', `${at.where}: job ${id} timed out after its time limit of ${limitMs} ms`);
}

/**
 * Runs a handler, and resolves with its settled promise and its duration. A handler that is done when it
 * returns is measured at that moment, because the other handlers of its batch start before any promise
 * callback runs.
 */
function runTimed(
  clock: Clock,
  handler: () => unknown,
): Promise<{ readonly outcome: Promise<unknown>; readonly elapsedMs: number }> {
  const startedAt = clock.now();
  let outcome: Promise<unknown>;
  try {
    outcome = Promise.resolve(handler());
  } catch (error) {
    outcome = Promise.reject(error);
  }
  let endedAt: number | null = clock.now();
  const measure = () => ({ outcome, elapsedMs: (endedAt ?? clock.now()) - startedAt });
  const measured = outcome.then(measure, measure);
  // This callback runs after `measure` only if the promise is already settled.
  void Promise.resolve().then(() => {
    endedAt = null;
  });
  return measured;
}
