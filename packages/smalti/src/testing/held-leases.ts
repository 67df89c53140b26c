import { toText } from '@smalti/collections/internal/backend';
import {
  decodeTakenJobs,
  effectiveTerms,
  type JobTerms,
  type KvCommand,
  type KvResult,
  type KvStep,
  TRANSACTION_LOCK_PREFIX,
} from '@smalti/keyspace/internal/wire';
import type { SimProcess, Simulation } from '@smalti/simulator';

/**
 * A job is at risk once this few lost leases or failures would move it to the dead-letter queue. Faults in
 * progress can still cost it one.
 */
const SPARE_ATTEMPTS = 2;

/** A lock or a job that a process holds. */
export interface Lease {
  readonly kind: 'lock' | 'job';
  /** Names the lock, or the job's queue, in the timeline. */
  readonly subject: string;
  readonly durationMs: number;
  /** True for a job that has been retried, and is close to the dead-letter queue. */
  readonly isAtRisk: boolean;
  /** The monotonic time at which the lease ends unless it is renewed. */
  endsAt: number;
}

/** Derives the locks and jobs that each process holds from its commands and their results. */
export class HeldLeases {
  readonly #simulation: Simulation;
  readonly #log: (text: string) => void;
  readonly #leases = new Map<SimProcess, Map<string, Lease>>();

  /** @param note receives a line for each grant of a lock. */
  constructor(simulation: Simulation, note: (text: string) => void) {
    this.#simulation = simulation;
    this.#log = note;
  }

  get holders(): SimProcess[] {
    return [...this.#leases.keys()].filter((process) => this.of(process).length > 0);
  }

  get isJobAtRisk(): boolean {
    return this.holders.some((process) => this.of(process).some(({ isAtRisk }) => isAtRisk));
  }

  of(process: SimProcess): Lease[] {
    const leases = process.alive ? [...(this.#leases.get(process)?.values() ?? [])] : [];
    return leases.filter(({ endsAt }) => endsAt > this.#simulation.now);
  }

  /**
   * The work under a lock is over when its release is sent. A job, in contrast, can run again until its end
   * is committed.
   */
  sending(process: SimProcess, command: KvCommand): void {
    if (command.op === 'release') this.#leases.get(process)?.delete(keyOf(command.name, command.holder));
  }

  answered(process: SimProcess, command: KvCommand | KvStep, result: KvResult): void {
    const leases = this.#leases.get(process) ?? new Map<string, Lease>();
    const { now } = this.#simulation;
    const renew = (key: string): void => {
      const lease = leases.get(key);
      if (lease !== undefined) lease.endsAt = now + lease.durationMs;
    };
    const take = (name: string, workerTerms: JobTerms): void => {
      for (const { id, terms, attempt, lostLeases } of decodeTakenJobs(result).jobs) {
        const { leaseMs, maxLostLeases, attempts } = effectiveTerms(terms, workerTerms);
        leases.set(keyOf(name, id), {
          kind: 'job',
          subject: `a job of ${toText(name)}`,
          durationMs: leaseMs,
          isAtRisk: isNearLimit(lostLeases, maxLostLeases) || isNearLimit(attempt - 1 - lostLeases, attempts),
          endsAt: now + leaseMs,
        });
      }
    };
    this.#leases.set(process, leases);
    switch (command.op) {
      case 'lock': {
        const { name, holder, ttl } = command;
        // The lock that orders contending transactions is internal, and protects nothing.
        if (result.kind !== 'integer' || name.startsWith(TRANSACTION_LOCK_PREFIX)) break;
        const subject = `lock ${toText(name)}`;
        this.#log(`${process.node} gets ${subject}, with the token ${result.value}`);
        leases.set(keyOf(name, holder), {
          kind: 'lock',
          subject,
          durationMs: ttl,
          isAtRisk: false,
          endsAt: now + ttl,
        });
        break;
      }
      case 'acquire':
        if (result.kind === 'integer') renew(keyOf(command.name, command.holder));
        break;
      case 'takejobs':
        take(command.name, command.terms);
        break;
      case 'finishjobs':
        for (const [id] of command.leases) leases.delete(keyOf(command.name, id));
        if (command.next !== null) take(command.name, command.next[0]);
        break;
      case 'settle':
        if (command.how === 'keep') renew(keyOf(command.name, command.id));
        else leases.delete(keyOf(command.name, command.id));
        break;
      case 'finish':
      case 'failjob':
      case 'bury':
        leases.delete(keyOf(command.name, command.id));
        break;
      case 'transaction':
        if (result.kind === 'results') for (const step of command.steps) this.answered(process, step, result);
        break;
    }
  }
}

function keyOf(name: string, holderOrJob: string): string {
  return JSON.stringify([name, holderOrJob]);
}

/**
 * A first attempt is never close to its limit: a program that allows no retry should see what a fault does to
 * it.
 */
function isNearLimit(count: number, limit: number): boolean {
  return count >= Math.max(1, limit - SPARE_ATTEMPTS);
}
