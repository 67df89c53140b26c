import { type Bug, bugsFor } from '../bug.ts';
import { simulateSlowLoads } from './simulate.ts';

const DEFERRED_LOAD_TEST = 'tooling/integration-tests/test/catch-up/deferred-load.test.ts';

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
  ...bugsFor(DEFERRED_LOAD_TEST, /does not lead before it has its state/, {
    'leads-without-a-state': {
      what: 'A member without a state wins an election',
      marks: { 'loading-suspends': 'false' },
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/elections/step-down.test.ts',
    /a suspended node declines a transfer/,
    {
      'suspended-takes-over': {
        what: 'A suspended engine accepts a transfer of leadership',
        marks: { 'suspended-declines-transfer': 'false' },
      },
    },
  ),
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
  ...bugsFor('packages/raft/test/checkpoints/restore.test.ts', /defers a large load only if/, {
    'interrupted-install-is-deferred': {
      what: 'A member connects before it has finished an interrupted install',
      marks: { 'deferred-log-is-aligned': 'true' },
    },
  }),
  ...bugsFor(simulateSlowLoads, /^a start does not depend on peers:/, {
    'dropped-load-never-resumes': {
      what: 'A member whose fetch is stuck never loads its own checkpoint',
      seed: 32,
      marks: { 'own-load-resumes': 'false' },
    },
  }),
  ...bugsFor('packages/raft/test/checkpoints/deferred-load.test.ts', /dropped for the first fetch/, {
    'every-fetch-drops-the-load': {
      what: 'Each new fetch drops the load, so that a flapping link starves it',
      marks: { 'first-fetch-only': 'null' },
    },
  }),
  ...bugsFor(DEFERRED_LOAD_TEST, /drops the second load only for an install/, {
    'load-outlives-an-install': {
      what: 'The load of the own checkpoint goes on while a newer one is installed',
      marks: { 'install-drops-load': 'void 0' },
    },
  }),
  ...bugsFor(DEFERRED_LOAD_TEST, /skips a skipped command when it falls back/, {
    'fallback-applies-skipped': {
      what: 'A load that falls back to an older checkpoint misses the skips after it',
      marks: { 'fallback-finds-skips': 'done(null, undefined)' },
    },
  }),
];
