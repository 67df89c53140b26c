import type { Mutant } from './mutant.ts';

/** Planted bugs in the responses to clients. */
export const answers: readonly Mutant[] = [
  {
    id: 'unknown-said-not-applied',
    of: 'H6',
    what: 'A command that may have arrived is reported as not applied',
    file: 'packages/raft/src/calls/request.ts',
    find: "  return request.state === 'queued' && !request.copies ? 'not-applied' : 'unknown';",
    replace: "  return request.state === 'done' ? 'unknown' : 'not-applied';",
  },
  {
    id: 'waits-again-said-not-applied',
    of: 'H6',
    what: 'A command that waits to be resent is reported as not applied, although its first copy may be',
    file: 'packages/raft/src/calls/request.ts',
    find: "  return request.state === 'queued' && !request.copies ? 'not-applied' : 'unknown';",
    replace: "  return request.state === 'queued' ? 'not-applied' : 'unknown';",
  },
];
