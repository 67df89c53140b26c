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
      seed: 6,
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
  ...bugsFor(
    'packages/raft/test/engine/elections/doubt.test.ts',
    /recovers them from a former voter, if it lost that voter’s demotion/,
    {
      'commit-by-the-new-voters': {
        what: 'H4: During a change of voters, the new voters alone commit',
        file: 'packages/raft/src/engine/replication/commit.ts',
        find: 'quorumIndex(core.log.configuration, matchOf)',
        replace: 'quorumIndex({ ...core.log.configuration, outgoing: [] }, matchOf)',
      },
    },
  ),
  ...bugsFor('packages/raft/test/scenarios/scenarios.test.ts', /confchange-add-one\.txt/, {
    'commit-by-the-old-voters': {
      what: 'H4: A change takes effect only when it is committed: until then the old voters commit',
      file: 'packages/raft/src/engine/replication/commit.ts',
      find: 'quorumIndex(core.log.configuration, matchOf)',
      replace:
        'quorumIndex((core.log.configurationsSince(core.commit)[0] ?? core.log).configuration, matchOf)',
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/membership/membership.test.ts',
    /is succeeded by that node, although it is being removed, until the others have the entry/,
    {
      'elected-by-the-new-voters': {
        what: 'H4: During a change of voters, the new voters alone elect',
        marks: { 'quorum-of-votes': 'hasQuorum({ ...core.log.configuration, outgoing: [] }, isSure)' },
      },
    },
  ),
  ...bugsFor('packages/raft/test/scenarios/scenarios.test.ts', /confchange-joint-crash\.txt/, {
    'elected-by-the-old-voters': {
      what: 'H4: During a change of voters, the old voters alone elect',
      marks: {
        'quorum-of-votes':
          '(({ voters, outgoing }) => hasQuorum({ voters: outgoing.length > 0 ? outgoing : voters, outgoing: [], learners: [] }, isSure))(core.log.configuration)',
      },
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/membership/membership.test.ts',
    /a removed node is notified even if its log has a later change that was never committed/,
    {
      'learners-campaign': {
        what: 'H4: Learners hold elections too',
        file: 'packages/raft/src/engine/state/core.ts',
        find: '.some(({ configuration }) => isVoter(configuration, core.options.self));',
        replace:
          '.some(({ configuration: { voters, outgoing, learners } }) => isVoter({ voters: [...voters, ...learners], outgoing, learners }, core.options.self));',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/replication/commit.test.ts',
    /does not count a leader that no longer votes/,
    {
      'leader-counts-itself': {
        what: 'Raft §6: A leader counts itself although it is no longer a voter',
        file: 'packages/raft/src/engine/replication/commit.ts',
        find: 'quorumIndex(core.log.configuration, matchOf)',
        replace:
          "quorumIndex({ ...core.log.configuration, voters: [...core.log.configuration.voters.filter((member) => member.id !== self.split('@')[0]), { id: self.split('@')[0], incarnation: self.split('@')[1] } as never] }, matchOf)",
      },
    },
  ),
  ...bugsFor('packages/raft/test/scenarios/scenarios.test.ts', /confchange-add-two-auto\.txt/, {
    'two-changes-at-once': {
      what: 'Raft §6: A change begins while another is in progress',
      file: 'packages/raft/src/engine/membership/reconfiguration.ts',
      find: '  if (isJoint(configuration) || configurationIndex > core.commit) {',
      replace: '  if (configurationIndex < 0) {',
    },
  }),
  ...bugsFor('packages/raft/test/scenarios/scenarios.test.ts', /confchange-leader-returns\.txt/, {
    'settled-for-good': {
      what: 'Raft §6: A leader that returns to a joint configuration mistakes it for the one that it had left',
      file: 'packages/raft/src/engine/elections/election.ts',
      find: '  core.handledConfigurationIndex = 0 as Index;\n',
      replace: '',
    },
  }),
  ...bugsFor(
    'packages/raft/test/engine/membership/join-request.test.ts',
    /a leader re-adds a node for an operator, but not for a node that is unaware of its removal/,
    {
      'joins-by-an-old-request': {
        what: 'H53: A node is added whenever its join request arrives, even if it was removed since it asked',
        file: 'packages/raft/src/engine/membership/reconfiguration.ts',
        find: '  const late = asOf === undefined ? null : refuseStaleJoin(core, changes, asOf);',
        replace:
          '  const late = asOf === undefined || asOf >= 0 ? null : refuseStaleJoin(core, changes, asOf);',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/membership/join-request.test.ts',
    /is refused if it was removed, even if it asked earlier or was not notified/,
    {
      'removed-before-it-knew': {
        what: 'H53: A node that was removed while it caught up asks to be added again',
        file: 'packages/raft/src/engine/membership/join-request.ts',
        find: '  if (log.wasEverMember(key, at)) {',
        replace: '  if (asOf < 0) {',
      },
    },
  ),
];
