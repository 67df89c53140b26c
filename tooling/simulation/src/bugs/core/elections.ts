import { type Bug, bugsFor } from '../bug.ts';
import { simulate, simulateSlowElections } from './simulate.ts';

/** Bugs in elections, in bootstrap, and in detecting a data directory that was copied or rolled back. */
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
  ...bugsFor(
    'packages/raft/test/engine/disk.test.ts',
    /a leader whose disk stays slow transfers leadership to a faster follower/,
    {
      'slow-leader-stays': {
        what: 'H29: A leader compares its slow disk with the time at which it looks at the acknowledgements, so no follower seems faster',
        file: 'packages/raft/src/engine/elections/slow-leader.ts',
        find: 'if (ackMs * MIN_SPEEDUP <= tookMs)',
        replace: 'if (Math.max(ackMs, now - write.at) * MIN_SPEEDUP <= tookMs)',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/elections/election.test.ts',
    /grant one vote per term, first come first served, and repeat that vote/,
    {
      'votes-twice': {
        what: 'H3: A node votes for every candidate',
        file: 'packages/raft/src/engine/elections/election.ts',
        find: 'const free = core.vote === from || (core.vote === null && core.leader === null);',
        replace: 'const free = true;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/elections/election.test.ts',
    /refuse candidates whose log is behind/,
    {
      'votes-for-anybody': {
        what: "Raft §5.4.1: A vote ignores whether the candidate's log is up to date",
        file: 'packages/raft/src/engine/elections/election.ts',
        find: '  return last.term > ours.term || (last.term === ours.term && last.index >= ours.index);',
        replace: '  return last.term >= 0 && ours.term >= 0;',
      },
      'votes-by-length': {
        what: 'Raft §5.4.1: The longer log wins, whatever its last term',
        file: 'packages/raft/src/engine/elections/election.ts',
        find: '  return last.term > ours.term || (last.term === ours.term && last.index >= ours.index);',
        replace: '  return last.index >= ours.index;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/elections/doubt.test.ts',
    /one damaged tail with the other holder down/,
    {
      'doubt-is-forgotten': {
        what: 'H42: The vote of a node that may have lost entries counts like any other',
        file: 'packages/raft/src/engine/elections/election.ts',
        find: "message.granted ? (message.doubtful ? 'doubtful' : 'granted') : 'refused'",
        replace: "message.granted ? 'granted' : 'refused'",
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/elections/election.test.ts',
    /came back under its old id without its disk/,
    {
      'wiped-disk-counts': {
        what: 'H5: A node that lost its disk counts as its old incarnation',
        file: 'packages/core/src/vocabulary/ids.ts',
        find: '  return `${id}@${incarnation}` as MemberKey;',
        replace: "  return `${id}@${incarnation.replaceAll(/./g, '0')}` as MemberKey;",
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/rollback/rollback-detector.test.ts',
    /starts in doubt if the rollback was already known/,
    {
      'marks-compared-by-number': {
        what: 'H48: A directory that lacks a mark which a peer remembers is treated as intact',
        file: 'packages/raft/src/rollback/rollback-detector.ts',
        find: '    return !own.some((generation) => generation.number === number && generation.nonce === nonce);',
        replace: '    return !own.some((generation) => generation.number <= number);',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/engine/elections/doubt.test.ts',
    /sends no more undoubted votes, not even one that is waiting for the disk/,
    {
      'votes-without-its-past': {
        what: 'H48: A node whose directory was rolled back votes as if it had lost nothing',
        file: 'packages/raft/src/engine/elections/rollback.ts',
        find: '    core.doubt = true;',
        replace: '    core.doubt = false;',
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/bootstrap/bootstrap.test.ts',
    /does not bootstrap if a member reaches it first, since its disk may be missing/,
    {
      'founds-beside-a-member': {
        what: 'H5: The only node with the bootstrap option bootstraps although a connected peer belongs to a cluster',
        file: 'packages/raft/src/bootstrap/bootstrap-decision.ts',
        find: 'peer.cluster !== null)?.peer;',
        replace: 'peer.cluster === peer.id)?.peer;',
        also: [
          {
            file: 'packages/raft/src/bootstrap/bootstrap.ts',
            find: '    if (this.#isWriting) return;\n    let genesisEntry',
            replace:
              '    const { bootstrap } = this.#options;\n    if (this.#isWriting || (bootstrap && !this.#deps.connectedPeers().some(({ peer }) => peer.bootstrapping))) return;\n    let genesisEntry',
          },
        ],
      },
    },
  ),
  ...bugsFor(
    'packages/raft/test/bootstrap/bootstrap.test.ts',
    /bootstraps only after members of an existing cluster could have reached it/,
    {
      'founds-without-listening': {
        what: 'H5: A node without peers bootstraps immediately whenever its directory is empty',
        file: 'packages/raft/src/bootstrap/bootstrap.ts',
        find: 'if (leftMs <= 0) return',
        replace: 'if (leftMs <= bootstrapDelayMs) return',
      },
    },
  ),
];
