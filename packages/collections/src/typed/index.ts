export { cborCodec } from './cbor-codec.ts';
export { type CloseOptions, Collections } from './collections.ts';
export type {
  CallOptions,
  Changed,
  Condition,
  Exchanged,
  KeyspaceClient,
  Placed,
  ReadConsistency,
  ReadOptions,
  Schema,
  Seen,
  TopicListener,
  TopicPort,
  ValueOptions,
} from './keyspace-client.ts';
export {
  type ConsumeOptions,
  type RateLimit,
  type RateLimitDecision,
  RateLimiter,
  type RateLimitState,
  type RefundOptions,
} from './rate-limiter.ts';
export { type CellChange, type CellOptions, ReplicatedCell } from './replicated-cell.ts';
export { type EntryOptions, type MapChange, ReplicatedMap } from './replicated-map.ts';
export { ReplicatedOnce } from './replicated-once.ts';
export {
  type QueueChange,
  type QueueEntry,
  type QueueOptions,
  ReplicatedPriorityQueue,
} from './replicated-priority-queue.ts';
export { ReplicatedSet, type SetChange } from './replicated-set.ts';
export { ReplicatedVec, type Taken, type VecChange } from './replicated-vec.ts';
export type { IncrementOptions, ReplaceOptions, Updated, Updater } from './single-value.ts';
export type { Mirror, MirrorOptions } from './state-view.ts';
export type { Name } from './texts.ts';
export { type SubscribeOptions, Topic, type TopicEvent, type TopicSubscription } from './topic.ts';
export type { Cleared, Lagged, Positioned, WatchOptions } from './watch.ts';
