import { type Bug, bugsFor } from '../bug.ts';
import { CLIENTS, forced } from './forced-plan.ts';

const CALLS_FILE = 'packages/client/src/calls.ts';
const LINK_FILE = 'packages/client/src/link.ts';

/** Bugs in clients and ephemeral members. */
export const CLIENT_BUGS: readonly Bug[] = [
  ...bugsFor(forced(['registers'], ['lost-replies', 'lost-replies'], CLIENTS), /which was called after it/, {
    'write-overtakes-postponed-read': {
      what: 'The answer to a write is sent before the postponed answer to an earlier read',
      seed: 10,
      marks: { 'answers-keep-order': "(outcome === 'unknown' || postponed.maySend(result))" },
    },
  }),
  ...bugsFor(
    forced(
      ['registers'],
      ['lost-replies', 'session-eviction', 'session-eviction', 'full-node', 'lagging-nodes', 'bulk-write'],
      CLIENTS,
    ),
    /applied twice/,
    {
      'resent-in-a-new-session': {
        what: 'The writes of an evicted session are sent again in a new one',
        seed: 4,
        file: CALLS_FILE,
        find: "      this.#failWithNodeError(call, new SmaltiError('SESSION_UNKNOWN', message, { outcome: 'unknown' }));\n",
        replace: '      call.lane.waiting.add(call);\n',
      },
      'new-number-on-resend': {
        what: 'A write that is resent is followed by a copy with a new number',
        file: CALLS_FILE,
        find: 'if (call.lane !== this.#renewalLane && !this.#withheld.has(call)) this.#resends.add(call);',
        replace: `if (call.lane !== this.#renewalLane && !this.#withheld.has(call)) this.#resends.add(call);
    for (const { spec, sequence } of [...this.#sent.values()]) if (sequence > 0) this.call(spec).catch(() => {});`,
      },
      'timeout-means-not-applied': {
        what: 'A write that is given up after it was sent counts as not applied',
        marks: { 'call-state': "'waiting'" },
        symptom: /failed as not applied/,
      },
      'refusal-is-final': {
        what: 'A node that refuses a resent write does not pass on that another node has applied it',
        marks: { 'applied-elsewhere': "outcome.applied && code === 'ABORTED'" },
        symptom: /failed as not applied/,
      },
      'write-passes-read': {
        what: 'A node does not order a write after the earlier reads of its connection',
        marks: { 'write-is-first': 'false' },
        symptom: /called after it/,
      },
      'resent-read-sees-later-write': {
        what: 'A resent read is delivered although a later write has overtaken it',
        seed: 4,
        file: CALLS_FILE,
        find: 'const { id, spec, rivals } = call;',
        replace: 'const { id, spec } = call; const rivals = [];',
        symptom: /called after it/,
      },
      'accepts-a-node-that-is-behind': {
        what: 'A client reads from a node that has applied less than the client has seen',
        seed: 6,
        file: LINK_FILE,
        find: 'seen: this.seen',
        replace: 'seen: 0',
        also: [
          { file: LINK_FILE, find: 'if (frame.applied < this.seen) throw', replace: 'if (false) throw' },
        ],
        symptom: /went back in time/,
      },
      'conditions-always-hold': {
        what: 'A read-only transaction does not check that its reads belong to one state',
        seed: 2,
        marks: { 'condition-holds': 'true' },
        symptom: /half of a write/,
      },
      'answer-before-the-mirror': {
        what: 'A write resolves before the mirrors of its client include it',
        marks: { 'is-mirrored': 'true' },
        symptom: /behind its own write/,
      },
      'caught-up-without-credit': {
        what: 'A node reports a feed as caught up while changes wait for credit',
        marks: { 'done-without-credit': 'true' },
        symptom: /behind its own write/,
      },
    },
  ),
  ...bugsFor(
    forced(['registers'], Array(8).fill('silent-node'), CLIENTS),
    /no write of \S+ succeeds|did not leave a node|without a fault/,
    {
      'no-fill-after-giving-up': {
        what: 'A write that was given up is not resent as a fill, so its number stays unused',
        seed: 3,
        file: CALLS_FILE,
        find: "if (kind === 'write') this.#addConflictingWrite(call);",
        replace: "if (kind === 'write' && !call.isSettled) this.#addConflictingWrite(call);",
      },
    },
  ),
  ...bugsFor(forced([], ['silent-node', 'leaderless-node', 'missed-wake'], CLIENTS), /^clients-move-on:/, {
    'stays-with-a-silent-node': {
      what: 'A client waits for the operating system to report a dead connection',
      marks: { 'drops-silent-node': 'null' },
      symptom: /did not leave a node that is silent/,
    },
    'stays-without-a-leader': {
      what: 'A client stays with a node that has no leader',
      marks: { 'drops-leaderless-node': 'null' },
      symptom: /did not leave a node that has no leader/,
    },
    'observation-starts-empty': {
      what: 'A worker does not repeat its demand, and a node sends its queue only once that changes',
      marks: { 'first-state-is-due': 'false', 'repeats-demand': 'null' },
      symptom: /a worker to wake/,
    },
  }),
  ...bugsFor(
    forced([], ['deploy'], { ephemeral: 2 }),
    /^(durable-members-vote|members-recover|majority-makes-progress):/,
    {
      'votes-drift': {
        what: 'A restarting durable voter loses its vote to an ephemeral member, and never gets it back',
        marks: {
          'reserve-is-durable': 'true',
          'voter-may-return': 'false',
          'may-yield-vote': 'true',
          'reclaims-vote': 'undefined',
        },
      },
    },
  ),
  ...bugsFor(forced([], ['scale'], { durable: 0, ephemeral: 3 }), /^members-recover:/, {
    'voter-takes-its-vote-along': {
      what: 'An ephemeral voter without a replacement closes with its vote',
      marks: { 'shrinks-voters': 'false' },
    },
  }),
  ...bugsFor(
    forced([], ['cut-scale-down'], { durable: 0, ephemeral: 3, tuning: 'default' }),
    /^members-recover:/,
    {
      'closing-voter-gives-up-at-once': {
        what: 'A closing voter that has lost its connections takes the other voters for stopped',
        marks: { 'absent-have-departed': 'true' },
      },
      'closing-voter-gives-up-on-quorum': {
        what: 'A closing voter waits only briefly for a voter that is cut off',
        seed: 2,
        marks: { 'others-have-departed': 'true' },
      },
    },
  ),
  ...bugsFor(forced([], ['partition'], { ...CLIENTS, hasBalancer: true }), /^clients-move-on:/, {
    'client-stays-without-leader': {
      what: 'A client behind a balancer stays on a node without a leader',
      seed: 2,
      marks: { 'drops-leaderless-node': 'null' },
    },
  }),
  ...bugsFor(forced([], ['bad-credentials'], { ...CLIENTS, credential: 'ticket' }), /^clients-keep-trying:/, {
    'one-refusal-is-final': {
      what: 'A running client gives up at the first refusal',
      marks: { 'refusal-is-final': "this.cluster !== ''" },
    },
    'ticket-never-expires': {
      what: 'A node keeps serving a connection whose ticket has expired',
      marks: { 'ticket-life': '1' },
      symptom: /^tickets-expire:/,
    },
    'subscription-keeps-share': {
      what: "A subscription that has ended still counts against its ticket's share",
      file: 'packages/server/src/client/client-views.ts',
      find: '    subscription?.release?.();\n',
      replace: '',
      symptom: /^nothing-is-left:.* a share of/,
    },
  }),
  ...bugsFor(
    forced([], [], { ...CLIENTS, tuning: 'default', credential: 'password', hasGreedyHolder: true }),
    /^shares-hold:/,
    {
      'holders-have-no-share': {
        what: 'A ticket holder may use as much as a client with a password',
        marks: { 'has-share': 'false' },
      },
    },
  ),
];
