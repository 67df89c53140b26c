import { corruptTail } from './corrupt-log-tail.ts';
import type { Fault } from './fault.ts';
import { drawLossParams, loseCommit, pickVictim } from './lost-commit.ts';

/** Corrupts a voter's disk at an entry that most other voters lack. */
export const voterLogLoss: Fault = {
  name: 'forgetful voter',
  weight: 0.7,
  draw: drawLossParams,
  inject: (world, params) => {
    const voter = pickVictim(world, params);
    if (voter === null) return null;
    return loseCommit(world, voter, params, () => corruptTail(world, voter, 0, 8, 1));
  },
};
