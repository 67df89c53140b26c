export { matchesGlob } from './glob.ts';
export { RemoteWaiters } from './remote-waiters.ts';
export {
  type ChannelKind,
  matchBudget,
  matchesChannel,
  type Subscriber,
  type SubscriptionKind,
  type TopicDelivery,
} from './subscribers.ts';
export { brokerOf, refuseName, TopicBroker } from './topic-broker.ts';
export { typedTopics } from './typed-topics.ts';
