import type { KvCommand, KvResult } from '@smalti/keyspace';
import { latin1Of } from '@smalti/keyspace/internal';
import { formatJobId, RANDOM_ID_BYTES, SCHEDULE_QUEUE_PREFIX } from '@smalti/keyspace/internal/wire';
import {
  type KvService,
  type NodeService,
  percentEncoded,
  showCommand,
  storedText,
  usesKeyspace,
} from '@smalti/node/internal';
import type { JobsChanged } from '@smalti/node/internal/view';
import { performance } from '@smalti/platform-node/internal';
import type { Context } from 'hono';
import { describeCaller } from '../../http-requests/admin-token.ts';
import { awaitGroup, awaitWriteHandle, handleOf } from '../../http-requests/group-handles.ts';
import { badRequest, HttpError, toHttpError } from '../../http-requests/http-error.ts';
import {
  notFoundText,
  parseBefore,
  parseJobIds,
  parseName,
  parsePauseMs,
  parseState,
} from '../../http-requests/job-parameters.ts';
import { parseTimeout, wholeNumber } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import { queueView } from '../../listings/listings.ts';
import type { AdminRoute } from './admin-route.ts';
import { type JobAction, type JobBounds, JobChanges, STATES_OF_ACTION } from './job-changes.ts';

/** A POST route that changes queues, jobs or schedules. */
interface JobRoute extends Pick<AdminRoute, 'path' | 'parameters' | 'answer'> {
  /** Validates the request. A request for which this throws is not recorded in the audit log. */
  prepare(context: Context<HttpEnv>, service: KvService): Change;
}

/** A validated request. */
interface Change {
  /** The kind of its audit entry. The default is `jobs`. */
  readonly order?: 'jobs' | 'calls';
  /** The audit entry of an unfinished change uses this noun. The default is `jobs`. */
  readonly items?: 'jobs' | 'tasks';
  /** Describes the change for the audit log, after it has run or failed. */
  detail(): string;
  run(): Promise<JobsChanged>;
}

