import type { Clock, Logger, StoreCallback, Timer } from '@smalti/core';

/** A call is reported when it has been pending for this long. */
const SLOW_CALL_MS = 10_000;
/** The same for a `close`. It leaves time for the warning before the command line gives up a stop. */
const SLOW_CLOSE_MS = 5_000;

export interface ClosePorts {
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly logger?: Pick<Logger, 'warn'>;
}

/**
 * Logs a warning unless the result is cancelled in time. It is for the `close` of a store or a state machine,
 * which may still write to the data directory, so that the node must keep waiting and keep its lock.
 */
export function warnOfSlowClose(method: string, { clock, logger }: ClosePorts): Timer {
  return clock.setTimer(SLOW_CLOSE_MS, () => {
    const text = `${method} has not finished after ${SLOW_CLOSE_MS} ms, and the node still waits for it: check the disk, and that the method ends on every path`;
    logger?.warn(text, { method });
  });
}

/** Settles as `closing` does, but logs a warning and resolves if that takes too long. */
export function limitClose(method: string, closing: Promise<unknown>, ports: ClosePorts): Promise<void> {
  return new Promise((resolve, reject) => {
    const timer = ports.clock.setTimer(SLOW_CLOSE_MS, () => {
      const text = `${method} timed out after ${SLOW_CLOSE_MS} ms, so the node stops without it, and its port or files may stay open: the method must end its connections instead of waiting for them`;
      ports.logger?.warn(text, { method });
      resolve();
    });
    void closing.finally(() => timer.cancel()).then(() => resolve(), reject);
  });
}

export interface SlowCallPorts {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly logger: Pick<Logger, 'warn'>;
}

/** Warns of the calls of a store that do not call `done`. All pending calls share one timer. */
export class SlowCalls {
  readonly #ports: SlowCallPorts;
  /** The pending calls that have not been reported, oldest first. */
  readonly #pending = new Set<{ readonly method: string; dueAt: number }>();
  #timer: Timer | null = null;

  constructor(ports: SlowCallPorts) {
    this.#ports = ports;
  }

  /** Starts to watch a call, and returns the callback to pass in place of `done`. */
  watch<T>(method: string, done: StoreCallback<T>): StoreCallback<T> {
    const { clock } = this.#ports;
    const call = { method, dueAt: clock.now() + SLOW_CALL_MS };
    this.#pending.add(call);
    this.#timer ??= clock.setTimer(SLOW_CALL_MS, () => this.#report());
    return (error, value) => {
      this.#pending.delete(call);
      if (this.#pending.size === 0) {
        this.#timer?.cancel();
        this.#timer = null;
      }
      done(error, value);
    };
  }

  /**
   * Starts the wait anew for all pending calls, because they may be queued behind the one that has advanced.
   */
  recordProgress(): void {
    const dueAt = this.#ports.clock.now() + SLOW_CALL_MS;
    for (const call of this.#pending) call.dueAt = dueAt;
  }

  #report(): void {
    const { clock, logger } = this.#ports;
    const now = clock.now();
    const slow = [...this.#pending].filter(({ dueAt }) => dueAt <= now);
    for (const call of slow) this.#pending.delete(call);
    const [next] = this.#pending;
    this.#timer = next === undefined ? null : clock.setTimer(next.dueAt - now, () => this.#report());
    for (const method of new Set(slow.map((call) => call.method))) {
      const text = `${method} has not called done after ${SLOW_CALL_MS} ms: check the disk, and that the store calls done on every path`;
      logger.warn(text, { method });
    }
  }
}
