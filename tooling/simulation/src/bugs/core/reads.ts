import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in linearizable reads, group time, the reported age of reads, and leader leases. */
export const READ_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a ready node reports that it is ready:/, {
    'ready-without-a-leader': {
      what: 'H34: A node that has lost its leader still reports ready',
      seed: 4,
      file: 'packages/raft/src/status/node-state.ts',
      find: '    if (leader === null) this.setOnline(false);\n',
      replace: '',
    },
  }),
  ...bugsFor(simulate, /^a node that comes online has all committed entries:/, {
    'online-before-own-commit': {
      what: 'Raft §8: A node is online before its leader knows the commit index',
      seed: 6,
      file: 'packages/raft/src/status/node-state.ts',
      find: ' && term >= this.#leader.term',
      replace: '',
    },
  }),
  ...bugsFor(simulate, /^liveness:/, {
    'given-up-reads-wait-on': {
      what: 'H20: A read that was not confirmed in time counts as pending forever',
      seed: 4,
      file: 'packages/raft/src/calls/reads.ts',
      find: '      this.#pending.delete(read);\n',
      replace: '      if (read.confirmed) this.#pending.delete(read);\n',
    },
  }),
  ...bugsFor(simulate, /^an answer is no older than its reported age:/, {
    'read-before-apply': {
      what: 'H9: A read is answered before its read index is applied',
      seed: 4,
      file: 'packages/raft/src/calls/reads.ts',
      find: '    if (index <= this.#context.applied().index) this.#confirm(reads);\n    else this.#awaitingApply.push({ index, reads });',
      replace:
        '    if (index >= 0) this.#confirm(reads);\n    else this.#awaitingApply.push({ index, reads });',
    },
    'age-from-the-answer': {
      what: 'H34: A follower counts the age of its state from the reply, not from its request',
      seed: 3,
      file: 'packages/raft/src/engine/reads/reads.ts',
      find: '  recordStalenessBound(core, asked, message.index);\n',
      replace: '  recordStalenessBound(core, core.now, message.index);\n',
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /are not answered by a leader that is cut off/,
    {
      'read-unconfirmed': {
        what: 'H9: A leader answers strong reads without asking whether it still leads',
        file: 'packages/raft/src/engine/reads/reads.ts',
        find: '  if (!hasQuorum(core.log.configuration, answered)) return;\n',
        replace: '  if (!hasQuorum(core.log.configuration, () => answered(self))) return;\n',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /are not confirmed by an answer to an older round/,
    {
      'read-by-an-old-round': {
        what: 'H9: Rounds of heartbeats that began up to a second before the read confirm it',
        file: 'packages/raft/src/engine/reads/reads.ts',
        find: '    round: core.round + 1,',
        replace: '    round: core.round - 8,',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /wait until an entry of the leader’s own term is committed/,
    {
      'read-before-own-commit': {
        what: 'H9: A new leader answers before it knows the commit index',
        file: 'packages/raft/src/engine/reads/reads.ts',
        find: '  if (core.commit < core.termStart) return false;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /are not confirmed by the late reply to an earlier read/,
    {
      'reply-to-another-read': {
        what: 'H13: Any reply is treated as the reply to the latest request',
        file: 'packages/raft/src/engine/reads/reads.ts',
        find: '  const asked = core.reads.remote.get(message.id);\n',
        replace:
          '  message = { ...message, id: [...core.reads.remote.keys()].at(-1) ?? message.id };\n  const asked = core.reads.remote.get(message.id);\n',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /succeed at a retry if every reply takes longer/,
    {
      'slow-replies-starve-reads': {
        what: 'A follower gives up on each read before the reply of a slow leader arrives',
        file: 'packages/raft/src/engine/reads/reads.ts',
        find: 'reads.isSlow ? SLOW_REPLY_TIMEOUTS : 1',
        replace: 'reads.isSlow ? SLOW_REPLY_TIMEOUTS ** 0 : 1',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/time/group-time.test.ts',
    /is correct with one wrong clock, that of the leader/,
    {
      'time-by-one-clock': {
        what: 'H18: A leader takes group time from its own clock only',
        file: 'packages/raft/src/engine/time/group-time.ts',
        find: '    return reported === null ? own : (reported ?? Number.NEGATIVE_INFINITY);',
        replace: '    return reported === null ? own : own;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/status/staleness.test.ts',
    /is unknown until all that was committed at some moment is applied/,
    {
      'age-of-what-is-not-applied': {
        what: 'H34: A node counts unapplied entries as part of its state',
        file: 'packages/raft/src/status/staleness.ts',
        find: '    if (fresh.index <= applied) {\n',
        replace: '    if (fresh.index <= applied + 1_000) {\n',
      },
    },
  ),
  ...bugsFor('packages/raft/test/engine/reads/freshness.test.ts', /is never overestimated, in any history/, {
    'age-from-the-heartbeat': {
      what: 'H34: A follower counts from the receipt of a round, which began earlier',
      file: 'packages/raft/src/engine/reads/freshness.ts',
      find: '    recordStalenessBound(core, known.at, message.leaderCommit);\n',
      replace: '    recordStalenessBound(core, core.now, message.leaderCommit);\n',
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/reads/reads.test.ts',
    /are not answered by a leader that was stopped for three election timeouts/,
    {
      'age-as-of-the-last-round': {
        what: 'H34: A leader counts from the replies to a round, not from its start',
        file: 'packages/raft/src/engine/reads/freshness.ts',
        find: '    recordStalenessBound(core, next.at, next.index);\n',
        replace: '    recordStalenessBound(core, core.now, next.index);\n',
      },
    },
  ),
  ...bugsFor('packages/raft/test/scenarios/scenarios.test.ts', /lease\.txt/, {
    'lease-too-long': {
      what: 'H9: A lease lasts for longer than voters wait',
      file: 'packages/raft/src/engine/reads/lease.ts',
      find: '  return core.now < lease.since + core.options.leaseMs;\n',
      replace: '  return core.now < lease.since + 8 * core.options.leaseMs;\n',
    },
  }),
];