const ROUTE_DEFINITIONS: readonly JobRoute[] = [
  {
    path: '/admin/queues/pause',
    parameters: ['queue'],
    answer: 'Stops workers from taking the jobs of `?queue=NAME`.',
    prepare: (context, service) => planQueuePause(context, service, 'pause'),
  },
  {
    path: '/admin/queues/pause-for',
    parameters: ['queue', 'for'],
    answer:
      'Pauses `?queue=NAME` for `&for=DURATION`, such as `15m`. `changed` is 0 if the queue is already paused for longer.',
    prepare(context, service) {
      const [name, pauseMs] = [parseName(context, 'queue'), parsePauseMs(context)];
      const unchanged = { queueConcurrency: null, keyRate: null, keepDead: null };
      return {
        detail: () => `pause queue ${percentEncoded(name)} for ${pauseMs / 1_000} s`,
        run: () => changeQueue(context, service, { op: 'setlimits', name, pauseMs, ...unchanged }),
      };
    },
  },
  {
    path: '/admin/queues/resume',
    parameters: ['queue'],
    answer: 'Lets workers take the jobs of `?queue=NAME` again.',
    prepare: (context, service) => planQueuePause(context, service, 'resume'),
  },
  {
    path: '/admin/queues/drain',
    parameters: ['queue'],
    answer:
      'Deletes the waiting and delayed jobs of `?queue=NAME`. `changed` counts the changed jobs, and `done` is false if the request timed out before it had handled all jobs.',
    prepare: (context, service) => planDrain(context, service, null),
  },
  // The changes with a bound are routes of their own, so that a forgotten bound cannot change all jobs.
  {
    path: '/admin/queues/drain-before',
    parameters: ['queue', 'before'],
    answer: 'Drains `?queue=NAME`, but only the jobs [that precede](dashboard.md#changes) `&before=ID`.',
    prepare: (context, service) => planDrain(context, service, parseBefore(context)),
  },
  {
    path: '/admin/queues/delete',
    parameters: ['queue'],
    answer: 'Deletes `?queue=NAME` with all its jobs, results, limits and schedules.',
    prepare(context, service) {
      const name = parseName(context, 'queue');
      return {
        detail: () => `delete queue ${percentEncoded(name)}`,
        run: () => changeQueue(context, service, { op: 'deletequeue', name }),
      };
    },
  },
  {
    path: '/admin/jobs/retry',
    parameters: ['queue', 'id', 'state'],
    answer:
      'Makes dead or delayed jobs of `?queue=NAME` ready: those in `&id=ID,ID`, or all in `&state=STATE`. A job that waits for a batch is skipped. `changed` counts the changed jobs, and `done` is false if the request timed out before it had handled all jobs.',
    prepare: (context, service) => planJobChange(context, service, 'retry'),
  },
  {
    path: '/admin/jobs/delete',
    parameters: ['queue', 'id', 'state'],
    answer: 'Deletes dead, delayed or waiting jobs, which are selected and counted in the same way.',
    prepare: (context, service) => planJobChange(context, service, 'delete'),
  },
  {
    path: '/admin/jobs/cancel',
    parameters: ['queue', 'id', 'state'],
    answer: 'Cancels running, delayed or waiting jobs, which are selected and counted in the same way.',
    prepare: (context, service) => planJobChange(context, service, 'cancel'),
  },
  boundedRoute('retry'),
  boundedRoute('delete'),
  boundedRoute('cancel'),
  {
    path: '/admin/schedules/run',
    parameters: ['schedule'],
    answer: 'Adds a job for `?schedule=NAME` now, and returns its `id`.',
    prepare: (context, service) => planScheduleRun(context, service, declaredSchedule(context)),
  },
  {
    path: '/admin/schedules/delete',
    parameters: ['schedule'],
    answer: 'Deletes `?schedule=NAME`, but not the jobs that it has enqueued.',
    prepare: (context, service) => planScheduleDelete(context, service, declaredSchedule(context)),
  },
  {
    path: '/admin/stored-schedules/run',
    parameters: ['queue', 'schedule'],
    answer: 'Adds a job for the stored schedule `?queue=NAME&schedule=ID` now, and returns its `id`.',
    prepare: (context, service) => planScheduleRun(context, service, storedSchedule(context)),
  },
  {
    path: '/admin/stored-schedules/pause',
    parameters: ['queue', 'schedule'],
    answer: 'Stops the stored schedule `?queue=NAME&schedule=ID` from adding jobs.',
    prepare: (context, service) => planSchedulePause(context, service, true),
  },
  {
    path: '/admin/stored-schedules/resume',
    parameters: ['queue', 'schedule'],
    answer:
      'Continues the stored schedule `?queue=NAME&schedule=ID`, and adds no jobs for the occurrences during the pause.',
    prepare: (context, service) => planSchedulePause(context, service, false),
  },
  {
    path: '/admin/stored-schedules/delete',
    parameters: ['queue', 'schedule'],
    answer: 'Deletes the stored schedule `?queue=NAME&schedule=ID`, but not the jobs that it has enqueued.',
    prepare: (context, service) => planScheduleDelete(context, service, storedSchedule(context)),
  },
];

/** The admin routes that need the built-in keyspace. */
export const JOB_ROUTES: readonly AdminRoute<KvService>[] = ROUTE_DEFINITIONS.map(
  ({ prepare, ...route }) => ({
    ...route,
    method: 'POST',
    handle: (context, service) => runAudited(context, service, prepare(context, service)),
  }),
);

