import { type Fault, pollUntil } from './fault.ts';

const POLL_INTERVAL_MS = 50;
/** The probability that a connection is dropped between two checks. */
const RESET_PROBABILITY = 1 / 12;
/**
 * One in every `BIDIRECTIONAL_EVERY` slow links is slow in both directions, so that requests queue up as well
 * as responses.
 */
const BIDIRECTIONAL_EVERY = 3;

/**
 * The links to one node, and to any other node that is catching up, have too little bandwidth. Responses
 * queue up, arrive late, and are lost with the connection.
 */
export const congestedLinks: Fault = {
  name: 'crowded lines',
  weight: 1.5,
  durationMs: [1_500, 8_000],
  draw: (random, nodes) => ({
    target: random.pick(nodes),
    bytesPerMs: Math.round(random.between(3, 25)),
  }),
  inject: (world, { target, bytesPerMs }) => {
    const { network } = world.sim;
    const thin = new Set<string>();
    // Reuses an existing random value, so that the rest of the plan is unaffected.
    const isBidirectional = Number(bytesPerMs) % BIDIRECTIONAL_EVERY === 0;
    const set = (id: string, conditions: { readonly bytesPerMs?: number }): void => {
      for (const other of world.ids) {
        if (other === id) continue;
        network.setDirection(other, id, conditions);
        if (isBidirectional) network.setDirection(id, other, conditions);
      }
    };
    const crowd = (id: string): void => {
      thin.add(id);
      set(id, { bytesPerMs: Number(bytesPerMs) });
    };
    crowd(String(target));
    const stop = pollUntil(world, POLL_INTERVAL_MS, 'who catches up', () => {
      for (const { id, live } of world.members) {
        if (!thin.has(id) && live?.status().sync?.session) crowd(id);
      }
      for (const id of thin) {
        const other = world.random.pick(world.ids);
        if (other !== id && world.random.chance(RESET_PROBABILITY)) network.reset(other, id);
      }
    });
    return () => {
      stop();
      for (const id of thin) {
        set(id, {});
        // Reset the connections, or data already in flight would still arrive at the slow rate.
        for (const other of world.ids) if (other !== id) network.reset(other, id);
      }
    };
  },
};
