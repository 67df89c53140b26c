import type { Mutant } from './mutant.ts';

/** Planted bugs in appending to and truncating the log. */
export const logs: readonly Mutant[] = [
  {
    id: 'divergent-suffix-kept',
    of: 'H1',
    what: 'An entry with another term at the same index is treated as the same entry',
    file: 'packages/raft/src/engine/follower.ts',
    find: '      if (log.termAt(entry.index) === entry.term) continue;\n      stageTruncation(core, entry.index);',
    replace: '      continue;',
  },
  {
    id: 'cut-without-proof',
    of: 'H36',
    what: 'Matching entries are truncated, and fetched from the leader again',
    file: 'packages/raft/src/engine/follower.ts',
    find: '      if (log.termAt(entry.index) === entry.term) continue;\n      stageTruncation(core, entry.index);',
    replace: '      stageTruncation(core, entry.index);',
  },
  {
    id: 'heartbeat-cuts',
    of: 'H22',
    what: "A heartbeat truncates all entries beyond the leader's commit index",
    file: 'packages/raft/src/engine/follower.ts',
    find: 'export function handleHeartbeat(core: Core, from: MemberKey, message: Heartbeat): void {\n  acceptLeader(core, from, message.term, message.logEnd);\n',
    replace:
      'export function handleHeartbeat(core: Core, from: MemberKey, message: Heartbeat): void {\n  acceptLeader(core, from, message.term, message.logEnd);\n  const cut = (Math.max(core.commit, message.commit) + 1) as Index;\n  if (cut <= core.log.last.index && core.session === null) stageTruncation(core, cut);\n',
  },
  {
    id: 'slabs-written-too-soon',
    of: 'Raft §5.3',
    what: 'Memory that still holds entries of the window is reused',
    file: 'packages/raft/src/engine/frame-queue.ts',
    find: '    this.#slabsFrom += emptied * this.#slabBytes;\n',
    replace:
      '    this.#slabsFrom += emptied * this.#slabBytes;\n    this.#spare.push(...this.#slabs.slice(0, 1));\n',
  },
  {
    id: 'no-join-check',
    of: 'Raft §5.3',
    what: 'Entries are appended without checking their predecessor',
    file: 'packages/raft/src/engine/follower.ts',
    find: '  if (core.log.termAt(prev.index) === prev.term) return null;\n',
    replace: '  if (core.log.termAt(prev.index) !== undefined) return null;\n',
  },
];
