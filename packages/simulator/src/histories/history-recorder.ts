import { type Clock, invariant } from '@smalti/core';
import type { Operation } from './operation.ts';

/** An operation that a client has started. Call one of the three methods once, or none to leave it open. */
export interface OperationHandle<Output> {
  /** Records the operation's result. */
  ok(output: Output): void;
  /**
   * Records that the operation was definitely not applied and never will be. It is dropped from the history.
   */
  failed(): void;
  /**
   * Records an unknown outcome, as after a timeout. The operation may take effect at any later time, or
   * never.
   */
  unknown(): void;
}

interface RecordedOperation<Input, Output> {
  readonly client: string | number;
  readonly input: Input;
  readonly call: number;
  settled?: 'ok' | 'failed' | 'unknown';
  output?: Output;
  return?: number;
}

/**
 * Records client operations for the linearizability checker. All clients of a history must share one
 * recorder. It orders events by when they are recorded, so sequential operations stay sequential even if the
 * clock has not advanced.
 */
export class HistoryRecorder<Input, Output> {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #operations: RecordedOperation<Input, Output>[] = [];
  #lastTimestamp = Number.NEGATIVE_INFINITY;

  /** Timestamps come from `clock`, plus a tiny increment if it returns the same time twice. */
  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Starts to record an operation. Call it just before the request is sent. */
  begin(client: string | number, input: Input): OperationHandle<Output> {
    const operation: RecordedOperation<Input, Output> = { client, input, call: this.#nextTimestamp() };
    this.#operations.push(operation);
    const settle = (how: 'ok' | 'failed' | 'unknown'): void => {
      invariant(
        operation.settled === undefined,
        `an operation of client ${client} was ${operation.settled} before it was ${how}`,
      );
      operation.settled = how;
    };
    return {
      ok: (output) => {
        settle('ok');
        operation.output = output;
        operation.return = this.#nextTimestamp();
      },
      failed: () => settle('failed'),
      unknown: () => settle('unknown'),
    };
  }

  /**
   * Returns the operations so far, in call order. An operation without a result is *open*: it may take effect
   * at any later time, or never.
   */
  history(): Operation<Input, Output>[] {
    return this.#operations
      .filter(({ settled }) => settled !== 'failed')
      .map(({ settled, output, return: returned, ...asked }) =>
        settled === 'ok' ? { ...asked, output, return: returned } : asked,
      );
  }

  #nextTimestamp(): number {
    const now = this.#clock.now();
    // The increment exceeds half the gap to the next floating-point number, so the sum is strictly greater.
    const after = this.#lastTimestamp + Math.max(2 ** -30, Math.abs(this.#lastTimestamp) * 2 ** -52);
    this.#lastTimestamp = now > this.#lastTimestamp ? now : after;
    return this.#lastTimestamp;
  }
}
