import { formatIds, type Nemesis, selectVictims } from './nemesis.ts';

/**
 * Sends SIGSTOP, waits for longer than an election takes, and sends SIGCONT. The node is unaware that time
 * has passed.
 */
export const pause: Nemesis = {
  async inject(cluster, { variant, picks }) {
    const paused = await selectVictims(cluster, variant, picks);
    for (const node of paused) node.pause();
    return {
      description: `paused ${formatIds(paused)}`,
      heal: () => {
        for (const node of paused) node.resume();
      },
    };
  },
};
