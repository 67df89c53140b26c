/*
 * The entry point `@smalti/keyspace/internal/wire`: the part of the keyspace that a client needs. It runs in
 * browsers, and must not import the operation table or the machine except as types.
 */

export { OUT_OF_MEMORY, TOO_MUCH_WORK } from './machine/budget.ts';
export {
  isRenewal,
  type MirroredQuery,
  mirrorTypeOf,
  overlaps,
  takeTermsOf,
} from './machine/client-facts.ts';
export type {
  KvCommand,
  KvCondition,
  KvPlainCommand,
  KvQuery,
  KvStep,
  StringCondition,
} from './machine/types.ts';
export { type KvResult, type KvScored, OK, WRONG_TYPE } from './operation/result.ts';
export { kvResults } from './operation/result-codec.ts';
export { CALENDAR_KEY } from './operation/system/calendar.ts';
export type { Change, Changes } from './storage/changes/changes.ts';
export { Fifo } from './storage/changes/fifo.ts';
export { type KvItem, textOf } from './storage/values/item.ts';
export {
  fieldBytes,
  Latin1Reader,
  Latin1Writer,
  latin1Of,
  varintBytes,
  writeLatin1,
} from './storage/values/latin1-bytes.ts';
export {
  type BatchPage,
  type BatchView,
  type CancelledPage,
  decodeLinks,
  MAX_BATCH_NAME_BYTES,
  MAX_LINKED_JOBS_PER_PUT,
  type MemberView,
  type RunReference,
} from './types/batches/views.ts';
export {
  decodeJobNotes,
  decodeSteps,
  type FailedAttemptView,
  MAX_STEP_NAME_BYTES,
  MAX_STEP_RESULT_BYTES,
  MAX_STEPS,
} from './types/jobs/job-notes.ts';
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
} from './types/jobs/job-options.ts';
export {
  createdAt,
  decodeDeadJob,
  decodeTakenJobs,
  type ExpiredLease,
  formatJobId,
  parseJobId,
  RANDOM_ID_BYTES,
  type TakenJob,
} from './types/jobs/job-record.ts';
export {
  jobsKey,
  type QueuePart,
  queueKey,
  RESULT_PARTS,
  SCHEDULE_QUEUE_PREFIX,
} from './types/jobs/queue-keys.ts';
export {
  DEFAULT_QUEUE_LIMITS,
  type QueueLimitsView,
  queueLimitsView,
  type Rate,
} from './types/jobs/queue-settings.ts';
export {
  type JobOrigin,
  MAX_MARKED_TRACE_BYTES,
  type ValueOrigin,
  valueOriginOf,
  withValueOrigin,
} from './types/jobs/value-origin.ts';
export {
  JOB_STATES,
  type JobEventPage,
  type JobEventView,
  type JobPage,
  type JobState,
  type JobView,
  type QueueCounters,
  type QueueView,
} from './types/jobs/views.ts';
export {
  LAST_HOLDERS_KEY,
  leaseKey,
  MAX_LOCK_NAME_BYTES,
  TRANSACTION_LOCK_PREFIX,
  TRANSACTION_LOCK_TTL_MS,
  waiterRefreshMs,
  waitersKey,
} from './types/locks/lock-keys.ts';
export type { FirstWaiter } from './types/locks/waiters.ts';
export {
  findWindow,
  MAX_OPEN_WINDOWS,
  type RateWindow,
  TOO_MANY_WINDOWS,
} from './types/rate-limits/windows.ts';
export { decodeRunNote } from './types/schedules/run-note.ts';
export {
  alreadyRunUntil,
  type Correction,
  corrected,
  correctionOf,
  DECLARATION_MS,
  type DueSchedule,
  type Fired,
  judgeOccurrence,
  MAX_COUNTED_OCCURRENCES,
  MAX_SCHEDULE_VALUE_BYTES,
  type Occurrence,
  type OccurrenceRange,
  OVERLAPS,
  type Overlap,
  type RunView,
  type ScheduleRecord,
  type ScheduleView,
  type StoredSchedulePage,
  type StoredScheduleRecord,
} from './types/schedules/views.ts';
export { decodeScored, encodeScored } from './types/sorted-sets/member.ts';
export { addDecimals, parseDecimal } from './types/strings/decimal.ts';
export { deltaForExactSum, fitsNumber, inexactSumIn } from './types/strings/exact-sums.ts';
