import { SmaltiError } from '@smalti/core';
import {
  createdAt,
  type FailedAttemptView,
  formatJobId,
  type JobPage,
  type JobState,
  type JobView,
  type KvResult,
  parseJobId,
} from '@smalti/keyspace/internal/wire';
import { dateOf } from '../../backend/keyspace-client.ts';
import type { Backend } from '../../backend/state-view.ts';
import { parseJson, valuesOf } from '../../calls/results.ts';
import { describeValue, toText } from '../../calls/stored-text.ts';
import type { Values } from '../../keys/values.ts';
import type { JobError } from './job-error.ts';
import type { JsonForm } from './json-form.ts';

export type { JobState };

/** An attempt that has failed, and was followed by a retry. */
export interface FailedAttempt {
  readonly attempt: number;
  readonly failedAt: Date;
  /** The first 500 bytes of the error's name and message. */
  readonly reason: string;
}

export function toFailedAttempts(client: Backend, errors: readonly FailedAttemptView[]): FailedAttempt[] {
  return errors.map(({ attempt, time, reason }) => ({
    attempt,
    failedAt: dateOf(client, time),
    reason: toText(reason),
  }));
}

/** The state of a job. */
export interface JobStatus<R = unknown> {
  readonly id: string;
  readonly state: JobState;
  /** How often the job was taken. */
  readonly attempts: number;
  /** How many of the job's attempts lost their lease. */
  readonly lostLeases: number;
  readonly priority: number;
  readonly key?: string;
  readonly createdAt: Date;
  /** When a delayed job is due. A job that waits for a batch has `after` instead. */
  readonly dueAt?: Date;
  /** When the job completed, died or was cancelled. */
  readonly endedAt?: Date;
  /** The last value of `job.progress`, until the job ends. */
  readonly progress?: unknown;
  /** The value that the handler returned, if the job has completed. */
  readonly result?: JsonForm<R>;
  /** Why a dead job was moved to the dead-letter queue, in one line. */
  readonly reason?: string;
  /** The error that a dead job's last attempt threw, if any. */
  readonly error?: JobError;
  /**
   * The last ten failed attempts that were followed by a retry, oldest first. Only an unfinished or dead job
   * has them.
   */
  readonly errors?: readonly FailedAttempt[];
  /** True for a running job that was cancelled, until its handler has ended. */
  readonly cancelling?: boolean;
  /**
   * The name of the batch of which an unfinished or dead job is a member. `batchRun` is the number of that
   * batch's run.
   */
  readonly batch?: string;
  readonly batchRun?: number;
  /**
   * The name of the batch for which a delayed job waits, or for which a dead job would wait again if it were
   * requeued. `afterRun` is the number of that batch's run.
   */
  readonly after?: string;
  readonly afterRun?: number;
  /** The job moves to the dead-letter queue unless a worker takes it before this date. */
  readonly startBy?: Date;
}

/** The status of a job, with the `value` that was put. */
export interface JobInfo<V, R = unknown> extends JobStatus<R> {
  /**
   * The value with which the job was put. It is undefined after the job has completed or was cancelled, or if
   * the queue's codec cannot decode it.
   */
  readonly value: V | undefined;
}

/**
 * Converts an id to its stored form.
 * @throws SmaltiError `BAD_OPTION`
 */
export function toStoredJobId(where: string, id: string | null): string {
  const stored = parseJobId(id?.toString?.() ?? '');
  if (stored !== null) return stored;
  const text = `${where}: invalid job id ${typeof id === 'string' || id == null ? JSON.stringify(id) : `(${describeValue(id)})`}; expected one such as 1798140000000000-0`;
  throw new SmaltiError('BAD_OPTION', text, { outcome: 'not-applied' });
}

/** Reads the result of `getjobs` or `listjobs`. */
export function parseJobPage(result: KvResult): JobPage & { readonly payloads: readonly (string | null)[] } {
  const [page = result, payloads = result] = result.kind === 'results' ? result.results : [];
  return { ...parseJson<JobPage>(page), payloads: valuesOf(payloads) };
}

export function toJobStatus<R>(client: Backend, view: JobView): JobStatus<R> {
  const { id, state, attempt, lostLeases, priority, key, at, progress, result, reason, error } = view;
  return {
    id: formatJobId(id),
    state,
    attempts: attempt,
    lostLeases,
    priority,
    ...(key === '' ? {} : { key: toText(key) }),
    createdAt: dateOf(client, createdAt(id)),
    ...(at === undefined ? {} : { [state === 'delayed' ? 'dueAt' : 'endedAt']: dateOf(client, at) }),
    ...(progress === undefined ? {} : { progress: parseStoredJson(progress) }),
    ...(result ? { result: parseStoredJson(result) as JsonForm<R> } : {}),
    ...(reason === undefined ? {} : { reason: toText(reason) }),
    ...(error ? { error: parseStoredJson(error) as JobError } : {}),
    ...(view.errors ? { errors: toFailedAttempts(client, view.errors) } : {}),
    ...(view.isCancelling ? { cancelling: true } : {}),
    ...(view.batch && { batch: toText(view.batch.name), batchRun: view.batch.run }),
    ...(view.after && { after: toText(view.after.name), afterRun: view.after.run }),
    ...(view.startBy === undefined ? {} : { startBy: dateOf(client, view.startBy) }),
  };
}

/**
 * Returns undefined if there is no payload, or if the codec rejects it. One undecodable job must not prevent
 * the other jobs from being listed.
 */
export function tryDecodeValue<V>(values: Values<V>, payload: string | null | undefined): V | undefined {
  try {
    return payload == null ? undefined : values.fromStored(payload);
  } catch {
    return undefined;
  }
}

/** Parses JSON that another process has stored. Returns undefined if it is empty or invalid. */
export function parseStoredJson(stored: string): unknown {
  try {
    return JSON.parse(toText(stored));
  } catch {
    return undefined;
  }
}
