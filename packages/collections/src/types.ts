/*
 * The entry point `@smalti/collections/internal/types`. This package, `@smalti/client` and `smalti` export
 * all these types, so programs need not import it.
 */

export type { Mirror, MirrorOptions } from './backend/state-view.ts';
export type { CallOptions, ReadConsistency, ReadOptions } from './calls/call-options.ts';
export type { Duration, Time } from './calls/durations.ts';
export type { Changed, Condition, Exchanged, Seen } from './calls/results.ts';
export type { Name } from './calls/stored-text.ts';
export type { CloseOptions, Collections } from './facade/collections.ts';
export type {
  Batch,
  BatchCancelled,
  BatchMember,
  BatchOpenOptions,
  BatchOptions,
  BatchStatus,
} from './jobs/model/batch.ts';
export type { CancelOptions } from './jobs/model/cancel-options.ts';
export type { JobError } from './jobs/model/job-error.ts';
export type { FailedAttempt, JobInfo, JobState, JobStatus } from './jobs/model/job-info.ts';
export type {
  Backoff,
  JobKey,
  JobOptions,
  ProducerOptions,
  PutOptions,
  WorkQueueOptions,
} from './jobs/model/job-options.ts';
export type { JsonForm } from './jobs/model/json-form.ts';
export type { PutAllResult, PutResult } from './jobs/model/put.ts';
export type {
  DeadJobRetention,
  PauseOptions,
  QueueLimits,
  QueueSettings,
} from './jobs/model/queue-settings.ts';
export type { QueueStats } from './jobs/model/queue-stats.ts';
export type { ResultOptions } from './jobs/model/result-waiters.ts';
export type { JobTelemetry, TraceContext } from './jobs/model/tracing.ts';
export type { Drained, JobReference } from './jobs/queue/control.ts';
export type { DeadJob, DeadJobs } from './jobs/queue/dead-jobs.ts';
export type { JobEvent, JobEventOptions, JobEventsLagged } from './jobs/queue/events.ts';
export type { WorkQueue } from './jobs/queue/work-queue.ts';
export type {
  Interval,
  RecentRun,
  RunningSchedule,
  ScheduledRun,
  ScheduleInfo,
  ScheduleOptions,
  SetScheduleOptions,
  StoredScheduleEntry,
  StoredScheduleInfo,
  StoredScheduleOptions,
} from './jobs/schedule/schedule-types.ts';
export type { StoredSchedules } from './jobs/schedule/stored-schedules.ts';
export type { DoneOptions, Job, RetryOptions } from './jobs/worker/job.ts';
export type { Work, WorkOptions } from './jobs/worker/worker.ts';
export type { Schema, ValueOptions } from './keys/values.ts';
export type { Cleared, Lagged, Positioned, WatchOptions } from './keys/watch.ts';
export type { ElectOptions, Lead } from './locks/elect.ts';
export type { Held } from './locks/held.ts';
export type { Holder, Lock } from './locks/lock.ts';
export type { LockOptions } from './locks/lock-options.ts';
export type { RateLimit } from './rate-limits/rate-limit.ts';
export type {
  ConsumeOptions,
  RateLimitDecision,
  RateLimiter,
  RateLimitState,
  RefundOptions,
} from './rate-limits/rate-limiter.ts';
export type { CellChange, CellOptions, ReplicatedCell } from './structures/replicated-cell.ts';
export type { EntryOptions, MapChange, ReplicatedMap } from './structures/replicated-map.ts';
export type { ReplicatedOnce } from './structures/replicated-once.ts';
export type {
  QueueChange,
  QueueEntry,
  QueueOptions,
  ReplicatedPriorityQueue,
} from './structures/replicated-priority-queue.ts';
export type { ReplicatedSet, SetChange } from './structures/replicated-set.ts';
export type { ReplicatedVec, Taken, VecChange } from './structures/replicated-vec.ts';
export type { IncrementOptions, ReplaceOptions, Updated, Updater } from './structures/single-value.ts';
export type { SubscribeOptions, Topic, TopicEvent, TopicSubscription } from './topics/topic.ts';
export type { Transaction, TransactionWork } from './transaction/attempt.ts';
export type { InTransaction } from './transaction/in-transaction.ts';
export type { Transacted, TransactionOptions } from './transaction/transact.ts';
export type { EventStream } from './waiting/iterators.ts';
