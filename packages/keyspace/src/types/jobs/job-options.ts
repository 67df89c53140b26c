/** The options that a producer or a worker has set. 0 means that an option is not set. */
export interface JobTerms {
  readonly attempts: number;
  readonly leaseMs: number;
  readonly maxLostLeases: number;
}

export const NO_TERMS: JobTerms = Object.freeze({ attempts: 0, leaseMs: 0, maxLostLeases: 0 });

const DEFAULT_ATTEMPTS = 5;
const DEFAULT_LEASE_MS = 30_000;
/**
 * A job that keeps losing its lease is suspected of crashing its workers, and then runs in isolation. This
 * minimum for the default `maxLostLeases` allows the job two isolated runs.
 */
const MIN_DEFAULT_LOST_LEASES = 4;

/**
 * Returns the options that apply to a job: the producer's, then the worker's, then the defaults. If both set
 * a lease duration, the longer one applies.
 */
export function effectiveTerms(producer: JobTerms, worker: JobTerms): JobTerms {
  const attempts = producer.attempts || worker.attempts || DEFAULT_ATTEMPTS;
  return {
    attempts,
    leaseMs: Math.max(producer.leaseMs, worker.leaseMs) || DEFAULT_LEASE_MS,
    maxLostLeases:
      producer.maxLostLeases || worker.maxLostLeases || Math.max(attempts, MIN_DEFAULT_LOST_LEASES),
  };
}

/**
 * The delay before a retry starts at `delayMs` and doubles up to `maxDelayMs`. Up to `jitterPercent` of the
 * delay is subtracted at random.
 */
export interface JobBackoff {
  readonly delayMs: number;
  readonly maxDelayMs: number;
  readonly jitterPercent: number;
}

/**
 * The producer's options that state machine version 3 cannot represent. 0 and null mean that an option is not
 * set.
 */
export interface JobExtras {
  /** Jobs with a higher priority are taken first. */
  readonly priority: number;
  /** How long the outcome is kept after the job has completed or was cancelled. */
  readonly keepResultMs: number;
  /** The time limit of an attempt. Only the worker reads this option and the backoff. */
  readonly timeLimitMs: number;
  readonly backoff: JobBackoff | null;
}

export const NO_EXTRAS: JobExtras = Object.freeze({
  priority: 0,
  keepResultMs: 0,
  timeLimitMs: 0,
  backoff: null,
});

export const MAX_PRIORITY = 1_023;
/** The maximum length of a job's key, and of its deduplication key. */
export const MAX_JOB_KEY_BYTES = 256;
export const MAX_RESULT_BYTES = 1024 * 1024;
export const MAX_PROGRESS_BYTES = 16 * 1024;
/**
 * One command handles at most this many jobs for each kind of state transition, because every replica applies
 * the command without yielding to the event loop.
 */
export const MAX_JOBS_PER_ENTRY = 1_000;
/** One command also stops moving jobs once it has copied this many bytes of payloads. */
export const MAX_MOVED_BYTES = 16 * 1024 * 1024;
/** The work of adding or requeuing a job that has links to batches or a deadline. */
export const LINKED_JOB_WORK = 24;

/** Limits the jobs, and the bytes of their records, that one entry moves. */
export class MoveBudget {
  #jobsLeft = MAX_JOBS_PER_ENTRY;
  #bytesLeft = MAX_MOVED_BYTES;

  get isSpent(): boolean {
    return this.#jobsLeft <= 0 || this.#bytesLeft <= 0;
  }

  /** Counts one move. Returns false if the budget was already spent. */
  charge(bytes = 0): boolean {
    const { isSpent } = this;
    this.#jobsLeft--;
    this.#bytesLeft -= bytes;
    return !isSpent;
  }
}
