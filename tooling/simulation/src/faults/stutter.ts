import type { Fault } from './fault.ts';

/**
 * Whoever leads stands still again and again, for less than it takes to lose leadership: as a process does that has too much
 * to do at once.
 */
export const stutter: Fault = {
  name: 'stutter',
  lasts: [3_000, 9_000],
  draw: (random) => ({
    forMs: Math.round(random.between(280, 400)),
    everyMs: Math.round(random.between(700, 2_500)),
  }),
  strike: (world, { forMs, everyMs }) => {
    const { sim } = world;
    let over = false;
    const stand = (): void => {
      if (over) return;
      const process = world.leader?.sim.process;
      if (process?.alive && !process.paused) {
        process.pause();
        sim.schedule(Number(forMs), 'goes on', () => {
          if (process.paused) process.resume();
        });
      }
      sim.schedule(Number(everyMs), 'stands still', stand);
    };
    stand();
    return () => {
      over = true;
    };
  },
};
