/** More than a name has. */
const DIGITS = 256;

/**
 * Orders names as people do: `n2` before `n10`, whatever their case. Without `localeCompare`, which loads what it knows of
 * languages when it is first called: commands would wait for 20 ms and more.
 */
export function byName(a: string, b: string): number {
  return compare(sortable(a), sortable(b)) || compare(b, a);
}

function sortable(name: string): string {
  return name
    .toLowerCase()
    .replaceAll('_', ' ')
    .replace(/\d+/g, (number) => number.padStart(DIGITS, '0'));
}

function compare(a: string, b: string): number {
  return Number(a > b) - Number(a < b);
}
