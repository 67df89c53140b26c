/** Numbers are padded to this length, which exceeds that of any name. */
const PADDED_DIGITS = 256;

/**
 * Compares names in natural order, ignoring case: `n2` sorts before `n10`. It avoids `localeCompare`, whose
 * first call loads locale data and would delay commands by 20 ms or more.
 */
export function byName(a: string, b: string): number {
  return compare(toSortKey(a), toSortKey(b)) || compare(b, a);
}

function toSortKey(name: string): string {
  return name
    .toLowerCase()
    .replaceAll('_', ' ')
    .replace(/\d+/g, (number) => number.padStart(PADDED_DIGITS, '0'));
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
