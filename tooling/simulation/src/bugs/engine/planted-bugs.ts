import { type Bug, bugsFor, type SeededRun } from '../bug.ts';

const ENGINE_DIR = 'packages/raft/src/engine';
const PERSISTENCE_FILE = `${ENGINE_DIR}/persistence.ts`;
const FOLLOWER_FILE = `${ENGINE_DIR}/replication/follower.ts`;
const ELECTION_FILE = `${ENGINE_DIR}/elections/election.ts`;
const FRESHNESS_FILE = `${ENGINE_DIR}/reads/freshness.ts`;
const SESSION_REQUESTS_FILE = `${ENGINE_DIR}/sync-session/session-requests.ts`;
const SESSION_STATE_FILE = `${ENGINE_DIR}/sync-session/session-state.ts`;

/** The Raft package cannot depend on this one, and does not export its test support. */
const loadSupport = (file: string) =>
  import(new URL(`../../../../../packages/raft/test/engine/support/${file}`, import.meta.url).href);

/** Runs a seed's random history with three nodes, and then with five. */
function historiesWith(options: object): SeededRun {
  return async (seed) => {
    const { Chaos } = await loadSupport('chaos.ts');
    for (const size of [3, 5]) new Chaos({ size, seed, ...options });
  };
}

function scenario(file: string, name: string): SeededRun {
  return async (seed) => void (await loadSupport(file))[name](seed);
}

const runHistories = historiesWith({});
/** These histories have heavy network faults, for bugs that need many faults during a sync session. */
const runRoughHistories = historiesWith({ rough: true, events: 200 });
const runCheckpointHistories = historiesWith({ checkpoints: true });

/**
 * Bugs in the Raft engine that the checker of its own tests must find, without any node around the engine.
 */
