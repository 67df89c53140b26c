import { checks, type Flags, readFlag, UsageError } from '@smalti/node/internal';

/** Selects the tasks that have all the properties that are not null. */
export type TaskFilter = {
  readonly name: string | null;
  readonly state: 'pending' | 'failed' | null;
  readonly prefix: string | null;
};

/** A command that lists queues, jobs, batches, schedules, tasks or locks. It prints at most `limit` rows. */
export type ListCommand = { readonly limit: number } & (
  | { readonly name: 'locks' }
  | { readonly name: 'tasks'; readonly filter: TaskFilter }
  /** With `batch`, it shows only the newest run of that name. */
  | { readonly name: 'batches'; readonly batch: string | null }
  /**
   * With `queue`, it lists that queue's stored schedules instead of the declared ones. With `schedule`, it
   * shows only that one.
   */
  | { readonly name: 'schedules'; readonly queue: string | null; readonly schedule: string | null }
  /** The throughput is measured over `sampleMs`, or not at all if that is 0. */
  | { readonly name: 'queues'; readonly sampleMs: number }
  | { readonly name: 'jobs'; readonly queue: string; readonly state: string; readonly id: string | null }
);

/** A command that changes a queue, its jobs, a schedule or tasks. */
export type ChangeCommand =
  | { readonly name: 'hold-tasks' | 'release-tasks'; readonly queue: null }
  | { readonly name: 'retry-task' | 'run-task' | 'cancel-task'; readonly key: string; readonly queue: null }
  | { readonly name: 'retry-tasks' | 'cancel-tasks'; readonly filter: TaskFilter; readonly queue: null }
  | { readonly name: 'resume-queue' | 'drain-queue' | 'delete-queue'; readonly queue: string }
  /** Without `forMs`, the queue is paused until it is resumed. */
  | { readonly name: 'pause-queue'; readonly queue: string; readonly forMs: number | null }
  | { readonly name: 'pause-schedule' | 'resume-schedule'; readonly schedule: string; readonly queue: string }
  /** `queue` is null for a declared schedule. */
  | {
      readonly name: 'run-schedule' | 'delete-schedule';
      readonly schedule: string;
      readonly queue: string | null;
    }
  | {
      readonly name: 'retry-jobs' | 'cancel-jobs' | 'delete-jobs';
      readonly queue: string;
      /** The jobs are selected by id or by state, never both: either `ids` is empty, or `state` is null. */
      readonly ids: readonly string[];
      readonly state: string | null;
    };

export type JobCommand = ListCommand | ChangeCommand;

const JOB_COMMAND_NAMES: readonly string[] = [
  'queues',
  'jobs',
  'batches',
  'schedules',
  'locks',
  'pause-queue',
  'resume-queue',
  'drain-queue',
  'delete-queue',
  'retry-jobs',
  'cancel-jobs',
  'delete-jobs',
  'run-schedule',
  'pause-schedule',
  'resume-schedule',
  'delete-schedule',
  'tasks',
  'retry-task',
  'run-task',
  'cancel-task',
  'retry-tasks',
  'cancel-tasks',
  'hold-tasks',
  'release-tasks',
] satisfies JobCommand['name'][];

export const DEFAULT_JOB_LIMIT = 20;
export const DEFAULT_LIST_LIMIT = 1_000;
export const MAX_LIST_LIMIT = 100_000;
const MAX_SAMPLE_MS = 60_000;

export function isJobCommandName(name: string): name is JobCommand['name'] {
  return JOB_COMMAND_NAMES.includes(name);
}

export function isJobCommand(command: { readonly name: string }): command is JobCommand {
  return isJobCommandName(command.name);
}

/**
 * The node validates the states and ids of jobs.
 * @throws UsageError
 */
export function parseJobCommand(
  name: JobCommand['name'],
  words: readonly string[],
  flags: Flags,
): JobCommand {
  const [first = '', ...ids] = words;
  const state = readFlag<string | null>(flags, 'state', checks.text, null);
  const queue = readFlag<string | null>(flags, 'queue', checks.text, null);
  const byDefault = name === 'jobs' ? DEFAULT_JOB_LIMIT : DEFAULT_LIST_LIMIT;
  const limit = readFlag(flags, 'limit', checks.wholeNumber(1, MAX_LIST_LIMIT), byDefault);
  switch (name) {
    case 'queues':
      return { name, limit, sampleMs: readFlag(flags, 'sample', checks.duration(0, MAX_SAMPLE_MS), 1_000) };
    case 'schedules':
      return { name, limit, queue, schedule: words[0] ?? null };
    case 'batches':
      return { name, limit, batch: words[0] ?? null };
    case 'tasks':
      return { name, limit, filter: parseTaskFilter(flags, state) };
    case 'retry-tasks':
    case 'cancel-tasks': {
      const filter = parseTaskFilter(flags, state);
      if (Object.values(filter).some((value) => value !== null)) return { name, filter, queue: null };
      throw new UsageError(
        '--name, --state or --prefix',
        undefined,
        'is required; smalti tasks with the same filters lists the tasks that they select',
      );
    }
    case 'hold-tasks':
    case 'release-tasks':
      return { name, queue: null };
    case 'retry-task':
    case 'run-task':
    case 'cancel-task':
      return { name, key: first, queue: null };
    case 'locks':
      return { name, limit };
    case 'jobs':
      return { name, limit, queue: first, state: state ?? 'waiting', id: ids[0] ?? null };
    case 'pause-queue':
      return { name, queue: first, forMs: readFlag<number | null>(flags, 'for', checks.pauseDuration, null) };
    case 'resume-queue':
    case 'drain-queue':
    case 'delete-queue':
      return { name, queue: first };
    case 'pause-schedule':
    case 'resume-schedule':
      if (queue !== null) return { name, schedule: first, queue };
      throw new UsageError(
        '--queue',
        undefined,
        'is required, because only a stored schedule can be paused; for a declared one, pause its queue schedule:NAME',
      );
    case 'run-schedule':
    case 'delete-schedule':
      return { name, schedule: first, queue };
    default:
      if ((ids.length === 0) === (state === null))
        throw new UsageError(
          '--state',
          undefined,
          'selects all jobs in a state, so it cannot be combined with job ids',
        );
      return { name, queue: first, ids, state };
  }
}

function parseTaskFilter(flags: Flags, state: string | null): TaskFilter {
  if (state !== null && state !== 'pending' && state !== 'failed')
    throw new UsageError('--state', state, 'must be pending or failed');
  const read = (flag: string): string | null => readFlag<string | null>(flags, flag, checks.text, null);
  return { name: read('name'), state, prefix: read('prefix') };
}
