import { type ErrorCode, SmaltiError } from '@smalti/core';
import { CaseSkipped } from './skip.ts';

/** A message shows this many characters of a value. */
const MAX_SHOWN_LENGTH = 400;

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
 * Compares by value, as JSON. Of long values, the message shows the part where they begin to differ.
 * @throws ComplianceError if they differ.
 */
export function same(actual: unknown, expected: unknown, what: string): void {
  const [is, shouldBe] = [formatValue(actual), formatValue(expected)];
  if (is === shouldBe) return;
  let equal = 0;
  while (is[equal] === shouldBe[equal]) equal++;
  const excerpt = (text: string): string => {
    const from = equal < MAX_SHOWN_LENGTH / 2 ? 0 : equal - MAX_SHOWN_LENGTH / 4;
    const to = from + MAX_SHOWN_LENGTH;
    return `${from > 0 ? '…' : ''}${text.slice(from, to)}${to < text.length ? '…' : ''}`;
  };
  throw new ComplianceError(`${what} is ${excerpt(is)}, but should be ${excerpt(shouldBe)}`);
}

/** Puts the likely bug in front of the error of `work`. */
export async function blame(bug: string, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (error instanceof CaseSkipped) throw error;
    throw new ComplianceError(`${bug}: ${error instanceof Error ? error.message : error}`, { cause: error });
  }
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
