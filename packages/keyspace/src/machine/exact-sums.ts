import { contentAt, type Database } from '../operation/database.ts';
import type { KvError } from '../operation/result.ts';
import { textOf } from '../storage/values/item.ts';
import { addDecimals, parseDecimal } from '../types/strings/decimal.ts';
import { asksForExactSum, fitsNumber, inexactSumError } from '../types/strings/exact-sums.ts';
import type { KvStep } from './types.ts';

/** Before this activation, a sum is stored even if the caller cannot read it exactly. */
const EXACT_SUMS_SINCE = 7;
/** The sum of two such operands is below 2^53. */
const SMALL_OPERAND = /^-?\d{1,15}(?:\.\d+)?(?:E0)?$/;

/**
 * Returns the error for a step of an atomic transaction that asks for an exact sum, and would store one that
 * a JavaScript number cannot hold. Returns null if the step may run. Redis commands are never such steps.
 */
export function refuseInexactSum(database: Database, step: KvStep): KvError | null {
  if (step.op !== 'incrbyfloat' && step.op !== 'hincrbyfloat') return null;
  if (database.activation < EXACT_SUMS_SINCE || !asksForExactSum(step.delta)) return null;
  const item =
    step.op === 'incrbyfloat'
      ? database.item(step.key)
      : contentAt(database, step.key, 'hash')?.get(step.field);
  const stored = item === undefined ? '0' : textOf(item);
  if (SMALL_OPERAND.test(stored) && SMALL_OPERAND.test(step.delta)) return null;
  const [before, delta] = [parseDecimal(stored), parseDecimal(step.delta)];
  const sum = before === null || delta === null ? null : addDecimals(before, delta);
  return sum === null || fitsNumber(sum) ? null : inexactSumError(sum);
}
