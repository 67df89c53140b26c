import type { Fault } from './fault.ts';

/** The delay of messages to the leader grows in steps, slowly enough that the leader does not time out. */
const LAGS_MS = [200, 400, 600, 800] as const;
const STEP_MS = 400;

/**
 * The leader receives delayed messages and is then cut off. While the others elect a successor, the old
 * leader still has reason to believe that it leads. Any read that it answers locally is stale.
 */
export const laggingLeader: Fault = {
  name: 'lagging leader',
  durationMs: [3_500, 6_000],
  draw: () => ({}),
  inject: (world) => {
    const { leader, sim } = world;
    if (leader === null || !leader.sim.running) return null;
    const { network } = sim;
    const others = world.ids.filter((id) => id !== leader.id);
    let over = false;
    for (const [i, lag] of LAGS_MS.entries()) {
      sim.schedule(i * STEP_MS, 'a longer way to the leader', () => {
        if (!over)
          for (const other of others) network.setDirection(other, leader.id, { delay: [lag, lag + 40] });
      });
    }
    sim.schedule(LAGS_MS.length * STEP_MS, 'nobody hears the leader', () => {
      if (!over) for (const other of others) network.cutOneWay(leader.id, other);
    });
    return () => {
      over = true;
      for (const other of others) {
        network.setDirection(other, leader.id, {});
        network.heal(leader.id, other);
      }
    };
  },
};
