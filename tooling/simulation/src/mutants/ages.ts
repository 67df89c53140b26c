import type { Mutant } from './mutant.ts';

/** Planted bugs in group time, the reported age of reads, and leader leases. */
export const ages: readonly Mutant[] = [
  {
    id: 'time-by-one-clock',
    of: 'H18',
    what: 'A leader takes group time from its own clock only',
    file: 'packages/raft/src/engine/group-time.ts',
    find: '    return reported === null ? own : (reported ?? Number.NEGATIVE_INFINITY);',
    replace: '    return reported === null ? own : own;',
  },
  {
    id: 'age-from-the-answer',
    of: 'H34',
    what: 'A follower counts the age of its state from the reply, not from its request',
    file: 'packages/raft/src/engine/reads.ts',
    find: '  noteFresh(core, asked, message.index);\n',
    replace: '  noteFresh(core, core.now, message.index);\n',
  },
  {
    id: 'age-of-what-is-not-applied',
    of: 'H34',
    what: 'A node counts unapplied entries as part of its state',
    file: 'packages/raft/src/status/age.ts',
    find: '    if (fresh.index <= applied) {\n',
    replace: '    if (fresh.index <= applied + 1_000) {\n',
  },
  {
    id: 'age-from-the-heartbeat',
    of: 'H34',
    what: 'A follower counts from the receipt of a round, which began earlier',
    file: 'packages/raft/src/engine/freshness.ts',
    find: '    noteFresh(core, known.at, message.leaderCommit);\n',
    replace: '    noteFresh(core, core.now, message.leaderCommit);\n',
  },
  {
    id: 'age-as-of-the-last-round',
    of: 'H34',
    what: 'A leader counts from the replies to a round, not from its start',
    file: 'packages/raft/src/engine/freshness.ts',
    find: '    noteFresh(core, next.at, next.index);\n',
    replace: '    noteFresh(core, core.now, next.index);\n',
  },
  {
    id: 'lease-too-long',
    of: 'H9',
    what: 'A lease lasts for longer than voters wait',
    file: 'packages/raft/src/engine/lease.ts',
    find: '  return core.now < lease.since + core.options.leaseMs;\n',
    replace: '  return core.now < lease.since + 8 * core.options.leaseMs;\n',
  },
];
