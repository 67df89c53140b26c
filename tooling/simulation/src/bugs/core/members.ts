import { type Bug, bugsFor } from '../bug.ts';
import { simulate } from './simulate.ts';

/** Bugs in quorums and membership changes. */
export const MEMBERSHIP_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^the commit index stays within what a majority has on disk:/, {
    'learners-commit': {
      what: 'H4: Learners are counted for commits',
      seed: 9,
      file: 'packages/raft/src/engine/replication/commit.ts',
      find: 'quorumIndex(core.log.configuration, matchOf)',
      replace:
        'quorumIndex({ ...core.log.configuration, voters: [...core.log.configuration.voters, ...core.log.configuration.learners] }, matchOf)',
    },
  }),
  ...bugsFor(simulate, /^one membership change at a time:/, {
    'change-before-own-commit': {
      what: 'Raft §6: A leader changes the members before it has committed anything of its own term',
      seed: 10,
      file: 'packages/raft/src/engine/membership/reconfiguration.ts',
      find: '  if (core.commit < core.termStart) {',
      replace: '  if (core.termStart < 0) {',
    },
    'voters-without-a-joint-step': {
      what: 'Raft §6: Any change of voters is made in one step',
      seed: 4,
      file: 'packages/raft/src/engine/membership/membership.ts',
      find: '  return sameVoters(from, target) ? target : { ...target, outgoing: from.voters };',
      replace: '  return sameVoters(from, target) ? target : { ...target, outgoing: [] };',
    },
  }),
  ...bugsFor(simulate, /^joint configurations are left in time:/, {
    'joint-for-ever': {
      what: 'Raft §6: A joint configuration is never left',
      seed: 4,
      file: 'packages/raft/src/engine/membership/reconfiguration.ts',
      find: '    appendConfiguration(core, leaveJoint(configuration));\n    return;',
      replace: '    return;',
    },
  }),
  ...bugsFor(simulate, /^a standalone component keeps its contract:/, {
    'cut-change-stays-in-force': {
      what: 'Raft §6: A change that was truncated from the log stays in force',
      seed: 32,
      file: 'packages/core/src/building-blocks/storage/log-index.ts',
      find: 'filter((brought) => brought.index < from)',
      replace: 'filter((brought) => brought.index <= this.last.index)',
    },
  }),
  ...bugsFor(simulate, /^liveness:/, {
    'removed-are-not-told': {
      what: 'H33: A node that was removed is not notified',
      seed: 13,
      file: 'packages/raft/src/engine/membership/reconfiguration.ts',
      find: "  send(core, to, { type: 'removed', term: core.term, at: core.log.configurationIndex });",
      replace:
        "  if (core.round < 0) send(core, to, { type: 'removed', term: core.term, at: core.log.configurationIndex });",
    },
    'moves-in-silence': {
      what: 'H51: A member does not announce its new address',
      seed: 4,
      file: 'packages/raft/src/members/joiner.ts',
      find: '    if (transport.hasMovedFrom?.(listed)) return view.leader !== null;',
      replace: "    if (transport.hasMovedFrom?.(listed)) return listed === '';",
    },
  }),
];
