export { type JobError, UnrecoverableError } from '../model/job-error.ts';
export type { FailedAttempt, JobInfo, JobState, JobStatus } from '../model/job-info.ts';
export {
  type Backoff,
  type JobKey,
  type JobOptions,
  type ProducerOptions,
  type PutOptions,
  WORK_QUEUE_OPTIONS,
  type WorkQueueOptions,
} from '../model/job-options.ts';
export type { PutAllResult, PutResult } from '../model/put.ts';
export type { DeadJobRetention, PauseOptions, QueueLimits, QueueSettings } from '../model/queue-settings.ts';
export { type QueueStats, queueViews, statsOf } from '../model/queue-stats.ts';
export type { ResultOptions } from '../model/result-waiters.ts';
export type { JobTelemetry, TraceContext } from '../model/tracing.ts';
export { type DoneOptions, Job, type RetryOptions } from '../worker/job.ts';
export { ProcessWorkers, type Work, type WorkOptions } from '../worker/worker.ts';
export type { CancelOptions, Drained, JobReference } from './control.ts';
export { type DeadJob, DeadJobs } from './dead-jobs.ts';
export type { JobEvent, JobEventOptions, JobEventsLagged } from './events.ts';
export { WorkQueue } from './work-queue.ts';
