import type { Clients } from './clients.ts';

/** The options with which a caller can cancel a call. */
interface CancelOptions {
  readonly signal?: AbortSignal;
}

/** Among the callers that cancel, the fraction that does so before making the call. */
const BEFORE_CALL_SHARE = 0.1;

/**
 * Makes the fraction `share` of callers cancel within `withinMs`, whether or not they have received a
 * response.
 */
export function drawCancellation({ random, world }: Clients, share: number, withinMs: number): CancelOptions {
  if (!random.chance(share)) return {};
  const controller = new AbortController();
  if (random.chance(BEFORE_CALL_SHARE)) controller.abort();
  else world.sim.schedule(random.between(0, withinMs), 'impatience', () => controller.abort());
  return { signal: controller.signal };
}
