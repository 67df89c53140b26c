import { type Bug, bugsFor } from '@smalti/simulation/bug';
import type { ScenarioName } from './scenarios.ts';

const scenario = (name: ScenarioName) => async (seed: number) =>
  (await import('./scenarios.ts')).run(name, seed);

/** Bugs in publish and subscribe, by the scenario that must find them. */
export const BUGS: readonly Bug[] = [
  ...bugsFor(
    scenario('messages reach exactly the nodes with subscribers, in order and after the earlier writes'),
    /missed messages/,
    {
      'acknowledged-early': {
        what: 'A subscription is acknowledged before the other members know it',
        marks: { 'awaited-interest': '0' },
      },
      'message-overtakes-write': {
        what: "A message overtakes its publisher's earlier write",
        marks: { 'has-earlier-writes': 'false' },
        symptom: /overtook its write/,
      },
      'sent-to-every-node': {
        what: 'Messages go to nodes without subscribers',
        marks: { 'interest-is-complete': 'false' },
        symptom: /without a subscriber/,
      },
    },
  ),
  ...bugsFor(
    scenario('a new bond carries messages at once, and an old one carries none'),
    /a new bond lost/,
    {
      'no-interest-on-a-new-bond': {
        what: 'A peer on a new bond is taken to have no subscribers',
        marks: { 'interest-is-known-at-first': 'true' },
      },
      'batch-before-the-greeting': {
        what: 'A batch is sent before the peer is ready for it',
        marks: { 'link-is-open-at-first': 'true' },
      },
      'message-of-an-older-bond': {
        what: 'A late message of an older bond is delivered',
        marks: { 'arrival-bond': '(link?.bond ?? bond)' },
      },
    },
  ),
  ...bugsFor(
    scenario('messages arrive at most once and in order while links and nodes fail'),
    /missed a message/,
    {
      'interest-not-repeated': {
        what: 'A new bond is not sent the existing subscriptions',
        marks: { 'existing-topics': '[]' },
      },
    },
  ),
  ...bugsFor(
    scenario('a flood delays no write, and is dropped with a lagged event'),
    /delayed a write|caused an election/,
    {
      'control-lane': {
        what: 'Messages use the control lane',
        file: 'packages/raft/src/topics/topic-link.ts',
        find: 'wire.sendBulk(',
        replace: 'wire.sendControl(',
        also: [
          {
            file: 'packages/raft/src/group/message-router.ts',
            find: "(body.type === 'sync' || body.type === 'topic-batch')",
            replace: "(body.type === 'sync')",
          },
        ],
      },
      'no-window': {
        what: 'Messages fill the bulk lane',
        marks: { 'topic-window': 'Infinity' },
        symptom: /filled the bulk lane/,
      },
      'unbounded-queue': {
        what: 'The queue for a peer grows without bound',
        marks: { 'topic-queue-limit': 'Infinity' },
        symptom: /has no bound/,
      },
      'silent-loss': {
        what: 'Dropped messages are not reported',
        marks: { 'lost-topics': '0' },
        symptom: /without a lagged event/,
      },
      'no-backpressure': {
        what: 'Publishers never wait for a congested peer',
        marks: { 'peer-is-congested': 'false' },
        symptom: /not slowed down/,
      },
    },
  ),
  ...bugsFor(scenario('a subscription that a member does not acknowledge fails'), /ended with success/, {
    'success-at-the-timeout': {
      what: 'A subscription succeeds at its timeout',
      marks: { 'unacknowledged-peers': '0' },
    },
  }),
  ...bugsFor(scenario('keyspace notifications are delivered once, and never on replay'), /replayed entries/, {
    'notified-while-catching-up': {
      what: 'A restarted node accepts subscribers before it has caught up',
      marks: { 'broker-is-ready': 'true' },
    },
    'subscribed-without-a-read-barrier': {
      what: 'A subscriber on a restarted node does not wait until that node has caught up',
      marks: { 'broker-read-barrier': 'undefined' },
    },
    'notified-after-a-repair': {
      what: 'A repaired node notifies of entries again',
      marks: { 'last-repeated-entry': '-1' },
    },
    'notified-of-a-rollback': {
      what: 'A transaction that was rolled back has notifications',
      marks: { 'undoable-parts': '[this.#databases]' },
      symptom: /differ from the writes/,
    },
    'notified-by-every-node': {
      what: 'Every node sends its notifications to the others',
      seed: 2,
      marks: { 'publishes-notification': "this.publish('channel', channel, payload)" },
      symptom: /replayed entries|differ from the writes/,
    },
  }),
  ...bugsFor(
    scenario(
      'the messages of scripts are delivered once, after their commit, across a failover and restarts',
    ),
    /differ from the scripts/,
    {
      'published-before-the-commit': {
        what: 'The leader publishes while it runs a script',
        file: 'packages/node/src/topics/topic-broker.ts',
        find: 'receiversOf(kind: ChannelKind, channel: string): number {',
        replace:
          'receiversOf(kind: ChannelKind, channel: string): number { this.publish(kind, channel, \'"early"\');',
        symptom: /published without a commit/,
      },
    },
  ),
  ...bugsFor(scenario('the messages of scripts reach every subscriber in log order'), /differ from the log/, {
    'logged-message-forwarded': {
      what: 'Every node sends the logged messages to the others',
      marks: { 'delivers-logged-message': 'this.publish(kind, channel, payload)' },
    },
  }),
  ...bugsFor(scenario('direct and logged messages of one sender stay in order'), /overtook the other/, {
    'no-fence': {
      what: 'A direct message overtakes the script before it',
      marks: { 'fence-sent': 'Infinity' },
    },
    'script-before-the-acknowledgement': {
      what: 'A script overtakes the direct message before it',
      marks: { 'awaited-messages': '0' },
    },
    'endless-fence': {
      what: 'A node that cannot apply the log holds direct messages back',
      marks: { 'fence-timeout': '60_000' },
      symptom: /waited for the log/,
    },
  }),
  ...bugsFor(
    scenario('a subscription gets no earlier message of a script, and learns of a skipped one'),
    /an earlier message/,
    {
      'subscribed-while-behind': {
        what: 'A follower delivers the messages that were committed before a subscription',
        marks: { 'subscription-barrier': 'undefined' },
      },
      'skipped-message-unreported': {
        what: 'A checkpoint skips messages without a lagged event',
        marks: { 'last-delivered-entry': 'Infinity' },
        symptom: /was not reported/,
      },
    },
  ),
];
