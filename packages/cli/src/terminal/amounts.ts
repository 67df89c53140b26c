const UNITS = ['KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Formats a size for display: `512 B`, `1.5 MiB`. */
export function showBytes(bytes: number): string {
  let [amount, unit] = [bytes, 'B'];
  for (const larger of UNITS) {
    if (amount < 1_000) break;
    [amount, unit] = [amount / 1_024, larger];
  }
  const isExact = unit === 'B' || amount >= 100;
  return `${isExact ? Math.round(amount) : amount.toFixed(1)} ${unit}`;
}

/** Formats a duration for display, in at most two units: `12 s`, `3 min`, `1 h 40 min`. */
export function showTime(ms: number): string {
  const seconds = Math.ceil(ms / 1_000);
  if (seconds < 100) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 100 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}
