import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in appending, truncating and committing entries. */
export const REPLICATION_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^a leader commits by counting its own term only:/, {
    'older-term-by-counting': {
      what: 'H8: Entries of an older term are committed by counting',
      seed: 4,
      file: 'packages/raft/src/engine/replication/commit.ts',
      find: '  if (reached < core.termStart || reached <= core.commit) return;',
      replace: '  if (reached <= core.commit) return;',
    },
  }),
  ...bugsFor(simulate, /^the commit index stays within what a majority has on disk:/, {
    'commit-before-disk': {
      what: 'Raft §5.3: A leader counts entries that it has not written yet',
      seed: 4,
      file: 'packages/raft/src/engine/replication/commit.ts',
      find: '  const durable = core.disk.durable;',
      replace: '  const durable = core.log.last.index;',
    },
  }),
  ...bugsFor(simulate, /^state is on disk before messages that depend on it are sent:/, {
    'ack-before-disk': {
      what: 'H23: A follower acknowledges entries that it has not written yet',
      seed: 4,
      file: 'packages/raft/src/engine/replication/follower.ts',
      find: '  const match = Math.min(core.verified, core.disk.durable) as Index;\n  const answered',
      replace: '  const match = core.verified;\n  const answered',
    },
  }),
  ...bugsFor(simulate, /^a node stops for a reason:/, {
    'heartbeat-cuts': {
      what: "H22: A heartbeat truncates all entries beyond the leader's commit index",
      seed: 4,
      file: 'packages/raft/src/engine/replication/follower.ts',
      find: 'export function handleHeartbeat(core: Core, from: MemberKey, message: Heartbeat): void {\n  acceptLeader(core, from, message.term, message.logEnd);\n',
      replace:
        'export function handleHeartbeat(core: Core, from: MemberKey, message: Heartbeat): void {\n  acceptLeader(core, from, message.term, message.logEnd);\n  const cut = (Math.max(core.commit, message.commit) + 1) as Index;\n  if (cut <= core.log.last.index && core.session === null) stageTruncation(core, cut);\n',
    },
    'slabs-written-too-soon': {
      what: 'Raft §5.3: Memory that still holds entries of the window is reused',
      seed: 4,
      file: 'packages/raft/src/engine/log/frame-queue.ts',
      find: '    this.#firstSlabOffset += emptied * this.#slabBytes;\n',
      replace:
        '    this.#firstSlabOffset += emptied * this.#slabBytes;\n    this.#spareSlabs.push(...this.#slabs.slice(0, 1));\n',
    },
  }),
  ...bugsFor(
    'packages/raft/test/calls/command-pipeline.test.ts',
    /waits while the backlog is full, and keeps its order/,
    {
      'proposes-whatever-comes': {
        what: 'H52: A leader accepts commands however far its log is ahead of the commit index',
        file: 'packages/raft/src/calls/proposals.ts',
        find: '    const { capacity } = this.#backlog;\n',
        replace: '    const capacity = { entries: MAX_BATCH_ENTRIES, bytes: MAX_BATCH_BYTES };\n',
        also: [
          {
            file: 'packages/raft/src/calls/forwarded-queue.ts',
            find: '(!this.isEmpty && !hasCapacity(this.#backlog.capacity));',
            replace: 'limits.maxPendingBytes < 0;',
          },
        ],
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/sync-session/checkpoints.test.ts',
    /keeps what it acknowledged beyond the checkpoint/,
    {
      'commit-unverified': {
        what: "H1: A follower applies entries up to the commit index that may be a deposed leader's",
        file: 'packages/raft/src/engine/replication/commit.ts',
        find: '  const index = Math.min(core.matchedCommit, core.verified, core.disk.durable) as Index;',
        replace:
          '  const index = Math.min(core.leaderCommit, core.log.last.index, core.disk.durable) as Index;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/replication/commit.test.ts',
    /an older term’s entry on a majority can still be replaced/,
    {
      'verified-by-the-last-leader': {
        what: 'H1: A match with the previous leader counts for the next one',
        file: 'packages/raft/src/engine/elections/election.ts',
        find: '    core.verified = Math.max(core.commit, core.log.base.index, fetched) as Index;\n',
        replace: '',
      },
      'divergent-suffix-kept': {
        what: 'H1: An entry with another term at the same index is treated as the same entry',
        marks: { 'held-term': 'entry.term', 'term-before-new': 'before.term' },
      },
      'no-join-check': {
        what: 'Raft §5.3: Entries are appended without checking their predecessor',
        file: 'packages/raft/src/engine/replication/follower.ts',
        find: '  if (core.log.termAt(prev.index) === prev.term) return null;\n',
        replace: '  if (core.log.termAt(prev.index) !== undefined) return null;\n',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/disk.test.ts',
    /a completion vouches for nothing that was truncated since the write was submitted/,
    {
      'stale-completion': {
        what: 'H38: A late completion vouches for entries that overwrote its own',
        file: 'packages/raft/src/engine/persistence.ts',
        find: '  for (const write of core.disk.pending)\n    if (write.provesDurableThrough > kept) write.provesDurableThrough = kept;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/disk.test.ts',
    /a truncation lowers the durable index immediately, although the disk still has the entries/,
    {
      'cut-stays-durable': {
        what: 'H38: Truncated entries still count as durable',
        file: 'packages/raft/src/engine/persistence.ts',
        find: '  if (core.disk.durable > kept) core.disk.durable = kept;\n',
        replace: '',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/replication/replication.test.ts',
    /tolerates a duplicate append, and a late one/,
    {
      'cut-without-proof': {
        what: 'H36: Matching entries are truncated, and fetched from the leader again',
        marks: { 'held-term': 'undefined' },
      },
    },
  ),
];
