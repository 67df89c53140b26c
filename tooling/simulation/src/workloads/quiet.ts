import type { Workload } from './workload.ts';

/** Somebody writes to the other group on the same nodes, now and then. */
export const quiet: Workload = {
  name: 'quiet group',
  onlyIf: ({ quiet = false }) => quiet,
  everyMs: [100, 2_000],
  act: ({ world }) => world.quiet?.write(),
};
