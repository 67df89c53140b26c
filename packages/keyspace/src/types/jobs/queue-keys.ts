import { MAX_COLLECTION_KEY_BYTES } from '../../storage/limits.ts';

/** The maximum length of a queue's name. The keys of its collections add a one-byte prefix. */
export const MAX_QUEUE_NAME_BYTES = MAX_COLLECTION_KEY_BYTES - 1;

/**
 * A queue consists of these collections of the system database. The key of each is a letter and the queue's
 * name. State machine version 3 has only `jobs` and `dead`. Version 6 added `dueSince`, `dates`, `deadlines`
 * and `links`, and version 5 the others with a capital letter.
 */
export const QUEUE_PARTS = {
  /** The record of every live job except those in `suspects`. `StoredQueue` explains the scores. */
  jobs: ['q', 'zset'],
  /** The jobs that wait to be run in isolation, because they may be crashing their workers. */
  suspects: ['s', 'zset'],
  /** The dead-letter queue. A score is the time at which the job died. */
  dead: ['d', 'zset'],
  /** The ids of running jobs, by the end of their leases. */
  running: ['r', 'zset'],
  /**
   * The ids of delayed jobs that have a priority or need a concurrency slot of their key, by due time. A job
   * that waits for a batch has the score infinity.
   */
  delayed: ['u', 'zset'],
  /**
   * The ids of the waiting jobs whose score in `jobs` is not the time since which they are due, by that time.
   * It does not affect their order.
   */
  dueSince: ['O', 'zset'],
  /**
   * The ids of the jobs that were put for a date while there was a calendar offset, by that date. See
   * `JobDates`.
   */
  dates: ['A', 'zset'],
  /** The ids of the jobs that must start by a time, by that time. See `JobDeadlines`. */
  deadlines: ['D', 'zset'],
  /** See `JobLinks`. */
  links: ['L', 'hash'],
  /** See `KeySlots`. */
  slots: ['k', 'hash'],
  /** `DedupKeys` describes this collection and the next. */
  dedup: ['x', 'hash'],
  started: ['S', 'hash'],
  /** See `QueueSettings`. */
  settings: ['m', 'hash'],
  /** See `RateLog`. */
  rate: ['v', 'zset'],
  /** See `KeyRates`. */
  keyRates: ['K', 'hash'],
  /** See `JobNotes`. */
  notes: ['N', 'hash'],
  /** The ids of the running jobs that were cancelled, and whose attempts have not ended yet. */
  cancelling: ['C', 'hash'],
  /** The last progress report of each job. */
  progress: ['g', 'hash'],
  /** `QueueHistory` describes this collection and the next two. */
  outcomes: ['o', 'hash'],
  events: ['e', 'hash'],
  counters: ['n', 'hash'],
  /** The declared schedule that feeds the queue. */
  schedule: ['c', 'hash'],
  /** The record of each stored schedule, and the job that its occurrences copy. */
  timetable: ['T', 'hash'],
  templates: ['P', 'hash'],
  /** `RunLog` describes this collection and the next. */
  runs: ['R', 'hash'],
  unfinished: ['W', 'hash'],
} as const;

/** The name of a schedule's queue is this prefix followed by the name of the schedule. */
export const SCHEDULE_QUEUE_PREFIX = 'schedule:';

export type QueuePart = keyof typeof QUEUE_PARTS;

/** The collections whose changes concern a caller that awaits a job's result. Their members are job ids. */
export const RESULT_PARTS: readonly QueuePart[] = [
  /* mark: wakes-producers */ 'outcomes',
  'progress',
  'dead',
];

export function queueKey(part: QueuePart, name: string): string {
  return QUEUE_PARTS[part][0] + name;
}

/** Returns the key of the waiting and running jobs of a queue. */
export function jobsKey(name: string): string {
  return queueKey('jobs', name);
}
