import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const BOOTSTRAP_FILE = 'packages/raft/src/bootstrap/discovery-bootstrap.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).run(name, seed);

/** Bugs in leaving a group, readiness and discovery, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(scenario("a leader's own option does not override the stored target"), /the target was lost/, {
    'change-drops-the-extension': {
      what: 'A membership change forgets the target',
      file: 'packages/raft/src/engine/membership/membership.ts',
      find: '  let { extension } = from;',
      replace: '  let extension = changes.length === 0 ? from.extension : undefined;',
    },
  }),
  ...bugsFor(
    scenario('of two voters that leave at once with one reserve, one stays and says why'),
    /has 2 voters|the calls ended with $/,
    {
      'leaves-without-a-replacement': {
        what: 'The second of two leaving voters goes alone',
        file: 'packages/raft/src/members/change-planner.ts',
        find: 'if (force && !isLast) return start',
        replace: 'if (force || count > 2) return start',
      },
    },
  ),
  ...bugsFor(scenario('a reserve that is leaving gets no vote'), /a leaving node was promoted/, {
    'leaving-node-takes-a-vote': {
      what: 'A closing voter hands its vote to a learner that is leaving too',
      marks: { 'successor-is-staying': 'true' },
    },
    'leaving-node-is-promoted': {
      what: 'The autopilot promotes a learner that is leaving',
      marks: { 'learner-is-staying': 'true' },
    },
  }),
  ...bugsFor(
    scenario('an ephemeral voter that closes waits for a voter that is catching up'),
    /has closed with its vote/,
    {
      'gives-up-on-a-lagging-voter': {
        what: 'A closing voter waits only briefly for a voter that the remaining quorum needs',
        marks: { 'force-is-left': 'true' },
      },
    },
  ),
  ...bugsFor(
    scenario(
      'an ephemeral voter that closes beside a closed durable one waits for a learner that is catching up',
    ),
    /is blocked/,
    {
      'gives-up-on-a-lagging-learner': {
        what: 'A closing voter waits only briefly for the learner without which there would be no quorum',
        marks: { 'no-reserve-is-left': 'true' },
      },
    },
  ),
  ...bugsFor(
    scenario('a voter that leaves while another is down stays until the final configuration is committed'),
    /is blocked|is a member/,
    {
      'exits-while-joint': {
        what: 'A leaving voter stops as soon as the joint configuration exists',
        file: 'packages/raft/src/members/member-requests.ts',
        find: '    if (this.#isDone(request, answer)) {',
        replace: "    if (request.type === 'retire' || this.#isDone(request, answer)) {",
      },
    },
  ),
  ...bugsFor(
    scenario('a replica that lost its disk is ready only when the next one can be stopped'),
    /ready before its vote was final|is blocked/,
    {
      'ready-while-joint': {
        what: 'A node that lost its disk is ready once the joint configuration names it',
        file: 'packages/raft/src/members/readiness.ts',
        find: '    if (consensus.changing) return',
        replace: '    if (isVoter(configuration, self)) return null;\n    if (consensus.changing) return',
      },
    },
  ),
  ...bugsFor(
    scenario('a reserve is not ready while a voter is unreachable, and stays ready once it has been'),
    /ready beside a dead voter/,
    {
      'reserve-is-ready-at-once': {
        what: 'A reserve is ready although a voter is down',
        marks: { 'tolerated-silent-voters': '1' },
      },
    },
  ),
  ...bugsFor(scenario('the autopilot swaps a silent voter before it grows'), /has 5 voters/, {
    'grows-beside-a-silent-voter': {
      what: 'The autopilot enlarges the voter set while a voter is unreachable',
      file: 'packages/raft/src/members/policy.ts',
      find: 'downMs(voter) > 0 || voter.leaving)',
      replace: 'downMs(voter) < 0 || voter.leaving)',
      also: [
        {
          file: 'packages/raft/src/members/policy.ts',
          find: 'learnersToPromote(view, settings).length > 0)',
          replace: 'false)',
        },
      ],
    },
  }),
  ...bugsFor(
    scenario('a group of one moves to a new replica, and shrinks back to one from three'),
    /a running voter was demoted/,
    {
      'shrinks-running-voters': {
        what: 'Lowering the target demotes running voters',
        marks: { 'surplus-voters': 'votersOf(view)' },
      },
    },
  ),
  ...bugsFor(
    scenario('a full group evicts its longest-silent learner for a new member'),
    /a voter was evicted/,
    {
      'eviction-takes-a-voter': {
        what: 'A full group evicts its longest-silent member, even a voter',
        file: 'packages/raft/src/members/change-planner.ts',
        find: 'const [evicted] = configuration.learners',
        replace: 'const [evicted] = [...configuration.voters, ...configuration.learners]',
      },
    },
  ),
  ...bugsFor(
    scenario('init needs enough nodes, a working lookup, and an answer from every address'),
    /bootstrapped that must not be/,
    {
      'refusal-counts-as-blank': {
        what: 'Nodes bootstrap without an address that refuses them',
        file: BOOTSTRAP_FILE,
        find: '      const key = this.#deps.nodeAt(address);\n',
        replace:
          '      const key = this.#deps.nodeAt(address);\n      if (key === null && this.#failedAddresses.has(address)) continue;\n',
      },
    },
  ),
  ...bugsFor(scenario('init ends when the discovered nodes change'), /bootstrapped that must not be/, {
    'init-survives-a-change': {
      what: 'A permission moves to other nodes',
      file: BOOTSTRAP_FILE,
      find: 'if (agree && permission.nodes === null) {',
      replace: 'if (!agree) permission.nodes = null;\n      else if (permission.nodes !== nodes) {',
    },
  }),
  ...bugsFor(
    scenario('discovered nodes wait for init, and create one cluster if each of them receives it'),
    /second cluster|init timed out/,
    {
      'every-permitted-node-bootstraps': {
        what: 'Each node that receives init writes a genesis entry',
        file: BOOTSTRAP_FILE,
        find: 'if (bootstrapper !== self)\n      return',
        replace: 'if (bootstrapper !== self && !voters.includes(self)) return',
      },
    },
  ),
  ...bugsFor(
    scenario('a node that discovers two clusters joins neither, unless one is pinned'),
    /chose one of two clusters/,
    {
      'first-cluster-wins': {
        what: 'A node joins the first of two discovered clusters',
        marks: { 'discovered-clusters': '1' },
      },
    },
  ),
  ...bugsFor(
    scenario(
      'a sole voter is suspended while a configured peer is foreign, but not by a stranger that dials in',
    ),
    /a stranger suspended the cluster/,
    {
      'inbound-refusal-suspends': {
        what: 'Any node of another cluster that dials in suspends a sole voter',
        file: 'packages/raft/src/bootstrap/foreign-peers.ts',
        find: '    if (!this.#addressesToProbe.includes(refusal.address)) return;\n    this.#refusals.set(refusal.address, refusal);',
        replace: "    this.#refusals.set(this.#addressesToProbe[0] ?? '', refusal);",
      },
    },
  ),
];
