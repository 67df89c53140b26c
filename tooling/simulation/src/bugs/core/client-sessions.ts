import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in the outcomes that clients receive, and in the sessions that apply a command exactly once. */
export const CLIENT_SESSION_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^answers are honest:/, {
    'unknown-said-not-applied': {
      what: 'H6: A command that may have arrived is reported as not applied',
      seed: 5,
      file: 'packages/raft/src/calls/request.ts',
      find: "  return request.state === 'queued' && !request.mayHaveCopyInFlight ? 'not-applied' : 'unknown';",
      replace: "  return request.state === 'done' ? 'unknown' : 'not-applied';",
    },
    'out-of-order-accepted': {
      what: 'H7: A sequence number is accepted although lower ones are missing',
      seed: 16,
      file: 'packages/raft/src/client-sessions/session-table.ts',
      find: '  if (sequence === session.next) return NEXT_VERDICT;',
      replace:
        '  if (sequence >= session.next) {\n    session.next = sequence;\n    return NEXT_VERDICT;\n  }',
    },
    'reply-of-another-number': {
      what: 'H7: The result of a command is stored under the next sequence number',
      seed: 9,
      file: 'packages/raft/src/client-sessions/open-session.ts',
      find: '(this.next - sequence);',
      replace: '(this.next - sequence) - 1;',
    },
  }),
  ...bugsFor(simulate, /^every replica applies the same commands:/, {
    'copies-applied': {
      what: 'H7: A sequence number that was already applied is applied again',
      seed: 9,
      file: 'packages/raft/src/client-sessions/session-table.ts',
      find: '  if (sequence === session.next) return NEXT_VERDICT;',
      replace: '  if (sequence <= session.next) return NEXT_VERDICT;',
    },
    'sent-again-under-a-new-number': {
      what: 'H7: A command that may have arrived is resent under another sequence number',
      seed: 9,
      file: 'packages/raft/src/calls/commands.ts',
      find: '      request.mayHaveCopyInFlight = true;',
      replace:
        '      request.mayHaveCopyInFlight = true;\n      request.session?.removeWaiter(request, request.sequence);\n      if (request.commands.length > 0) request.envelopes = [];',
    },
  }),
  ...bugsFor(simulate, /^a state equals the result of replay:/, {
    'forgets-by-the-local-clock': {
      what: 'H18: A replica expires a session by its own clock',
      seed: 9,
      file: 'packages/raft/src/client-sessions/session-table.ts',
      find: '      if (this.#time - idle.used <= SESSION_IDLE_MS) return;',
      replace: '      if ((globalThis.sweeps = (globalThis.sweeps ?? 0) + 1) % 50 > 0) return;',
    },
  }),
];
