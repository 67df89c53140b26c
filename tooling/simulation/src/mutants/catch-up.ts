import type { Mutant } from './mutant.ts';

/** Planted bugs in catch-up. */
export const catchUp: readonly Mutant[] = [
  {
    id: 'asked-once-where-it-joins',
    of: 'H11',
    what: 'A leader does not repeat a probe that gets no reply',
    file: 'packages/raft/src/engine/replication.ts',
    find: '      else progress.asked = null;\n',
    replace: '',
  },
  {
    id: 'silent-while-syncing',
    of: 'H11',
    what: 'A node that has caught up once never starts an election again',
    file: 'packages/raft/src/engine/election.ts',
    find: '  if (!mayLead || core.disk.full || diskIsStalled(core)) {',
    replace: '  if (core.sessions > 0 || !mayLead || core.disk.full || diskIsStalled(core)) {',
  },
  {
    id: 'never-asks-again',
    of: 'H12',
    what: 'A session requests missing entries only once',
    file: 'packages/sync-kit/src/entries/entry-session.ts',
    find: '    fetcher.hedge();\n    fetcher.plan();',
    replace: '    if (requests.nextId === 1) fetcher.plan();',
  },
  {
    id: 'runs-of-an-older-session',
    of: 'H17',
    what: 'A response to an older session is accepted by the current one',
    file: 'packages/sync-kit/src/entries/intake.ts',
    find: '  if (message.nonce !== episode.nonce) return;\n',
    replace: '',
  },
  {
    id: 'parts-of-an-older-session',
    of: 'H17',
    what: 'Parts that an older session requested are accepted by the current one',
    file: 'packages/snapshot-sync/src/part-fetcher.ts',
    find: 'message.nonce === this.#nonce ? this.#requests.find(message.id) : undefined;',
    replace: 'this.#requests.find(message.id);',
  },
  {
    id: 'session-holds-anything',
    of: 'H20',
    what: 'A session buffers all responses without a limit',
    file: 'packages/sync-kit/src/run-assembler.ts',
    find: '    if (this.bytes + all <= this.#budget) return { items, bytes: all };',
    replace: '    if (this.bytes >= 0) return { items, bytes: all };',
    also: [
      {
        file: 'packages/sync-kit/src/entries/fetcher.ts',
        find: '    return bytes <= settings.windowBytes ||',
        replace: '    return bytes > 0 ||',
      },
    ],
  },
  {
    id: 'keeps-whatever-comes',
    of: 'H20',
    what: "A leader's entries during a session are sent and buffered without a limit",
    file: 'packages/raft/src/engine/session.ts',
    find: '    if (kept.bytes + entryMemoryBytes(entry) > core.options.maxInflightBytes) break;\n',
    replace: '',
    also: [
      {
        file: 'packages/raft/src/engine/replication.ts',
        find: '    progress.inflightBytes < core.options.maxInflightBytes &&\n',
        replace: '',
      },
    ],
  },
  {
    id: 'terms-not-looked-up',
    of: 'H44',
    what: "A session's entries are accepted without checking the leader's term table",
    file: 'packages/raft/src/engine/session-requests.ts',
    find: '    if (term !== entry.term)\n',
    replace: '    if (entry.index <= session.end.index && term !== entry.term)\n',
    also: [
      {
        file: 'packages/raft/src/catch-up/session-writes.ts',
        find: '    if (term !== entry.term) throw this.#wrongTerm(entry.index, entry.term, term);',
        replace: '',
      },
    ],
  },
];
