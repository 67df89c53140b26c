import { type Clock, SmaltiError } from '@smalti/core';
import { runDetached } from '@smalti/core-internal';
import { continuous, Notifier } from './deadline.ts';

/** After the close timeout, work has this long to react to its signal and give its lock or job back. */
const GRACE_MS = 50;
/**
 * The longest wait for the last commands, such as releases. Leases expire by themselves if those commands do
 * not arrive.
 */
const LAST_COMMANDS_MS = 1_000;

interface Work {
  /** True if the work began before `close`. */
  readonly isEarly: boolean;
  readonly abandon: (() => void) | undefined;
}

/**
 * Tracks the work of this process that depends on a lock or a job lease, and drains it on `close`. Leases are
 * renewed while their work drains, and are never given back while that work may still be running.
 */
export class Shutdown {
  readonly #clock: Clock;
  readonly #closing = new AbortController();
  readonly #drained = new AbortController();
  readonly #timedOut = new AbortController();
  readonly #work = new Set<Work>();
  readonly #changed = new Notifier();
  #earlyWorkCount = 0;
  #commandsInFlight = 0;
  #closed: Promise<void> | null = null;

  constructor(clock: Clock) {
    this.#clock = continuous(clock);
  }

  /** Aborts when `close` begins. Workers and elections start nothing new from then on. */
  get closing(): AbortSignal {
    return this.#closing.signal;
  }

  /**
   * Aborts when the work that began before `close` has ended. Until then, that work may still take locks and
   * jobs.
   */
  get drained(): AbortSignal {
    return this.#drained.signal;
  }

  /** Aborts at the close timeout. Lease renewals stop at that point. */
  get timedOut(): AbortSignal {
    return this.#timedOut.signal;
  }

  /**
   * The stop signal for work that begins now. Work that begins after `close` may belong to the work that is
   * being drained, so it gets `drained` instead of `closing`.
   */
  get stop(): AbortSignal {
    return this.closing.aborted ? this.drained : this.closing;
  }

  /**
   * Registers work, and returns the function to call when it has ended.
   *
   * @param abandon is called if `close` gives up waiting for the work.
   */
  begin(abandon?: () => void): () => void {
    const work = { isEarly: !this.closing.aborted, abandon };
    this.#work.add(work);
    if (work.isEarly) this.#earlyWorkCount++;
    return () => {
      if (!this.#work.delete(work)) return;
      if (work.isEarly) this.#earlyWorkCount--;
      this.#changed.notify();
    };
  }

  /** Makes `close` wait briefly for a command that releases a lock or gives a job back. */
  track<T>(command: Promise<T>): Promise<T> {
    const ended = (): void => {
      this.#commandsInFlight--;
      this.#changed.notify();
    };
    this.#commandsInFlight++;
    command.then(ended, ended);
    return command;
  }

  /**
   * Resolves when all work has ended, or shortly after `timeoutMs`. If `close` is called several times, the
   * earliest timeout applies to all calls.
   */
  async close(timeoutMs: number): Promise<void> {
    const timeOut = (): void => {
      this.#timedOut.abort(closedError(`close() timed out after ${timeoutMs} ms waiting for this work`));
      this.#changed.notify();
    };
    const timer = timeoutMs === Number.POSITIVE_INFINITY ? null : this.#clock.setTimer(timeoutMs, timeOut);
    // The listeners of the aborted signals belong to other requests than the one that closes.
    this.#closed ??= runDetached(() => this.#close());
    await this.#closed;
    timer?.cancel();
  }

  async #close(): Promise<void> {
    const until = (holds: () => boolean, ms?: number): Promise<void> =>
      this.#changed.until(this.#clock, holds, ms);
    const reason = closedError('close() was called on this process');
    this.#closing.abort(reason);
    if (this.#earlyWorkCount > 0) await until(() => this.#earlyWorkCount === 0 || this.timedOut.aborted);
    this.#drained.abort(reason);
    await until(() => this.#work.size === 0 || this.timedOut.aborted);
    await until(() => this.#work.size === 0, GRACE_MS);
    for (const { abandon } of [...this.#work]) abandon?.();
    await until(() => this.#commandsInFlight === 0, LAST_COMMANDS_MS);
  }
}

function closedError(message: string): SmaltiError {
  return new SmaltiError('GROUP_CLOSED', message, { outcome: 'not-applied' });
}
