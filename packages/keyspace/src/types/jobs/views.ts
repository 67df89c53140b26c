import type { RunReference } from '../batches/views.ts';
import type { ScheduleRecord } from '../schedules/views.ts';

/*
 * The queries on queues answer with these objects as JSON. Their texts are latin1, like all stored texts, and
 * their times are group time. Only the occurrences of schedules are dates, in calendar time.
 */

import type { FailedAttemptView } from './job-notes.ts';
import type { QueueSettings } from './queue-settings.ts';

/**
 * `waiting` includes jobs that wait for another job, and jobs whose lease has expired. Only jobs with
 * `keepResultMs` are retained as `completed` or `cancelled`.
 */
export const JOB_STATES = ['waiting', 'delayed', 'running', 'dead', 'completed', 'cancelled'] as const;

export type JobState = (typeof JOB_STATES)[number];

export interface JobView {
  readonly id: string;
  readonly state: JobState;
  readonly attempt: number;
  readonly lostLeases: number;
  readonly priority: number;
  readonly key: string;
  readonly keepsResult: boolean;
  /** When a delayed job is due, or when a job has ended. */
  readonly at?: number;
  readonly progress?: string | undefined;
  /**
   * The job's result as JSON, or empty for `undefined`. A completed job lacks this field if its result was
   * dropped.
   */
  readonly result?: string;
  readonly reason?: string;
  readonly error?: string;
  /** The last failed attempts that were followed by a retry. */
  readonly errors?: readonly FailedAttemptView[];
  /** Set for a running job that was cancelled. */
  readonly isCancelling?: boolean;
  /** The run of which a live or dead job is a member. */
  readonly batch?: RunReference;
  /** The run for which a delayed job waits, or for which a dead job would wait if it were requeued. */
  readonly after?: RunReference;
  /** The job dies unless it is taken before this time. */
  readonly startBy?: number;
}

export interface JobPage {
  readonly jobs: readonly JobView[];
  /** The cursor of the next page; null after the last. */
  readonly next: string | null;
}

export const JOB_EVENT_TYPES = ['completed', 'failed', 'dead', 'cancelled'] as const;

export interface JobEventView {
  readonly sequence: number;
  readonly type: (typeof JOB_EVENT_TYPES)[number];
  readonly id: string;
  readonly attempt: number;
  readonly time: number;
  readonly reason: string;
}

export interface JobEventPage {
  /** The sequence number of the newest event; 0 if there is none. */
  readonly last: number;
  /**
   * When the queue first recorded events at state machine version 5. It is absent or different after the
   * queue was deleted.
   */
  readonly since?: number | undefined;
  readonly events: readonly JobEventView[];
}

/**
 * Counts a queue's completed jobs, its failed attempts, and the jobs that moved to its dead-letter queue. A
 * job's last failure counts as both `failed` and `dead`. A job that dies without an attempt, for example
 * because it missed `startBy`, counts only as `dead`.
 */
export interface QueueCounters {
  readonly completed: number;
  readonly failed: number;
  readonly dead: number;
}

export interface QueueView {
  readonly name: string;
  readonly waiting: number;
  readonly delayed: number;
  readonly running: number;
  readonly dead: number;
  /** The time since which the oldest waiting job has waited; null if none waits. */
  readonly oldestWaitingAt: number | null;
  /** The estimated memory of all the queue's collections; 0 if the queue does not exist. */
  readonly bytes: number;
  readonly counters: QueueCounters;
  readonly settings: QueueSettings;
  readonly schedule: ScheduleRecord | null;
  /** The number of stored schedules; absent if there is none. */
  readonly schedules?: number | undefined;
}
