export type { CancelOptions, Drained, JobReference } from './control.ts';
export { type DeadJob, DeadJobs } from './dead-jobs.ts';
export type { JobEvent, JobEventOptions, JobEventsLagged } from './events.ts';
export { type DoneOptions, Job, type RetryOptions } from './job.ts';
export { type JobError, UnrecoverableError } from './job-error.ts';
export type { FailedAttempt, JobInfo, JobState, JobStatus } from './job-info.ts';
export {
  type Backoff,
  type JobKey,
  type JobOptions,
  type ProducerOptions,
  type PutOptions,
  WORK_QUEUE_OPTIONS,
  type WorkQueueOptions,
} from './options.ts';
export type { PutAllResult, PutResult } from './put.ts';
export type { ResultOptions } from './result-waiters.ts';
export type { DeadJobRetention, PauseOptions, QueueLimits, QueueSettings } from './settings.ts';
export { type QueueStats, queueViews, statsOf } from './stats.ts';
export type { JobTelemetry, TraceContext } from './tracing.ts';
export { WorkQueue } from './work-queue.ts';
export { ProcessWorkers, type Work, type WorkOptions } from './worker.ts';
