import type { Clock } from '@smalti/core';
import type { KvCommand, KvResult } from '@smalti/keyspace';
import { decodeTakenJobs } from '@smalti/keyspace/internal';
import { effectiveTerms, takeTermsOf } from '@smalti/keyspace/internal/wire';

/** A connection remembers this many replies with jobs. */
const MAX_GRANTS = 256;

interface Grant {
  readonly sequence: number;
  readonly queue: string;
  readonly jobs: readonly { readonly id: string; readonly token: number; readonly leaseMs: number }[];
  /** When the leases began or were last renewed, at the earliest; infinite during a renewal. */
  renewedAt: number;
}

/**
 * Renews the leases of jobs whose reply is still on its way to the worker, because it is large or waits
 * behind other replies. The worker cannot renew them itself before it knows their tokens. It only reports
 * that it is still waiting, so the jobs of a worker that has died expire as usual.
 */
export class GrantedJobs {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #renew: (command: KvCommand) => Promise<unknown>;
  /** The grants that the client has not acknowledged, by the id of their call. */
  readonly #grants = new Map<number, Grant>();

  constructor(clock: Pick<Clock, 'now'>, renew: (command: KvCommand) => Promise<unknown>) {
    this.#clock = clock;
    this.#renew = renew;
  }

  /**
   * Must be called with the result of each write.
   * @param sentAt a time before the write was applied.
   */
  record(callId: number, sequence: number, command: KvCommand, result: KvResult, sentAt: number): void {
    const terms = takeTermsOf(command);
    if (terms === undefined) return;
    const jobs = decodeTakenJobs(result).jobs.map(({ id, token, terms: producer }) => ({
      id,
      token,
      leaseMs: effectiveTerms(producer, terms).leaseMs,
    }));
    if (jobs.length === 0 || this.#grants.size >= MAX_GRANTS) return;
    this.#grants.set(callId, {
      sequence,
      queue: (command as { name: string }).name,
      jobs,
      renewedAt: sentAt,
    });
  }

  /** Forgets the grants up to this sequence number, which the client has received. */
  acknowledge(through: number): void {
    if (this.#grants.size === 0) return;
    for (const [callId, { sequence }] of this.#grants) if (sequence <= through) this.#grants.delete(callId);
  }

  /** Renews the call's jobs if a third of a lease has passed. Returns false if the call has granted none. */
  keep(callId: number): boolean {
    const grant = this.#grants.get(callId);
    if (grant === undefined) return false;
    const { queue: name, jobs } = grant;
    const now = this.#clock.now();
    if (jobs.every(({ leaseMs }) => now < grant.renewedAt + leaseMs / 3)) return true;
    grant.renewedAt = Number.POSITIVE_INFINITY;
    const renewals = jobs.map(({ id, token, leaseMs }) =>
      this.#renew({
        op: 'settle',
        name,
        id,
        token,
        how: /* mark: keeps-granted-job */ 'keep',
        delay: leaseMs,
        reason: '',
      }),
    );
    void Promise.allSettled(renewals).then(() => {
      grant.renewedAt = now;
    });
    return true;
  }
}
