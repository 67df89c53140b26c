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
];
