import { type Bug, bugsFor } from '../bug.ts';
import { simulateSlowLoads } from './simulate.ts';

/** Bugs of a member that connects before it has loaded its checkpoint. */
export const LOADING_BUGS: readonly Bug[] = [
  ...bugsFor(simulateSlowLoads, /^a member without a state neither leads nor campaigns:/, {
    'loading-is-not-suspended': {
      what: 'A member campaigns, and may lead, while it loads its state',
      seed: 3,
      marks: { 'loading-suspends': 'false' },
    },
    'suspended-campaigns': {
      what: 'A suspended engine campaigns at its election timeout',
      seed: 3,
      marks: { 'suspended-does-not-campaign': 'false' },
    },
  }),
  ...bugsFor(simulateSlowLoads, /^a member without a state keeps its checkpoints and its log/, {
    'loading-reports-support': {
      what: 'A member reports the versions that it supports before it has loaded its state',
      seed: 5,
      marks: { 'loading-sends-no-report': 'false' },
    },
  }),
  ...bugsFor(simulateSlowLoads, /^no call is answered without a state:/, {
    'joined-without-a-state': {
      what: '`join` resolves while the state is still being loaded',
      seed: 3,
      marks: { 'join-awaits-state': 'null' },
    },
  }),
  ...bugsFor(simulateSlowLoads, /^a stop ends a load:/, {
    'load-ignores-the-signal': {
      what: 'A member goes on loading its state after the signal of `join` has aborted',
      seed: 3,
      marks: { 'signal-ends-load': 'undefined' },
    },
  }),
  ...bugsFor(simulateSlowLoads, /^a start does not depend on peers:/, {
    'dropped-load-never-resumes': {
      what: 'A member whose fetch is stuck never loads its own checkpoint',
      seed: 32,
      marks: { 'own-load-resumes': 'false' },
    },
  }),
];
