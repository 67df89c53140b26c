import type { Mutant } from './mutant.ts';

const COMMIT = {
  file: 'packages/raft/src/engine/commit.ts',
  find: 'quorumIndex(core.log.configuration, matchOf)',
} as const;

const VOTES = {
  file: 'packages/raft/src/engine/election.ts',
  find: '  if (hasQuorum(configuration, sure) || neededBy(core).every(any)) {',
} as const;

/** Planted bugs in quorums and membership changes. */
export const members: readonly Mutant[] = [
  {
    id: 'commit-by-the-new-voters',
    of: 'H4',
    what: 'During a change of voters, the new voters alone commit',
    ...COMMIT,
    replace: 'quorumIndex({ ...core.log.configuration, outgoing: [] }, matchOf)',
  },
  {
    id: 'commit-by-the-old-voters',
    of: 'H4',
    what: 'A change takes effect only when it is committed: until then the old voters commit',
    ...COMMIT,
    replace: 'quorumIndex((core.log.since(core.commit)[0] ?? core.log).configuration, matchOf)',
  },
  {
    id: 'elected-by-the-new-voters',
    of: 'H4',
    what: 'During a change of voters, the new voters alone elect',
    ...VOTES,
    replace: '  if (hasQuorum({ ...configuration, outgoing: [] }, sure) || neededBy(core).every(any)) {',
  },
  {
    id: 'elected-by-the-old-voters',
    of: 'H4',
    what: 'During a change of voters, the old voters alone elect',
    ...VOTES,
    replace:
      '  const old = { ...configuration, voters: configuration.outgoing, outgoing: [] };\n  if (hasQuorum(old.voters.length > 0 ? old : configuration, sure) || neededBy(core).every(any)) {',
  },
  {
    id: 'learners-commit',
    of: 'H4',
    what: 'Learners are counted for commits',
    ...COMMIT,
    replace:
      'quorumIndex({ ...core.log.configuration, voters: [...core.log.configuration.voters, ...core.log.configuration.learners] }, matchOf)',
  },
  {
    id: 'learners-campaign',
    of: 'H4',
    what: 'Learners hold elections too',
    file: 'packages/raft/src/engine/core.ts',
    find: '.some(({ configuration }) => isVoter(configuration, core.options.self));',
    replace:
      '.some(({ configuration: { voters, outgoing, learners } }) => isVoter({ voters: [...voters, ...learners], outgoing, learners }, core.options.self));',
  },
  {
    id: 'leader-counts-itself',
    of: 'Raft §6',
    what: 'A leader counts itself although it is no longer a voter',
    ...COMMIT,
    replace:
      "quorumIndex({ ...core.log.configuration, voters: [...core.log.configuration.voters.filter((member) => member.id !== self.split('@')[0]), { id: self.split('@')[0], incarnation: self.split('@')[1] } as never] }, matchOf)",
  },
  {
    id: 'two-changes-at-once',
    of: 'Raft §6',
    what: 'A change begins while another is in progress',
    file: 'packages/raft/src/engine/reconfiguration.ts',
    find: '  if (isJoint(configuration) || configurationIndex > core.commit) {',
    replace: '  if (configurationIndex < 0) {',
  },
  {
    id: 'change-before-own-commit',
    of: 'Raft §6',
    what: 'A leader changes the members before it has committed anything of its own term',
    file: 'packages/raft/src/engine/reconfiguration.ts',
    find: '  if (core.commit < core.termStart) {',
    replace: '  if (core.termStart < 0) {',
  },
  {
    id: 'voters-without-a-joint-step',
    of: 'Raft §6',
    what: 'Any change of voters is made in one step',
    file: 'packages/raft/src/engine/membership.ts',
    find: '  return sameVoters(from, target) ? target : { ...target, outgoing: from.voters };',
    replace: '  return sameVoters(from, target) ? target : { ...target, outgoing: [] };',
  },
  {
    id: 'joint-for-ever',
    of: 'Raft §6',
    what: 'A joint configuration is never left',
    file: 'packages/raft/src/engine/reconfiguration.ts',
    find: '    appendConfiguration(core, leaving(configuration));\n    return;',
    replace: '    return;',
  },
  {
    id: 'settled-for-good',
    of: 'Raft §6',
    what: 'A leader that returns to a joint configuration mistakes it for the one that it had left',
    file: 'packages/raft/src/engine/election.ts',
    find: '  core.settled = 0 as Index;\n',
    replace: '',
  },
  {
    id: 'cut-change-stays-in-force',
    of: 'Raft §6',
    what: 'A change that was truncated from the log stays in force',
    file: 'packages/core/src/storage/log-index.ts',
    find: 'filter((brought) => brought.index < from)',
    replace: 'filter((brought) => brought.index <= this.last.index)',
  },
  {
    id: 'removed-are-not-told',
    of: 'H33',
    what: 'A node that was removed is not notified',
    file: 'packages/raft/src/engine/reconfiguration.ts',
    find: "  send(core, to, { type: 'removed', term: core.term, at: core.log.configurationIndex });",
    replace:
      "  if (core.round < 0) send(core, to, { type: 'removed', term: core.term, at: core.log.configurationIndex });",
  },
  {
    id: 'joins-by-an-old-request',
    of: 'H53',
    what: 'A node is added whenever its join request arrives, even if it was removed since it asked',
    file: 'packages/raft/src/engine/reconfiguration.ts',
    find: '  const late = asOf === undefined ? null : lateFor(core, changes, asOf);',
    replace: '  const late = asOf === undefined || asOf >= 0 ? null : lateFor(core, changes, asOf);',
  },
  {
    id: 'removed-before-it-knew',
    of: 'H53',
    what: 'A node that was removed while it caught up asks to be added again',
    file: 'packages/raft/src/engine/own-request.ts',
    find: '  if (log.everNamed(key, at)) {',
    replace: '  if (asOf < 0) {',
  },
  {
    id: 'moves-in-silence',
    of: 'H51',
    what: 'A member does not announce its new address',
    file: 'packages/raft/src/members/joiner.ts',
    find: '    if (transport.hasMovedFrom?.(listed)) return view.leader !== null;',
    replace: "    if (transport.hasMovedFrom?.(listed)) return listed === '';",
  },
];