/** Runs a change, and records its outcome in the audit log. */
export async function runAudited(
  context: Context<HttpEnv>,
  service: NodeService,
  change: Change,
): Promise<Response> {
  const timeoutMs = parseTimeout(context);
  const record = (outcome: string): void =>
    service.recordOrder({
      order: change.order ?? 'jobs',
      detail: change.detail(),
      by: describeCaller(context),
      outcome,
    });
  try {
    // Do a linearizable read first, because the change selects its jobs from the local state.
    if (usesKeyspace(service))
      await handleOf(context, await awaitGroup(service)).query({ op: 'dbsize' }, 'strong', { timeoutMs });
    const answer = await change.run();
    record(
      answer.done ? 'done' : `TIMEOUT the request ended before it had reached all ${change.items ?? 'jobs'}`,
    );
    return context.json(answer);
  } catch (error) {
    const { code, message } = toHttpError(error);
    record(`${code} ${message}`);
    throw error;
  }
}

function planQueuePause(context: Context<HttpEnv>, service: KvService, action: 'pause' | 'resume'): Change {
  const name = parseName(context, 'queue');
  const unchanged = { events: null, keyConcurrency: null, rate: null };
  return {
    detail: () => `${action} queue ${percentEncoded(name)}`,
    run: () =>
      changeQueue(context, service, { op: 'configure', name, paused: action === 'pause', ...unchanged }),
  };
}

async function changeQueue(
  context: Context<HttpEnv>,
  service: KvService,
  command: KvCommand & { readonly name: string },
): Promise<JobsChanged> {
  checkQueueExists(service, command.name);
  const result = await execute(context, service, command);
  return { changed: countIn(result.kind === 'results' ? result.results[0] : result), done: true };
}

function planDrain(context: Context<HttpEnv>, service: KvService, before: string | null): Change {
  const name = parseName(context, 'queue');
  const [changes, shouldStop] = [createJobChanges(context, service, name, 'delete'), stopCondition(context)];
  return {
    detail: () => `drain queue ${percentEncoded(name)} (${formatJobCount(changes.changed)})`,
    run() {
      checkQueueExists(service, name);
      return changes.drain(before, shouldStop);
    },
  };
}

function planJobChange(
  context: Context<HttpEnv>,
  service: KvService,
  action: JobAction,
  bounds: JobBounds = { before: null, limit: null },
): Change {
  const [name, ids] = [parseName(context, 'queue'), parseJobIds(context)];
  const state = parseState(context, STATES_OF_ACTION[action]);
  if ((ids === null) === (state === null))
    throw badRequest('select the jobs with either id=ID,ID or state=STATE');
  const [changes, shouldStop] = [createJobChanges(context, service, name, action), stopCondition(context)];
  const selection = state ?? ids?.map(formatJobId).join(', ');
  return {
    detail: () =>
      `${action} ${formatJobCount(changes.changed)} of queue ${percentEncoded(name)} (${selection})`,
    run() {
      checkQueueExists(service, name);
      return state === null ? changes.byId(ids ?? []) : changes.byState(state, bounds, shouldStop);
    },
  };
}

function boundedRoute(action: JobAction): JobRoute {
  return {
    path: `/admin/jobs/${action}-before`,
    parameters: ['queue', 'state', 'before', 'limit'],
    answer: `Works like \`${action}\` with \`?queue=NAME&state=STATE\`, but only on the jobs [that precede](dashboard.md#changes) \`&before=ID\`, and on at most \`&limit=N\`.`,
    prepare(context, service) {
      if (context.req.query('state') === undefined) throw badRequest('select the jobs with state=STATE');
      const text = context.req.query('limit');
      const limit =
        text === undefined ? null : wholeNumber('limit', text, Number.MAX_SAFE_INTEGER, 'the number of jobs');
      return planJobChange(context, service, action, { before: parseBefore(context), limit });
    },
  };
}

function createJobChanges(
  context: Context<HttpEnv>,
  service: KvService,
  name: string,
  action: JobAction,
): JobChanges {
  return new JobChanges(service.machine, (command) => execute(context, service, command), name, action);
}