export const BUGS: readonly Bug[] = [
  ...bugsFor(runHistories, /on its disk/, {
    'vote-not-written': {
      what: 'H5: No write contains the vote',
      file: PERSISTENCE_FILE,
      find: 'vote: core.vote, commit: core.commit,',
      replace: 'vote: null, commit: core.commit,',
      symptom: /on its disk it votes null/,
    },
    'outbox-does-not-wait': {
      what: 'H5: A message is sent before its term and vote are on disk',
      file: PERSISTENCE_FILE,
      find: 'queued.needs > disk.durableSeq',
      replace: 'false',
    },
    'unwritten-entries-acknowledged': {
      what: 'H23: Entries are acknowledged before they are on disk',
      file: FOLLOWER_FILE,
      find: 'core.disk.durable) as Index;\n  const answered',
      replace: 'core.log.last.index) as Index;\n  const answered',
      symptom: /on its disk are/,
    },
    'completion-vouches-for-truncated': {
      what: 'H38, H45: A completion vouches for entries that were truncated in the meantime',
      seed: 89,
      file: PERSISTENCE_FILE,
      find: 'Math.min(write.last, write.provesDurableThrough)',
      replace: 'write.last',
      symptom: /takes \d+ for durable|on its disk|holds another entry/,
    },
    'commit-by-a-minority': {
      what: 'H4: One voter is enough for a commit',
      file: `${ENGINE_DIR}/state/quorum.ts`,
      find: 'quorumValue(configuration, matchOf)',
      replace: 'Math.max(...configuration.voters.map((voter) => matchOf(keyOf(voter))))',
      symptom: /no majority has on disk/,
    },
  }),
  ...bugsFor(runHistories, /misses what was committed/, {
    'read-without-a-round': {
      what: 'H9: A strong read is answered without a round of heartbeats',
      seed: 57,
      file: `${ENGINE_DIR}/reads/reads.ts`,
      find: 'core.reads.waiting.push({ from: core.options.self, id });',
      replace: "core.effects.push({ type: 'read-ready', id, index: core.commit, stamp: 0 });",
    },
  }),
  ...bugsFor(runHistories, /holds another entry|was committed of term|received|committed/, {
    'vote-for-a-shorter-log': {
      what: 'A node votes for a candidate whose log lacks one of its entries',
      seed: 65,
      file: ELECTION_FILE,
      find: 'last.index >= ours.index',
      replace: 'last.index + 1 >= ours.index',
      symptom: /leads term \d+ without|committed/,
    },
    'probe-truncates': {
      what: 'H1: An append that matches the log truncates the entries after it',
      seed: 21,
      file: FOLLOWER_FILE,
      find: '  else rejectAppend(core, from, message.prev.index, join);\n',
      replace:
        '  else rejectAppend(core, from, message.prev.index, join);\n  const end = message.prev.index + message.entries.length;\n  const cuts = core.disk.staged.entries.length === 0 && end < core.log.last.index && end > core.commit;\n  if (cuts && end >= core.log.base.index) stageTruncation(core, (end + 1) as Index);\n',
      symptom: /no majority has on disk|leads term \d+ without/,
    },
    'match-outlives-its-leader': {
      what: 'H1: A match with one leader is assumed for the next',
      seed: 36,
      file: ELECTION_FILE,
      find: 'Math.max(core.commit, core.log.base.index, fetched)',
      replace: 'Math.max(core.verified, core.commit, core.log.base.index, fetched)',
    },
  }),
  ...bugsFor(runHistories, /holds another entry|was committed of term|what precedes|for committed/, {
    'session-accepts-any-term': {
      what: 'H44: A session accepts entries of any term',
      seed: 19,
      file: SESSION_REQUESTS_FILE,
      find: 'session.table.termAt(entry.index)',
      replace: 'entry.term',
    },
    'session-trusts-its-log': {
      what: 'H1: A session treats its whole log as committed',
      seed: 16,
      file: `${ENGINE_DIR}/sync-session/session.ts`,
      find: '  const session = core.session as SyncSessionState;\n  const { entries } = message;\n',
      replace:
        '  const session = core.session as SyncSessionState;\n  session.end = core.log.last;\n  const { entries } = message;\n',
      symptom: /holds another entry|was committed of term|what precedes|cuts what|contradicts|for committed/,
    },
    'ended-session-writes': {
      what: 'H17: A session may write after its end',
      seed: 3,
      file: SESSION_REQUESTS_FILE,
      find: 'readonly Entry[]): string | null {\n  const session = findOpenSession(core, sessionNumber);',
      replace:
        'readonly Entry[]): string | null {\n  const session = findOpenSession(core, core.session?.sessionNumber ?? 0);',
      symptom: /is over, and still writes/,
    },
    'session-done-before-disk': {
      what: 'A session finishes before its fetched entries are on disk',
      seed: 3,
      file: SESSION_REQUESTS_FILE,
      find: 'session.end.index}`;\n  if (disk.durable < at.index)',
      replace: 'session.end.index}`;\n  if (false)',
      symptom: /finished before|which is not on its disk|on its disk is/,
    },
    'any-leader-raises-the-ceiling': {
      what: "A leader of another term raises a session's ceiling",
      seed: 41,
      file: SESSION_STATE_FILE,
      find: 'session.term !== term || !session.table.isOpen',
      replace: '!session.table.isOpen',
      symptom: /the table of/,
    },
  }),
  ...bugsFor(runRoughHistories, /is open, and it leads/, {
    'leader-keeps-its-session': {
      what: 'A session stays open in a node that leads',
      seed: 91,
      file: ELECTION_FILE,
      find: "  endSession(core, 'elected');\n",
      replace: '',
    },
  }),
  ...bugsFor(runHistories, /for all as of/, {
    'fresh-from-the-receipt': {
      what: 'A follower counts freshness from the receipt of a round, not from an earlier reply',
      seed: 2,
      file: FRESHNESS_FILE,
      find: 'answered.find(({ round }) => round <= message.heard)',
      replace: '{ at: core.now }',
    },
    'fresh-before-own-commit': {
      what: 'A leader counts freshness before it has committed an entry of its term',
      file: FRESHNESS_FILE,
      find: '  if (core.commit < core.termStart) return;\n',
      replace: '',
    },
  }),
  ...bugsFor(runRoughHistories, /for all as of/, {
    'fresh-from-a-later-reply': {
      what: 'A follower counts freshness from its last reply to a round, not from its first',
      seed: 41,
      file: FRESHNESS_FILE,
      find: '  if (message.round <= freshness.lastAnswered) return;\n',
      replace:
        '  for (const each of answered) if (each.round === message.round) Object.assign(each, { at: core.now });\n  if (message.round <= freshness.lastAnswered) return;\n',
    },
    'campaign-forgets-replies': {
      what: 'A follower forgets its replies when it loses contact with its leader',
      seed: 88,
      file: ELECTION_FILE,
      find: 'export function campaign(core: Core): void {\n',
      replace:
        'export function campaign(core: Core): void {\n  core.freshness.answered = [];\n  core.freshness.lastAnswered = 0;\n',
    },
  }),
  ...bugsFor(runCheckpointHistories, /for durable|on its disk/, {
    'reset-forgets-what-follows': {
      what: 'H36: A reset drops the entries after its checkpoint',
      seed: 2,
      file: PERSISTENCE_FILE,
      find: '  if (!core.log.resetTo(base, inForce)) {\n',
      replace: `  if (core.log.last.index > base.index && core.log.termAt(base.index) === base.term)
    core.log.truncateFrom((base.index + 1) as Index);
  if (!core.log.resetTo(base, inForce)) {
`,
      symptom: /has a log to/,
    },
    'write-vouches-across-a-reset': {
      what: 'H38: A write vouches for entries that a reset truncated',
      seed: 15,
      file: PERSISTENCE_FILE,
      find: '!core.log.resetTo(base, inForce)',
      replace: '!core.log.resetTo(base, inForce) && false',
      symptom: /holds another entry|for durable/,
    },
    'install-durable-at-once': {
      what: 'H39: An install is committed before it is on disk',
      file: PERSISTENCE_FILE,
      find: '  const { index } = base;\n',
      replace: '  const { index } = base;\n  if (disk.durable < index) disk.durable = index;\n',
    },
    'reset-loses-the-vote': {
      what: 'H39: A reset writes no vote',
      file: PERSISTENCE_FILE,
      find: 'vote: core.vote, commit, doubt',
      replace: 'vote: null, commit, doubt',
      symptom: /votes for null|on its disk it votes null/,
    },
  }),
  // Random histories rarely reach the remaining bugs.
  ...bugsFor(scenario('figure-8.ts', 'figure8'), /leads term \d+ without 2\.2/, {
    'older-term-is-counted': {
      what: 'H8: An entry of an older term is committed by counting',
      maxSeeds: 1,
      file: `${ENGINE_DIR}/replication/commit.ts`,
      find: 'reached < core.termStart || ',
      replace: '',
    },
  }),
  ...bugsFor(scenario('lease-scenarios.ts', 'runSlowAnswers'), /misses what was committed/, {
    'lease-outlasts-the-voters': {
      what: 'H9: A lease lasts for longer than voters wait',
      file: `${ENGINE_DIR}/reads/lease.ts`,
      find: 'core.lease = { since,',
      replace: 'core.lease = { since: since + 150,',
    },
  }),
  ...bugsFor(scenario('lease-scenarios.ts', 'runPausedLeader'), /misses what was committed/, {
    'pause-extends-the-lease': {
      what: "H9: A paused leader's grace period extends its lease",
      file: `${ENGINE_DIR}/reads/lease.ts`,
      find: 'core.now < lease.since +',
      replace: 'core.now < Math.max(lease.since, core.resumedAt) +',
    },
  }),
  ...bugsFor(scenario('lease-scenarios.ts', 'runRestartedVoter'), /misses what was committed/, {
    'restart-forgets-the-lease': {
      what: 'H9: A voter forgets a lease when it restarts',
      seed: 2,
      file: `${ENGINE_DIR}/state/core.ts`,
      find: 'options.leaseMs > 0 ? now : Number.NEGATIVE_INFINITY',
      replace: 'Number.NEGATIVE_INFINITY',
    },
  }),
].map((bug) => ({ maxSeeds: 150, ...bug }));
