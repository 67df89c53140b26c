import { type Fault, pollUntil } from './fault.ts';

const POLL_INTERVAL_MS = 10;

/** Each new leader is isolated soon after its election, so a series of leaders each leave work unfinished. */
export const leaderChurn: Fault = {
  name: 'coups',
  weight: 0.7,
  durationMs: [2_000, 9_000],
  draw: (random) => ({
    reignMs: Math.round(random.between(0, 150)),
    exileMs: Math.round(random.between(200, 1_500)),
  }),
  inject: (world, { reignMs, exileMs }) => {
    const { network } = world.sim;
    const isolated = new Set<string>();
    let term = Math.max(0, ...world.oracle.leaders.keys());
    let over = false;
    const separate = (): void => network.partition([...isolated].map((id) => [id]));
    const isolate = (id: string): void => {
      if (over) return;
      isolated.add(id);
      separate();
      world.sim.schedule(Number(exileMs), 'return', () => {
        isolated.delete(id);
        if (!over) separate();
      });
    };
    const { leader: first } = world;
    if (first !== null) isolate(first.id);
    const stop = pollUntil(world, POLL_INTERVAL_MS, 'look for a leader', () => {
      const newest = Math.max(0, ...world.oracle.leaders.keys());
      const leader = world.oracle.leaders.get(newest);
      if (newest > term && leader !== undefined) {
        term = newest;
        world.sim.schedule(Number(reignMs), 'coup', () => isolate(leader));
      }
    });
    return () => {
      stop();
      over = true;
      network.partition([]);
    };
  },
};
