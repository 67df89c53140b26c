export { type DeadJob, DeadJobs } from './dead-jobs.ts';
export { Job, type RetryOptions } from './job.ts';
export type { JobError } from './job-error.ts';
export { type JobOptions, type PutOptions, WORK_QUEUE_OPTIONS, type WorkQueueOptions } from './options.ts';
export { WorkQueue } from './work-queue.ts';
export { ProcessWorkers, type Work, type WorkOptions } from './worker.ts';
