import { type Fault, pollUntil } from './fault.ts';

const POLL_INTERVAL_MS = 100;

/**
 * Replaces the machines one by one. Each node moves with its directory to a new address, as soon as the
 * configuration lists the new addresses of the nodes that moved earlier.
 */
export const addressChanges: Fault = {
  name: 'moving members',
  durationMs: [2_000, 15_000],
  draw: (random, nodes) => ({ order: random.shuffle(nodes), pauseMs: random.between(0, 1_000) }),
  inject: (world, { order, pauseMs }) => {
    const waiting = (order as readonly string[]).map((id) => world.member(id));
    let rested = 0;
    return pollUntil(world, POLL_INTERVAL_MS, 'look who moves next', () => {
      const { now } = world.sim;
      const isFound = !world.members.some((member) => world.hasStaleAddress(member));
      const next = isFound && now >= rested ? waiting.findIndex((member) => world.isListed(member)) : -1;
      const [member] = next < 0 ? [] : waiting.splice(next, 1);
      if (member?.live) {
        world.move(member);
        rested = now + Number(pauseMs);
      }
      return waiting.length === 0;
    });
  },
};
