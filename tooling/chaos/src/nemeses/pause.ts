import { type Nemesis, named, victims } from './nemesis.ts';

/** Sends SIGSTOP, waits for longer than an election takes, and sends SIGCONT. The node is unaware that time has passed. */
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
