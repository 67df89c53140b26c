import { type Fault, pollUntil } from './fault.ts';

/** The leader pauses repeatedly, too briefly to lose leadership, like an overloaded process. */
export const shortLeaderPauses: Fault = {
  name: 'stutter',
  durationMs: [3_000, 9_000],
  draw: (random) => ({
    forMs: Math.round(random.between(280, 400)),
    everyMs: Math.round(random.between(700, 2_500)),
  }),
  inject: (world, { forMs, everyMs }) => {
    const { sim } = world;
    return pollUntil(world, Number(everyMs), 'stands still', () => {
      const process = world.leader?.sim.process;
      if (process?.alive && !process.paused) {
        process.pause();
        sim.schedule(Number(forMs), 'goes on', () => {
          if (process.paused) process.resume();
        });
      }
    });
  },
};
