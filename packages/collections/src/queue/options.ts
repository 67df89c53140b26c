import type { OptionNames } from '@smalti/core';
import { type JobTerms, NO_TERMS } from '@smalti/keyspace/wire';
import {
  CALL_OPTIONS,
  type CallOptions,
  VALUE_OPTIONS,
  type ValueOptions,
} from '../typed/keyspace-client.ts';
import { wholeNumber } from '../typed/options.ts';

/**
 * How a job is run. Options that the producer sets, on its queue or on `put`, are stored with the job. The options of the worker's queue apply
 * where the producer has set none.
 */
export interface JobOptions {
  /**
   * A worker keeps a job for this many milliseconds without extending the lease; after that another worker can take it. `work` extends the
   * lease for as long as the handler runs. If both the producer and the worker set it, the longer lease applies. Default 30,000.
   */
  readonly leaseMs?: number;
  /** A job moves to the dead-letter queue when it has failed this often. Lost leases and shutdowns do not count. Default 5. */
  readonly attempts?: number;
  /**
   * A job moves to the dead-letter queue when its lease has run out this often, as it does when the worker crashes. With 1, a job is not run
   * again after a crash. Default: `attempts`, and at least 4.
   */
  readonly maxLostLeases?: number;
}

const JOB_OPTIONS: OptionNames<JobOptions> = { leaseMs: true, attempts: true, maxLostLeases: true };

/** The options of a job queue. */
export interface WorkQueueOptions<V> extends ValueOptions<V>, JobOptions {}

export const WORK_QUEUE_OPTIONS: OptionNames<WorkQueueOptions<unknown>> = {
  ...VALUE_OPTIONS,
  ...JOB_OPTIONS,
};

/** The options of `put` and `putAll`. */
export interface PutOptions extends CallOptions, JobOptions {
  /** The jobs can be taken after this many milliseconds. Default 0. */
  readonly delayMs?: number;
}

export const PUT_OPTIONS: OptionNames<PutOptions> = { ...CALL_OPTIONS, ...JOB_OPTIONS, delayMs: true };

const MIN_LEASE_MS = 100;
const MAX_COUNT = 2 ** 32 - 1;

/** Checks the options, and takes those that are not given from `base`. @throws SmaltiError `BAD_OPTION` */
export function jobTermsOf(where: string, options: JobOptions, base = NO_TERMS): JobTerms {
  const count = (option: 'attempts' | 'maxLostLeases'): number => {
    const value = options[option];
    return value === undefined ? base[option] : wholeNumber(where, option, Math.min(value, MAX_COUNT), 1);
  };
  const { leaseMs } = options;
  return {
    leaseMs:
      leaseMs === undefined ? base.leaseMs : wholeNumber(where, 'leaseMs', Math.ceil(leaseMs), MIN_LEASE_MS),
    attempts: count('attempts'),
    maxLostLeases: count('maxLostLeases'),
  };
}
