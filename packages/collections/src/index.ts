export {
  type KvCommand,
  type KvCondition,
  type KvInteger,
  KvMachine,
  type KvPlainCommand,
  type KvQuery,
  type KvResult,
} from '@smalti/keyspace';
export { Collections } from './facade/collections.ts';
export { Batch } from './jobs/model/batch.ts';
export { UnrecoverableError } from './jobs/model/job-error.ts';
export { DeadJobs } from './jobs/queue/dead-jobs.ts';
export { WorkQueue } from './jobs/queue/work-queue.ts';
export { StoredSchedules } from './jobs/schedule/stored-schedules.ts';
export { Job } from './jobs/worker/job.ts';
export { cborCodec } from './keys/cbor-codec.ts';
export { Held } from './locks/held.ts';
export { Lock } from './locks/lock.ts';
export { RateLimiter } from './rate-limits/rate-limiter.ts';
export { ReplicatedCell } from './structures/replicated-cell.ts';
export { ReplicatedMap } from './structures/replicated-map.ts';
export { ReplicatedOnce } from './structures/replicated-once.ts';
export { ReplicatedPriorityQueue } from './structures/replicated-priority-queue.ts';
export { ReplicatedSet } from './structures/replicated-set.ts';
export { ReplicatedVec } from './structures/replicated-vec.ts';
export { Topic } from './topics/topic.ts';
export type * from './types.ts';
