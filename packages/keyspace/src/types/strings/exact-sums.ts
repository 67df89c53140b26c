// This file has what the typed API and the machine share about sums that a JavaScript number must hold.
import { error, type KvError, type KvResult } from '../../operation/result.ts';
import { addDecimals, parseDecimal } from './decimal.ts';

const INEXACT_SUM_PREFIX = 'ERR a JavaScript number cannot hold the sum ';

/**
 * Writes the delta of an increment that must fail if its sum does not {@link fitsNumber fit a number}. The
 * request is a capital exponent, which `String` never writes, and which every release reads as the same
 * number.
 */
export function deltaForExactSum(delta: number): string {
  const text = String(delta).toUpperCase();
  return text.includes('E') ? text : `${text}E0`;
}

export function asksForExactSum(delta: string): boolean {
  return delta.includes('E');
}

/**
 * Returns true if a result of `addDecimals` is finite as a number, and keeps its digits if it is whole. A sum
 * with a fraction may be rounded, as any sum of floats is.
 */
export function fitsNumber(sum: string): boolean {
  const value = Number(sum);
  if (!Number.isFinite(value)) return false;
  if (Number.isSafeInteger(value) || sum.includes('.')) return true;
  const read = parseDecimal(String(value));
  return read !== null && addDecimals(read, { digits: 0n, exponent: 0 }) === sum;
}

export function inexactSumError(sum: string): KvError {
  return error(INEXACT_SUM_PREFIX + sum);
}

/** Returns the sum that an {@link inexactSumError} has refused; null for any other result. */
export function inexactSumIn(result: KvResult): string | null {
  const isInexact = result.kind === 'error' && result.message.startsWith(INEXACT_SUM_PREFIX);
  return isInexact ? result.message.slice(INEXACT_SUM_PREFIX.length) : null;
}
