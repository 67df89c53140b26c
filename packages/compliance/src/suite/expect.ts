import { type ErrorCode, SmaltiError } from '@smalti/core';

/**
 * The error thrown by a failing case. Its message states the contract's requirement and the plugin's actual
 * behaviour.
 */
export class ComplianceError extends Error {
  override readonly name = 'ComplianceError';
}

/** @throws ComplianceError if the condition does not hold. */
export function check(condition: boolean, message: string): asserts condition {
  if (!condition) throw new ComplianceError(message);
}

/**
 * Compares by value, as JSON.
 * @throws ComplianceError if they differ.
 */
export function same(actual: unknown, expected: unknown, what: string): void {
  const [is, shouldBe] = [formatValue(actual), formatValue(expected)];
  check(is === shouldBe, `${what} is ${is}, but should be ${shouldBe}`);
}

/**
 * Asserts that `work` fails with `code`.
 * @throws ComplianceError if it does not.
 */
export async function failsWith(work: Promise<unknown>, code: ErrorCode, what: string): Promise<SmaltiError> {
  try {
    await work;
  } catch (error) {
    if (error instanceof SmaltiError && error.code === code) return error;
    throw new ComplianceError(`${what} should fail with ${code}, but failed with ${String(error)}`, {
      cause: error,
    });
  }
  throw new ComplianceError(`${what} should fail with ${code}, but succeeded`);
}

function formatValue(value: unknown): string {
  return JSON.stringify(value) ?? 'undefined';
}
