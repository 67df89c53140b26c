import type { Fault } from './fault.ts';
import { drawForgetting, forgetCommit, forgetterOf } from './forgotten-commit.ts';
import { rotTail } from './rotten-tail.ts';

/** Corrupts a voter's disk at an entry that most other voters lack. */
export const forgetfulVoter: Fault = {
  name: 'forgetful voter',
  weight: 0.7,
  draw: drawForgetting,
  inject: (world, params) => {
    const voter = forgetterOf(world, params);
    if (voter === null) return null;
    return forgetCommit(world, voter, params, () => rotTail(world, voter, 0, 8, 1));
  },
};
