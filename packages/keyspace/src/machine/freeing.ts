/**
 * Finds the transactions that may free more memory than they add. A gateway lets them run while memory is
 * full.
 */
import { jobsKey } from '../types/jobs/queue-keys.ts';
import { isQueryOpcode, operationOf } from './operations.ts';
import { canGrow } from './requirements.ts';
import type { KvCommand, KvStep, KvTransaction } from './types.ts';

/** Names the lease of a job. */
export interface HeldJob {
  readonly name: string;
  readonly id: string;
  readonly token: number;
}

/**
 * Returns true for a transaction with a step that completes a job or can remove data. A `MULTI` never counts,
 * because Redis refuses it.
 */
export function mayFree(command: KvCommand): command is KvCommand & KvTransaction {
  return command.op === 'transaction' && command.whole === true && command.steps.some(mayRemove);
}

function mayRemove(step: KvStep): boolean {
  const operation = operationOf(step.op);
  if (operation.completesJob?.(step)) return true;
  return !isQueryOpcode(operation.number) && !canGrow(operation, step) && operation.reserve?.(step) == null;
}

/**
 * Returns the jobs that a transaction is certain to complete if it writes at all. Each needs a condition on
 * its lease, and must come before any other kind of step, which could end that lease.
 */
export function completedJobs({ conditions, steps }: KvTransaction): HeldJob[] {
  const held = new Set(
    conditions.flatMap((each) =>
      'token' in each ? JSON.stringify([each.key, each.member, each.token]) : [],
    ),
  );
  const jobs: HeldJob[] = [];
  for (const step of steps) {
    if (!operationOf(step.op).completesJob?.(step)) break;
    const job = step as HeldJob;
    if (held.delete(JSON.stringify([jobsKey(job.name), job.id, job.token]))) jobs.push(job);
  }
  return jobs;
}
