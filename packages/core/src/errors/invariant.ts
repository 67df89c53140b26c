import { brand } from './brand.ts';

/**
 * Thrown when an invariant is violated. This always indicates a bug, never bad input, and it stops the node.
 */
export class InvariantError extends Error {
  static {
    brand(InvariantError, 'InvariantError');
  }

  override readonly name = 'InvariantError';
}

/**
 * Asserts a condition. The caller builds `message` even if the condition holds, so on a hot path test the
 * condition yourself and throw an {@link InvariantError}.
 *
 * @throws InvariantError if the condition is falsy.
 */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) violated(message);
}

/**
 * Reports a violated invariant.
 * @throws InvariantError always.
 */
export function violated(message: string): never {
  throw new InvariantError(`invariant violated: ${message}`);
}

/** Makes the compiler prove that every case of a union was handled. */
export function unreachable(value: never): never {
  throw new InvariantError(`invariant violated: unexpected ${JSON.stringify(value)}`);
}
