import { type Nemesis, named, victims } from './nemesis.ts';

/** Sends SIGSTOP, and SIGCONT after longer than an election takes. The node is unaware that time has passed. */
export const pause: Nemesis = {
  async inject(field, { variant, picks }) {
    const paused = await victims(field, variant, picks);
    for (const subject of paused) subject.pause();
    return {
      what: `paused ${named(paused)}`,
      heal: () => {
        for (const subject of paused) subject.resume();
      },
    };
  },
};
