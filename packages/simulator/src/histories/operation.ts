import { invariant } from '@smalti/core';

/**
 * One operation, as its client observed it.
 *
 * An operation that never returned is *open*. Its outcome is unknown: it may take effect at any time after
 * its call, even after all other operations, or never. Operations that definitely had no effect do not belong
 * in a history.
 */
export interface Operation<Input, Output> {
  /** Identifies the client in explanations. The check itself does not use it. */
  readonly client: string | number;
  readonly input: Input;
  /** The result, or absent if it is unknown. An open operation has none. */
  readonly output?: Output | undefined;
  /** The time of the call. It must be finite, and may be in any unit that the whole history shares. */
  readonly call: number;
  /**
   * The time at which the client received the result, not before `call`. Absent or infinite for an open
   * operation.
   */
  readonly return?: number | undefined;
}

/** Returns the time at which the operation returned, or `Infinity` if it is open. */
export function returnTimeOf(operation: Operation<unknown, unknown>): number {
  return operation.return ?? Number.POSITIVE_INFINITY;
}

/** Whether the operation never returned. */
export function isOpen(operation: Operation<unknown, unknown>): boolean {
  return returnTimeOf(operation) === Number.POSITIVE_INFINITY;
}

/**
 * Checks that an operation's times and output are consistent.
 *
 * @throws InvariantError if they are not, which means that the history was recorded incorrectly.
 */
export function checkOperation(operation: Operation<unknown, unknown>): void {
  const { client, call, output } = operation;
  invariant(Number.isFinite(call), `an operation of client ${client} was called at ${call}`);
  invariant(
    returnTimeOf(operation) >= call,
    `an operation of client ${client} called at ${call} returned at ${operation.return}`,
  );
  invariant(
    output === undefined || !isOpen(operation),
    `an operation of client ${client} called at ${call} has an output and never returned`,
  );
}
