import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { SCENARIOS } from './scenarios.ts';

const scenario = (name: keyof typeof SCENARIOS) => async (seed: number) =>
  (await import('./scenarios.ts')).SCENARIOS[name](seed);

/** Bugs by which a stalled node harms its group, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(scenario('a leader that cannot apply hands over'), /the stalled node still leads/, {
    'stalled-leader-stays': {
      what: 'A leader that applies nothing keeps leading',
      marks: { 'stalled-leader-hands-over': 'null' },
    },
  }),
  ...bugsFor(
    scenario('a group that stalls as a whole keeps its leader, and takes no commands'),
    /is no better/,
    {
      'hands-over-blindly': {
        what: 'A stalled leader hands over to a voter that has got no further',
        marks: { 'successor-is-ahead': '-1' },
      },
    },
  ),
  ...bugsFor(scenario('a stalled voter counts as down in membership changes'), /depends on a stalled voter/, {
    'stalled-voter-counts': {
      what: 'A membership change counts on a stalled voter for its quorum',
      marks: { 'stalled-voter-is-down': 'false' },
    },
  }),
  ...bugsFor(
    scenario('a paged follower with a full disk is stalled, not full'),
    /the majority refuses writes/,
    {
      'stalled-counts-as-full': {
        what: 'A node that cannot write a checkpoint reports its memory as full',
        marks: {
          'own-stall':
            '(this.stallDetector.stall && memory.report({ used: 1, limit: 1 }), this.stallDetector.stall)',
        },
      },
      'one-stall-holds-commands': {
        what: 'The leader holds commands back while any member is stalled',
        marks: { 'commands-are-held': 'this.bonds.entries().some(([key]) => replica.stalls.has(key))' },
      },
    },
  ),
];
