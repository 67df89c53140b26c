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
} from '../backend/keyspace-client.ts';
export type { Mirror, MirrorOptions } from '../backend/state-view.ts';
export type { Name } from '../calls/stored-text.ts';
export { cborCodec } from '../keys/cbor-codec.ts';
export type { Cleared, Lagged, Positioned, WatchOptions } from '../keys/watch.ts';
export {
  type ConsumeOptions,
  type RateLimit,
  type RateLimitDecision,
  RateLimiter,
  type RateLimitState,
  type RefundOptions,
} from '../rate-limits/rate-limiter.ts';
export { type CellChange, type CellOptions, ReplicatedCell } from '../structures/replicated-cell.ts';
export { type EntryOptions, type MapChange, ReplicatedMap } from '../structures/replicated-map.ts';
export { ReplicatedOnce } from '../structures/replicated-once.ts';
export {
  type QueueChange,
  type QueueEntry,
  type QueueOptions,
  ReplicatedPriorityQueue,
} from '../structures/replicated-priority-queue.ts';
export { ReplicatedSet, type SetChange } from '../structures/replicated-set.ts';
export { ReplicatedVec, type Taken, type VecChange } from '../structures/replicated-vec.ts';
export type { IncrementOptions, ReplaceOptions, Updated, Updater } from '../structures/single-value.ts';
export { type SubscribeOptions, Topic, type TopicEvent, type TopicSubscription } from '../topics/topic.ts';
export { type CloseOptions, Collections } from './collections.ts';
