import type { Clients } from './clients.ts';

/** What a caller gives with a call that it may give up. */
interface Patience {
  readonly signal?: AbortSignal;
}

/** Of those that give up, so many have before they ask. */
const AT_ONCE = 0.1;

/** Of so many callers each gives up within so many milliseconds, whether it has its answer or not. */
export function givingUp({ random, world }: Clients, share: number, withinMs: number): Patience {
  if (!random.chance(share)) return {};
  const controller = new AbortController();
  if (random.chance(AT_ONCE)) controller.abort();
  else world.sim.schedule(random.between(0, withinMs), 'impatience', () => controller.abort());
  return { signal: controller.signal };
}
