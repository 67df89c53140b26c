import { formatBytes } from '@smalti/core-internal';
import type { KvMachine } from '@smalti/keyspace';
import { percentEncoded, scanQueues } from '../machine/queue-scan.ts';

/** The job queues count as a cause of a memory shortage if they hold at least this fraction of the state. */
const MIN_BACKLOG_SHARE = 1 / 4;
const MAX_QUEUES_NAMED = 3;
const MIB = 1024 * 1024;

/** Job queues that hold a large share of the state. */
export interface Backlog {
  /**
   * Advice for the error message. It names no queue, because it also reaches clients whose tickets do not
   * allow access to that queue.
   */
  readonly advice: string;
  /** The largest queues, for the log. */
  readonly largest: string;
}

/** Returns null if the queues hold too little of the state to explain a memory shortage. */
export function findBacklog(machine: KvMachine): Backlog | null {
  const queues = scanQueues(machine)
    .map(({ name, bytes, waiting, delayed, running, dead }) => ({
      name,
      bytes,
      jobs: waiting + delayed + running + dead,
    }))
    .sort((a, b) => b.bytes - a.bytes);
  const bytes = queues.reduce((sum, queue) => sum + queue.bytes, 0);
  if (bytes === 0 || bytes < machine.memory * MIN_BACKLOG_SHARE) return null;
  const jobs = queues.reduce((sum, queue) => sum + queue.jobs, 0);
  return {
    advice:
      `job queues hold ${formatBacklogSize({ bytes, jobs })} (see smalti queues, or the dashboard); ` +
      'add workers to drain the queues, delete jobs with smalti delete-jobs',
    largest: queues
      .slice(0, MAX_QUEUES_NAMED)
      .filter((queue, rank) => rank === 0 || queue.bytes >= MIB)
      .map((queue) => `${percentEncoded(queue.name)} (${formatBacklogSize(queue)})`)
      .join(', '),
  };
}

function formatBacklogSize({ bytes, jobs }: { readonly bytes: number; readonly jobs: number }): string {
  return `${formatBytes(bytes)} in ${jobs} ${jobs === 1 ? 'job' : 'jobs'}`;
}
