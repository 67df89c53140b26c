/*
 * The entry point `@smalti/keyspace/wire`: the part of the keyspace that a client needs. It runs in browsers, and must not import the operation
 * table or the machine except as types.
 */
export type { Change, Changes } from './changes/changes.ts';
export { Fifo } from './changes/fifo.ts';
export {
  effectiveTerms,
  type JobBackoff,
  type JobExtras,
  type JobTerms,
  MAX_JOB_KEY_BYTES,
  MAX_JOBS_PER_ENTRY,
  MAX_PRIORITY,
  MAX_PROGRESS_BYTES,
  MAX_RESULT_BYTES,
  NO_EXTRAS,
  NO_TERMS,
} from './jobs/job-options.ts';
export {
  createdAt,
  deadIn,
  type ExpiredLease,
  idOf,
  shownId,
  type TakenJob,
  takenIn,
} from './jobs/job-record.ts';
export { jobsKey, type QueuePart, queueKey, SCHEDULE_QUEUE_PREFIX } from './jobs/queue-keys.ts';
export {
  DECLARATION_MS,
  JOB_STATES,
  type JobEventPage,
  type JobEventView,
  type JobPage,
  type JobState,
  type JobView,
  type Occurrence,
  type QueueCounters,
  type QueueView,
  type ScheduleView,
} from './jobs/views.ts';
export { OUT_OF_MEMORY } from './machine/budget.ts';
export { withFallbacks } from './machine/fallbacks.ts';
export { type KvItem, textOf } from './machine/item.ts';
export { fieldBytes, Latin1Reader, Latin1Writer, latin1Of, varintBytes } from './machine/latin1-bytes.ts';
export { type KvResult, type KvScored, OK, WRONG_TYPE } from './machine/result.ts';
export { kvResults } from './machine/result-codec.ts';
export type { KvCommand, KvCondition, KvPlainCommand, KvQuery, KvStep } from './machine/types.ts';
export { kept, scored } from './sorted-sets/member.ts';
export {
  leaseKey,
  MAX_LOCK_NAME_BYTES,
  TRANSACTION_LOCK_PREFIX,
  waiterRefreshMs,
  waitersKey,
} from './system/lock-keys.ts';
