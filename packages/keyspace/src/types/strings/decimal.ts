/** The number of decimal places that are kept, as in Redis. */
const PLACES = 17;
const MAX_LENGTH = 400;
const MAX_EXPONENT = 308;
/** A sum of at least this many units of the last decimal place counts as infinite. */
const OVERFLOW_UNITS = 10n ** BigInt(MAX_EXPONENT + 1 + PLACES);

const DECIMAL_PATTERN = /^([+-]?)(\d*)(?:\.(\d*))?(?:e([+-]?\d{1,4}))?$/i;
const INFINITY_PATTERN = /^[+-]?inf(?:inity)?$/i;

/** A decimal number: `digits` times ten to the power of `exponent`. */
interface Decimal {
  readonly digits: bigint;
  readonly exponent: number;
}

/** Parses a decimal number. Returns null if the text is not one. */
export function parseDecimal(text: string): Decimal | 'infinite' | null {
  if (INFINITY_PATTERN.test(text)) return 'infinite';
  const found = text.length > MAX_LENGTH ? null : DECIMAL_PATTERN.exec(text);
  if (found === null) return null;
  const [, sign, whole = '', part = '', power = '0'] = found;
  if (whole === '' && part === '') return null;
  const exponent = Number(power);
  if (Math.abs(exponent) > MAX_EXPONENT) return null;
  const digits = BigInt(whole + part);
  return { digits: sign === '-' ? -digits : digits, exponent: exponent - part.length };
}

/**
 * Adds two results of {@link parseDecimal} exactly, and rounds half to even at 17 decimal places. The text
 * has no exponent and no trailing zeros. Returns null if the sum is infinite.
 */
export function addDecimals(a: Decimal | 'infinite', b: Decimal | 'infinite'): string | null {
  if (a === 'infinite' || b === 'infinite') return null;
  const exponent = Math.min(a.exponent, b.exponent, -PLACES);
  const sum = a.digits * tenTo(a.exponent - exponent) + b.digits * tenTo(b.exponent - exponent);
  const units = divideHalfToEven(sum, tenTo(-PLACES - exponent));
  return units >= OVERFLOW_UNITS || units <= -OVERFLOW_UNITS ? null : formatDecimal(units);
}

function divideHalfToEven(value: bigint, unit: bigint): bigint {
  const size = value < 0n ? -value : value;
  const [whole, twice] = [size / unit, (size % unit) * 2n];
  const up = twice > unit || (twice === unit && whole % 2n === 1n);
  const result = up ? whole + 1n : whole;
  return value < 0n ? -result : result;
}

function formatDecimal(units: bigint): string {
  const digits = String(units < 0n ? -units : units).padStart(PLACES + 1, '0');
  const part = digits.slice(-PLACES).replace(/0+$/, '');
  return `${units < 0n ? '-' : ''}${digits.slice(0, -PLACES)}${part === '' ? '' : `.${part}`}`;
}

function tenTo(power: number): bigint {
  return 10n ** BigInt(power);
}
