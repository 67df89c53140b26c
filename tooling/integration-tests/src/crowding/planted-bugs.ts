import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { SCENARIOS } from './scenarios.ts';

const scenario = (name: keyof typeof SCENARIOS) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed, 'the keyspace');

/**
 * Bugs in the treatment of voters whose applications fill their memory, by the scenario that must find them.
 */
export const BUGS: readonly Bug[] = [
  ...bugsFor(scenario('a follower leaks, dies, and restarts with its leak'), /refuses a write/, {
    'leak-stops-the-group': {
      what: "A leak in one follower's application stops the writes of the group",
      marks: { 'voter-is-crowded': 'false' },
    },
    'leak-outlives-its-process': {
      what: 'A voter that has died of a leak counts as full',
      marks: { 'leak-ends-with-process': 'false' },
    },
  }),
  ...bugsFor(scenario('a follower leaks, and dies again and again during its load'), /refuses a write/, {
    'leak-returns-after-a-load': {
      what: 'A voter that dies during its load is charged with the leak of its earlier process',
      marks: { 'report-ends-once': 'null' },
    },
  }),
  ...bugsFor(scenario('a leader that leaks outside its heap hands over'), /the crowded node still leads/, {
    'crowded-leader-stays': {
      what: 'A leader that is about to run out of memory keeps leading',
      marks: { 'crowded-leader-hands-over': 'false' },
    },
  }),
  ...bugsFor(scenario('five voters do without two that leak, but not without three'), /needs a full voter/, {
    'crowded-quorum-writes': {
      what: 'The group keeps writing although its quorum needs a voter that is out of memory',
      marks: { 'quorum-has-room': 'true' },
    },
  }),
  ...bugsFor(
    scenario('a state that fills a crowded voter is refused before that voter dies'),
    /the state has killed a voter/,
    {
      'state-kills-crowded-voter': {
        what: 'A crowded voter sets no bound on the state, so a burst kills it',
        marks: { 'exempt-voter-bounds-state': 'Infinity' },
      },
    },
  ),
];
