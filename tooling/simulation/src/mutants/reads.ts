import type { Mutant } from './mutant.ts';

/** Planted bugs in linearizable reads. */
export const reads: readonly Mutant[] = [
  {
    id: 'ready-without-a-leader',
    of: 'H34',
    what: 'A node that has lost its leader still reports ready',
    file: 'packages/raft/src/status/node-state.ts',
    find: '    if (leader === null) this.setOnline(false);\n',
    replace: '',
  },
  {
    id: 'online-before-own-commit',
    of: 'Raft §8',
    what: 'A node is online before its leader knows the commit index',
    file: 'packages/raft/src/status/node-state.ts',
    find: ' && term >= this.#leader.term',
    replace: '',
  },
  {
    id: 'given-up-reads-wait-on',
    of: 'H20',
    what: 'A read that was not confirmed in time counts as pending forever',
    file: 'packages/raft/src/calls/reads.ts',
    find: '      this.#open.delete(read);\n',
    replace: '      if (read.confirmed) this.#open.delete(read);\n',
  },
  {
    id: 'read-unconfirmed',
    of: 'H9',
    what: 'A leader answers strong reads without asking whether it still leads',
    file: 'packages/raft/src/engine/reads.ts',
    find: '  if (!hasQuorum(core.log.configuration, answered)) return;\n',
    replace: '  if (!hasQuorum(core.log.configuration, () => answered(self))) return;\n',
  },
  {
    id: 'read-by-an-old-round',
    of: 'H9',
    what: 'Rounds of heartbeats that began up to a second before the read confirm it',
    file: 'packages/raft/src/engine/reads.ts',
    find: '    round: core.round + 1,',
    replace: '    round: core.round - 8,',
  },
  {
    id: 'read-before-own-commit',
    of: 'H9',
    what: 'A new leader answers before it knows the commit index',
    file: 'packages/raft/src/engine/reads.ts',
    find: '  if (core.commit < core.termStart) return false;\n',
    replace: '',
  },
  {
    id: 'read-before-apply',
    of: 'H9',
    what: 'A read is answered before its read index is applied',
    file: 'packages/raft/src/calls/reads.ts',
    find: '    if (index <= this.#context.applied().index) this.#confirm(reads);\n    else this.#ahead.push({ index, reads });',
    replace: '    if (index >= 0) this.#confirm(reads);\n    else this.#ahead.push({ index, reads });',
  },
  {
    id: 'reply-to-another-read',
    of: 'H13',
    what: 'Any reply is treated as the reply to the latest request',
    file: 'packages/raft/src/engine/reads.ts',
    find: '  const asked = core.reads.remote.get(message.id);\n',
    replace:
      '  message = { ...message, id: [...core.reads.remote.keys()].at(-1) ?? message.id };\n  const asked = core.reads.remote.get(message.id);\n',
  },
];
