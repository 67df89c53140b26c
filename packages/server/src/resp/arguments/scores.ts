const DECIMAL_PATTERN = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;
const HEX_FLOAT_PATTERN =
  /^([+-]?)0x(?=\.?[\da-f])([\da-f]{0,32})(?:\.([\da-f]{0,32}))?(?:p([+-]?\d{1,4}))?$/i;
const INFINITY_PATTERN = /^([+-]?)inf(?:inity)?$/i;
/** Matches a non-zero digit before the exponent. */
const NON_ZERO_PATTERN = /^[^e]*[1-9]/i;

/** Parses a score as Redis does. Returns null if the text is not a number, or overflows or underflows. */
export function parseScore(text: string): number | null {
  const infinite = INFINITY_PATTERN.exec(text);
  if (infinite !== null) return infinite[1] === '-' ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY;
  if (!DECIMAL_PATTERN.test(text)) return parseHexFloat(text);
  const number = Number(text);
  return Number.isFinite(number) && (number !== 0 || !NON_ZERO_PATTERN.test(text)) ? number : null;
}

/**
 * Reads a hexadecimal number such as `0x10` or `0x1.8p3`, which Redis accepts because C's `strtod` does.
 * Returns null for anything else.
 */
function parseHexFloat(text: string): number | null {
  const found = HEX_FLOAT_PATTERN.exec(text);
  if (found === null) return null;
  const [, sign, whole = '', fraction = '', power = '0'] = found;
  const digits = Number(`0x${whole}${fraction}`);
  const size = digits === 0 ? 0 : digits * 2 ** (Number(power) - 4 * fraction.length);
  if (!Number.isFinite(size) || (size === 0 && digits !== 0)) return null;
  return sign === '-' ? -size : size;
}

/** Returns the increment of `INCRBYFLOAT` in the decimal notation that the state machine reads. */
export function decimalIncrement(text: string): string {
  return String(parseHexFloat(text) ?? text);
}
