import type { Mutant } from './mutant.ts';

const COLLECTOR = 'packages/storage-chunks/src/collector.ts';
const SESSIONS = 'packages/core/src/client-session/session-table.ts';

/** Planted bugs that appear only when a limit is reached. With the default limits, no run would reach one. */
export const limits: readonly Mutant[] = [
  {
    id: 'collects-what-one-needs',
    of: 'H19',
    what: 'The collector ignores the parts that the oldest checkpoint needs',
    file: COLLECTOR,
    find: '    for (const root of kept) {',
    replace: '    for (const root of kept.slice(1)) {',
  },
  {
    id: 'forgotten-begins-again',
    of: 'H7',
    what: 'An expired session is reopened by a late copy of its first command',
    file: SESSIONS,
    find: '    this.#floor = Math.max(this.#floor, session.openedAt);\n',
    replace: '',
  },
  {
    id: 'room-for-runs-not-given-back',
    of: 'H20',
    what: 'Memory for entries that were read for a peer is not freed when the peer disconnects',
    file: 'packages/sync-kit/src/entries/entry-server.ts',
    find: '    for (const { bytes } of state.kept) this.#bytes -= bytes;\n',
    replace: '',
  },
];
