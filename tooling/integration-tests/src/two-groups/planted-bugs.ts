import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { SCENARIOS } from './scenarios.ts';

const scenario = (name: keyof typeof SCENARIOS) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);

/** Bugs of a node that runs several groups, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    scenario('a group starts and votes while the other one loads'),
    /waits for the load of another/,
    {
      'load-blocks-other-groups': {
        what: 'A join waits until the other groups of its node have loaded their states',
        marks: { 'load-ends-turn': 'undefined' },
      },
    },
  ),
  ...bugsFor(scenario('a join or a close follows the abort of a load at once'), /meets the stores/, {
    'join-overtakes-own-close': {
      what: 'A join opens the stores of its group while an earlier join is still closing them',
      marks: { 'join-awaits-own-close': 'false' },
    },
  }),
];