function planScheduleRun(context: Context<HttpEnv>, service: KvService, schedule: NamedSchedule): Change {
  const { description, name, id, absence } = schedule;
  return {
    detail: () => `run ${description}`,
    async run() {
      const random = latin1Of(service.ports.random.bytes(RANDOM_ID_BYTES), 0);
      const result = await execute(context, service, { op: 'runschedule', name, id, random });
      if (result.kind !== 'value' || result.value === null) throw absence();
      return { changed: 1, done: true, id: formatJobId(result.value) };
    },
  };
}

function planSchedulePause(context: Context<HttpEnv>, service: KvService, paused: boolean): Change {
  const { description, name, id, absence } = storedSchedule(context);
  return {
    detail: () => `${paused ? 'pause' : 'resume'} ${description}`,
    async run() {
      const result = await execute(context, service, { op: 'pauseschedule', name, id, paused });
      if (result.kind !== 'integer') throw absence();
      return { changed: countIn(result), done: true };
    },
  };
}

function planScheduleDelete(context: Context<HttpEnv>, service: KvService, schedule: NamedSchedule): Change {
  return {
    detail: () => `delete ${schedule.description}`,
    async run() {
      if (countIn(await execute(context, service, schedule.deletion)) === 0) throw schedule.absence();
      return { changed: 1, done: true };
    },
  };
}

/** The schedule that a request names. */
interface NamedSchedule {
  /** The name of its queue, and its id there. The id of a declared schedule is empty. */
  readonly name: string;
  readonly id: string;
  readonly description: string;
  readonly deletion: KvCommand;
  absence(): HttpError;
}

function declaredSchedule(context: Context<HttpEnv>): NamedSchedule {
  const given = parseName(context, 'schedule');
  const name = SCHEDULE_QUEUE_PREFIX + given;
  return {
    name,
    id: '',
    description: `schedule ${percentEncoded(given)}`,
    deletion: { op: 'unschedule', name },
    absence: () => notFound('schedule', given),
  };
}

function storedSchedule(context: Context<HttpEnv>): NamedSchedule {
  const [name, id] = [parseName(context, 'queue'), parseName(context, 'schedule')];
  if (id === '') throw badRequest('the parameter schedule is empty: give the id of a stored schedule');
  return {
    name,
    id,
    description: `schedule ${percentEncoded(id)} of queue ${percentEncoded(name)}`,
    deletion: { op: 'deleteschedules', name, ids: [id] },
    absence: () =>
      notFound('schedule', id, showCommand(['smalti', 'schedules', '--queue', storedText(name)])),
  };
}

/** Returns a function that is true once the request has timed out, or its client has disconnected. */
export function stopCondition(context: Context<HttpEnv>): () => boolean {
  const deadline = performance.now() + parseTimeout(context);
  return () => performance.now() >= deadline || context.req.raw.signal.aborted;
}

async function execute(context: Context<HttpEnv>, service: KvService, command: KvCommand): Promise<KvResult> {
  const handle = await awaitWriteHandle(context, service, { timeoutMs: parseTimeout(context) });
  const { result } = await handle.execute(command, { timeoutMs: parseTimeout(context) });
  if (result.kind === 'error') throw new HttpError(409, 'REJECTED', result.message, 'not-applied');
  return result;
}

/** A mistyped name must not look like a success, or create a paused queue. */
function checkQueueExists({ machine }: KvService, name: string): void {
  if (queueView(machine, name).bytes === 0) throw notFound('queue', name);
}

function notFound(kind: 'queue' | 'schedule', name: string, command = `smalti ${kind}s`): HttpError {
  return new HttpError(
    404,
    'NOT_FOUND',
    notFoundText(kind, name, command),
    'not-applied',
    null,
    `no-${kind}`,
  );
}

function formatJobCount(count: number): string {
  return `${count} ${count === 1 ? 'job' : 'jobs'}`;
}

function countIn(result: KvResult | undefined): number {
  return result?.kind === 'integer' ? Number(result.value) : 0;
}
