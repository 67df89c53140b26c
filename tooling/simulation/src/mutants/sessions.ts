import type { Mutant } from './mutant.ts';

const TABLE = 'packages/core/src/client-session/session-table.ts';
const COMMANDS = 'packages/raft/src/calls/commands.ts';

/** Planted bugs in client sessions, which give commands exactly-once semantics. */
export const sessions: readonly Mutant[] = [
  {
    id: 'copies-applied',
    of: 'H7',
    what: 'A sequence number that was already applied is applied again',
    file: TABLE,
    find: '  if (sequence === session.next) return NEXT;',
    replace: '  if (sequence <= session.next) return NEXT;',
  },
  {
    id: 'out-of-order-accepted',
    of: 'H7',
    what: 'A sequence number is accepted although lower ones are missing',
    file: TABLE,
    find: '  if (sequence === session.next) return NEXT;',
    replace: '  if (sequence >= session.next) {\n    session.next = sequence;\n    return NEXT;\n  }',
  },
  {
    id: 'reply-of-another-number',
    of: 'H7',
    what: 'The result of a command is stored under the next sequence number',
    file: 'packages/core/src/client-session/open-session.ts',
    find: '(this.next - sequence);',
    replace: '(this.next - sequence) - 1;',
  },
  {
    id: 'forgets-by-the-local-clock',
    of: 'H18',
    what: 'A replica expires a session by its own clock',
    file: TABLE,
    find: '      if (this.#time - idle.used <= SESSION_IDLE_MS) return;',
    replace: '      if (performance.now() % 50 > 1) return;',
  },
  {
    id: 'sent-again-under-a-new-number',
    of: 'H7',
    what: 'A command that may have arrived is resent under another sequence number',
    file: COMMANDS,
    find: '      request.copies = true;',
    replace:
      '      request.copies = true;\n      request.session?.leave(request, request.sequence);\n      if (request.commands.length > 0) request.envelopes = [];',
  },
  {
    id: 'given-up-without-a-fill',
    of: 'H7',
    what: 'The sequence number of an abandoned command is never filled',
    file: COMMANDS,
    find: '    if (!this.#replaceWithFill(request)) {',
    replace: "    if (request.state === 'queued' || !this.#replaceWithFill(request)) {",
  },
  {
    id: 'forgotten-though-it-may-begin',
    of: 'H6',
    what: 'A session that has not begun yet is treated as expired',
    file: COMMANDS,
    find: '    if (own !== null && (own.hasBegun || opening !== null)) {',
    replace: '    if (own !== null) {',
  },
];
