import { type Bug, bugsFor } from '@smalti/simulation/bug';

/** Bugs in the handling of a log store that completes its writes out of order. */
export const BUGS: readonly Bug[] = bugsFor(
  async (seed) => (await import('./run.ts')).run(seed),
  /lacks \d+, acknowledged/,
  {
    'completion-passed-on-early': {
      what: 'A write that completes before an earlier one counts as proof that both are on disk',
      file: 'packages/raft/src/checked/checked-log-store.ts',
      find: 'write.call([batch], inOrder(done))',
      replace: 'write.call([batch], done)',
    },
  },
);
