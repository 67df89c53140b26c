/**
 * Rounds an expiry up to a multiple of `stepMs`, because each distinct deadline costs a tick entry in the
 * log.
 */
export function coarseExpiry(at: number, stepMs = 1_000): number {
  return Math.min(Math.ceil(at / stepMs) * stepMs, Number.MAX_SAFE_INTEGER);
}
