import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

const REUSED_BUFFERS_TEST = 'tooling/integration-tests/test/catch-up/reused-buffers.rest.test.ts';

/** Bugs in catch-up, and in changing the sync strategies of a running group. */
export const CATCH_UP_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a follower makes progress:/, {
    'never-asks-again': {
      what: 'H12: A session requests missing entries only once',
      seed: 4,
      file: 'packages/sync-kit/src/entries/entry-session.ts',
      find: '    fetcher.hedge();\n    fetcher.plan();',
      replace: '    if (requests.nextId === 1) fetcher.plan();',
    },
  }),
  ...bugsFor(simulate, /^no peer is blamed without cause:/, {
    'read-buffer-released-early': {
      what: 'A provider releases the buffers of a response before it has sent the response',
      seed: 1,
      file: 'packages/snapshot-sync/src/chunk-server.ts',
      find: '    state.reading -= 1;',
      replace: '    state.reading -= 1;\n    job.loan.release();',
    },
  }),
  ...bugsFor(REUSED_BUFFERS_TEST, /while it waits for compression/, {
    'queued-message-released-early': {
      what: 'A pooled message is released while it waits to be compressed',
      file: 'packages/raft/src/catch-up/sync-channel.ts',
      find: '    const release = retainBuffer(bytes);',
      replace: '    const release = retainBuffer(bytes);\n    release?.();',
    },
  }),
  ...bugsFor(REUSED_BUFFERS_TEST, /gets no reused buffer/, {
    'lends-to-anyone': {
      what: 'A plugin that never releases buffers receives a pooled one',
      marks: { 'lends-to-anyone': 'true' },
    },
  }),
  ...bugsFor(REUSED_BUFFERS_TEST, /finds and repairs/, {
    'serves-unchecked': {
      what: 'A provider serves chunks without checking them',
      marks: { 'serves-unchecked': 'true' },
    },
  }),
  ...bugsFor(simulate, /^byte budgets hold:/, {
    'session-holds-anything': {
      what: 'H20: A session buffers all responses without a limit',
      seed: 9,
      file: 'packages/sync-kit/src/run-assembler.ts',
      find: '    if (this.bytes + all <= this.#budgetBytes) return { items, bytes: all };',
      replace: '    if (this.bytes >= 0) return { items, bytes: all };',
      also: [
        {
          file: 'packages/sync-kit/src/entries/fetcher.ts',
          find: '    return bytes <= settings.windowBytes ||',
          replace: '    return bytes > 0 ||',
        },
      ],
    },
  }),
  ...bugsFor(
    'packages/sync-kit/test/entry-server.test.ts',
    /free their memory for other peers once it is gone/,
    {
      'room-for-runs-not-given-back': {
        what: 'H20: Memory for entries that were read for a peer is not freed when the peer disconnects',
        file: 'packages/sync-kit/src/entries/entry-server.ts',
        find: '    for (const { bytes } of state.kept) this.#replyBytes -= bytes;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/replication/replication.test.ts',
    /makes every log of Raft’s figure 7 match the leader’s/,
    {
      'asked-once-where-it-joins': {
        what: 'H11: A leader does not repeat a probe that gets no reply',
        file: 'packages/raft/src/engine/replication/replication.ts',
        find: '      else progress.probeIndex = null;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor('packages/raft/test/engine/sync-session/catch-up.test.ts', /holds elections during a session/, {
    'silent-while-syncing': {
      what: 'H11: A node starts no election during a sync session, or after one',
      file: 'packages/raft/src/engine/elections/election.ts',
      find: '  if (!mayLead ||',
      replace: '  if (core.syncSessionCount > 0 || !mayLead ||',
    },
  }),
  ...bugsFor(
    'packages/sync-kit/test/intake.test.ts',
    /responses to an older session are ignored without blame/,
    {
      'runs-of-an-older-session': {
        what: 'H17: A response to an older session is accepted by the current one',
        file: 'packages/sync-kit/src/entries/intake.ts',
        find: '  if (message.nonce !== episode.nonce) return;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/snapshot-sync/test/hazards.rest.test.ts',
    /that answer an older session late are not blamed by a session that asked another peer/,
    {
      'chunks-of-an-older-session': {
        what: 'H17: Chunks that an older session requested are accepted by the current one',
        file: 'packages/snapshot-sync/src/chunk-fetcher.ts',
        find: 'message.nonce === this.#nonce ? this.#requests.find(message.id) : undefined;',
        replace: 'this.#requests.find(message.id);',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/sync-session/catch-up.test.ts',
    /buffers the leader’s entries only up to its limit/,
    {
      'keeps-whatever-comes': {
        what: "H20: A leader's entries during a session are sent and buffered without a limit",
        file: 'packages/raft/src/engine/sync-session/session.ts',
        find: '    if (buffered.bytes + entryMemoryBytes(entry) > core.options.maxInflightBytes) break;\n',
        replace: '',
        also: [
          {
            file: 'packages/raft/src/engine/replication/replication.ts',
            find: '    progress.inflightBytes < core.options.maxInflightBytes &&\n',
            replace: '',
          },
        ],
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/sync-session/catch-up.test.ts',
    /refuses genuine entries of a deposed leader/,
    {
      'terms-not-looked-up': {
        what: "H44: A session's entries are accepted without checking the leader's term table",
        file: 'packages/raft/src/engine/sync-session/session-requests.ts',
        find: '    if (term !== entry.term)\n',
        replace: '    if (entry.index <= session.end.index && term !== entry.term)\n',
        also: [
          {
            file: 'packages/raft/src/catch-up/session-writes.ts',
            find: '    if (term !== entry.term) throw this.#wrongTermError(entry.index, entry.term, term);',
            replace: '',
          },
        ],
      },
    },
  ),
  ...bugsFor(
    'tooling/integration-tests/test/plugins/changed-strategies.test.ts',
    /is refused if it adds one, and continues with namedBy/,
    {
      'named-by-ignored': {
        what: 'The group id is derived from the current strategies although `namedBy` is given',
        file: 'packages/raft/src/api/join-options.ts',
        find: '(namedBy ?? sync).map(',
        replace: 'sync.map(',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/catch-up/changed-strategies.test.ts',
    /does not delay catching up if the peer's has another signature/,
    {
      'strategy-signature-ignored': {
        what: 'Two strategies with one name and different signatures exchange messages',
        file: 'packages/raft/src/catch-up/peer-versions.ts',
        find: ': signature === own.signature;',
        replace: ': true;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/catch-up/changed-strategies.test.ts',
    /returns to a strategy of the leader/,
    {
      'unserved-strategy-kept': {
        what: 'After its other strategies have failed once, a node waits for a strategy that no peer serves',
        file: 'packages/raft/src/catch-up/catch-up.ts',
        find: 'this.#strategies.some(leaderServes)',
        replace: 'this.#strategyOrder.slice(this.#nextStrategyIndex).some(leaderServes)',
      },
    },
  ),
];
