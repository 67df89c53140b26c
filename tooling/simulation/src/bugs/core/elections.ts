import { type Bug, bugsFor } from '../bug.ts';
import { simulate, simulateSlowElections } from './simulate.ts';

/** Bugs in elections, in bootstrap, and in detecting a data directory that was copied. */
export const ELECTION_BUGS: readonly Bug[] = [
  ...bugsFor(simulate, /^state is on disk before messages that depend on it are sent:/, {
    'vote-not-persisted': {
      what: 'H5: A vote is sent before it is on disk',
      seed: 241,
      file: 'packages/raft/src/engine/elections/election.ts',
      find: '      core.vote = from;\n      core.disk.hardDirty = true;',
      replace: '      core.vote = from;',
    },
    'own-vote-not-persisted': {
      what: 'H5: A candidate asks for votes before its own is on disk',
      file: 'packages/raft/src/engine/elections/election.ts',
      find: '  core.vote = core.options.self;\n  core.disk.hardDirty = true;',
      replace: '  core.vote = core.options.self;',
    },
    'messages-before-term': {
      what: 'H5: Messages of a term are sent before the term is on disk',
      file: 'packages/raft/src/engine/persistence.ts',
      find: '    if (queued.needs > disk.durableSeq) break;\n',
      replace: '',
    },
  }),
  ...bugsFor(simulate, /^durable data is kept:/, {
    'restart-forgets-vote': {
      what: 'H5: A start forgets the vote of the previous process',
      seed: 2,
      file: 'packages/raft/src/engine/state/core.ts',
      find: '    vote: hardState.vote,',
      replace: '    vote: null,',
    },
  }),
  ...bugsFor(simulate, /^a leader is elected by a majority of the voters:/, {
    'quorum-of-the-reachable': {
      what: 'H2: A candidate wins with a majority of the nodes that it reaches',
      seed: 4,
      marks: { 'quorum-of-votes': '2 * [...votes.keys()].filter(isSure).length > core.bonded.size + 1' },
    },
    'half-is-enough': {
      what: 'H3: A quorum is half of the voters, rounded down',
      seed: 4,
      file: 'packages/raft/src/engine/state/quorum.ts',
      find: '  return Math.floor(count / 2) + 1;',
      replace: '  return Math.floor(count / 2);',
    },
  }),
  ...bugsFor(simulateSlowElections, /^a leader is elected by a majority of the voters:/, {
    'pre-votes-count-as-votes': {
      what: 'A candidate that has timed out adds a late vote to its pre-votes',
      seed: 5,
      marks: { 'counted-votes': '(core.ballot && (core.preVotes ?? validVotes(core)))' },
    },
  }),
  ...bugsFor(simulate, /^a directory is open in only one process:/, {
    'directory-not-locked': {
      what: 'H35: A store opens a directory without taking its lock',
      seed: 4,
      file: 'packages/core/src/building-blocks/steps/open-store.ts',
      find: '    return yield* lock(disk, LOCK_FILE);',
      replace: "    return { release: (done) => disk.list('', () => done(null)) };",
    },
  }),
  ...bugsFor(simulate, /^a duplicate process stops:/, {
    'goes-on-with-a-copy': {
      what: 'H35: A node continues although a peer has reported that its directory is a copy of one in use',
      seed: 4,
      file: 'packages/raft/src/group/message-router.ts',
      find: "    if (reason.code === 'ALREADY_BONDED' && bonds.get(key) === undefined)",
      replace: "    if (reason.code === 'ALREADY_BONDED' && bonds.get(key) === null)",
    },
  }),
  ...bugsFor(simulate, /^liveness:/, {
    'copy-is-never-told': {
      what: 'H35: A node with a copy of a directory in use is refused only in handshakes, which it cannot authenticate',
      seed: 4,
      file: 'packages/core/src/building-blocks/transport/bonding/bond-table.ts',
      find: 'this.#duplicates.get(bond)?.get(peer.boot)?.() !== true',
      replace: 'this.#duplicates.get(bond)?.get(peer.boot)?.() !== null',
    },
  }),
  ...bugsFor(simulate, /^one group has one cluster:/, {
    'everybody-founds': {
      what: 'H5: Nodes that may bootstrap do not check which has the lowest id',
      seed: 4,
      file: 'packages/raft/src/bootstrap/bootstrap-decision.ts',
      find: '  if (first === mine) return',
      replace: '  if (eligible.includes(mine)) return',
    },
  }),
];
