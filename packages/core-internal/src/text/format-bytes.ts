// The dashboard serves this module to browsers as it is, so it must not import anything.

const UNITS = ['KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Formats a size for display: `512 B`, `1.5 MiB`. */
export function formatBytes(bytes: number): string {
  let [amount, unit] = [bytes, 'B'];
  for (const larger of UNITS) {
    if (amount < 1_000) break;
    [amount, unit] = [amount / 1_024, larger];
  }
  const isExact = unit === 'B' || amount >= 100;
  return `${isExact ? Math.round(amount) : amount.toFixed(1)} ${unit}`;
}
