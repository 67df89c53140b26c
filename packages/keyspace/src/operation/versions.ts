/**
 * The machine version from which each rule applies. A replica applies an entry by the rules of that entry's
 * version, so these numbers never change. An operation names its own first version in its row, as `since`.
 */
export const SINCE = {
  /** A command can have conditions and several steps. */
  transactions: 2,
  /** A transaction can be marked `whole`. */
  wholeTransactions: 3,
  /** Collections, locks and job queues exist, with conditions on them and sections in a checkpoint. */
  collections: 3,
  /** Databases other than 0 exist. */
  databases: 4,
  /** A command can carry limits on its cost. */
  commandLimits: 4,
  /** A jump of group time extends the leases of locks and jobs. */
  leaseExtension: 4,
  /** The state records the calendar offset. */
  calendar: 5,
  /** Each queue has an alarm, which makes the group log a tick. */
  alarms: 5,
  /** A job whose lease has expired no longer counts as running. */
  expiredJobsWait: 5,
  /** The next holder of a deduplication key waits until the started job has finished. */
  startedJobKeys: 5,
  /** A queue records when its events began. */
  eventsStart: 5,
  /** A job that is put into the queue of a declared schedule gets the schedule's key. */
  scheduleKeys: 5,
  /** A schedule records its runs, and the occurrences that it has skipped. */
  runLog: 5,
  /** The messages of scripts and transactions are steps in the log. */
  loggedMessages: 5,
  /** Scripts may be slow, and transactions large. */
  slowScripts: 5,
  /** A job keeps its calendar date beside its due time. */
  jobDates: 6,
  /** A queue records since when a job is due. */
  dueSince: 6,
  /** Cancelling a running job releases its deduplication key. */
  cancelFreesKey: 6,
  /** A replacement that drops a job's result wakes the callers that await it. */
  droppedResultWakes: 6,
  /** A cancelled run of a batch accepts no more members. */
  finalCancel: 7,
  /** The error for a missing batch has its current text. */
  batchNotFoundText: 7,
  /** A stored schedule records the spec with which it started. */
  startSpec: 7,
} as const;
