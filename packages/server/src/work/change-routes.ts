import { type KvCommand, type KvResult, needsVersion } from '@smalti/keyspace';
import { SCHEDULE_QUEUE_PREFIX, shownId } from '@smalti/keyspace/wire';
import { gatewayOf, guardedHandle, type KvService, percentEncoded } from '@smalti/node/internal';
import type { JobsChanged } from '@smalti/node/view';
import { type Context, Hono } from 'hono';
import { askerOf, checkToken } from '../http/admin-token.ts';
import { handleOf } from '../http/connection-handles.ts';
import { HttpError, toHttpError } from '../http/http-error.ts';
import { openGroup } from '../http/kv-routes.ts';
import { timeoutOf } from '../http/query.ts';
import { type HttpEnv, rawPath } from '../http/raw-path.ts';
import { JobChanges, STATES_OF_ACTION } from './job-changes.ts';
import { queueView } from './listings.ts';
import { badRequest, idsOf, nameOf, stateOf } from './parameters.ts';

/** The admin routes that change queues, jobs and schedules. Each needs the admin token, and is recorded in the audit log. */
export function changeRoutes(service: KvService, token: string | null): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  const post = (path: string, prepare: (context: Context<HttpEnv>) => Change): void => {
    app.post(path, async (context) => {
      checkToken(context, token);
      const { detail, run } = prepare(context);
      const timeoutMs = timeoutOf(context);
      const record = (outcome: string): void =>
        service.recordOrder?.({ order: 'jobs', detail: detail(), by: askerOf(context), outcome });
      try {
        // Do a linearizable read first, because the change selects its jobs from the local state.
        await handleOf(context, await openGroup(service)).query({ op: 'dbsize' }, 'strong', { timeoutMs });
        const answer = await run();
        record(answer.done ? 'done' : 'TIMEOUT the request ended before it had reached all jobs');
        return context.json(answer);
      } catch (error) {
        const { code, message } = toHttpError(error);
        record(`${code} ${message}`);
        throw error;
      }
    });
  };

  for (const action of ['pause', 'resume'] as const) {
    post(`/admin/queues/${action}`, (context) => {
      const name = nameOf(context, 'queue');
      const unchanged = { events: null, keyConcurrency: null, rate: null };
      return {
        detail: () => `${action} queue ${percentEncoded(name)}`,
        async run() {
          checkQueueExists(service, name);
          const result = await execute(context, service, {
            op: 'configure',
            name,
            paused: action === 'pause',
            ...unchanged,
          });
          return { changed: countIn(result.kind === 'results' ? result.results[0] : result), done: true };
        },
      };
    });
  }

  for (const action of ['retry', 'delete'] as const) {
    post(`/admin/jobs/${action}`, (context) => {
      const [name, ids, state] = [
        nameOf(context, 'queue'),
        idsOf(context),
        stateOf(context, STATES_OF_ACTION[action]),
      ];
      if ((ids === null) === (state === null))
        throw badRequest('select the jobs with either id=ID,ID or state=STATE');
      const changes = new JobChanges(
        service.machine,
        (command) => execute(context, service, command),
        name,
        action,
      );
      const deadline = performance.now() + timeoutOf(context);
      const shouldStop = (): boolean => performance.now() >= deadline || context.req.raw.signal.aborted;
      const selection = state ?? ids?.map(shownId).join(', ');
      return {
        detail: () =>
          `${action} ${changes.changed} ${changes.changed === 1 ? 'job' : 'jobs'} of queue ${percentEncoded(name)} (${selection})`,
        run() {
          checkQueueExists(service, name);
          return state === null ? changes.byId(ids ?? []) : changes.byState(state, shouldStop);
        },
      };
    });
  }

  post('/admin/schedules/delete', (context) => {
    const name = nameOf(context, 'schedule');
    return {
      detail: () => `delete schedule ${percentEncoded(name)}`,
      async run() {
        const result = await execute(context, service, {
          op: 'unschedule',
          name: SCHEDULE_QUEUE_PREFIX + name,
        });
        if (countIn(result) === 0) throw notFound('schedule', name);
        return { changed: 1, done: true };
      },
    };
  });
  return app;
}

/** A validated request. */
interface Change {
  /** Describes the change for the audit log, after it has run or failed. */
  detail(): string;
  run(): Promise<JobsChanged>;
}

async function execute(context: Context<HttpEnv>, service: KvService, command: KvCommand): Promise<KvResult> {
  const gateway = gatewayOf(service);
  const needed = needsVersion(command);
  if (needed > gateway.version) {
    const text = `this change needs machine version ${needed}, but the group runs at version ${gateway.version}: upgrade all members first`;
    throw new HttpError(409, 'REJECTED', text, 'not-applied');
  }
  const handle = guardedHandle(handleOf(context, await openGroup(service)), gateway);
  const { result } = await handle.execute(command, { timeoutMs: timeoutOf(context) });
  if (result.kind === 'error') throw new HttpError(409, 'REJECTED', result.message, 'not-applied');
  return result;
}

/** A mistyped name must not look like a success, or create a paused queue. */
function checkQueueExists({ machine }: KvService, name: string): void {
  if (queueView(machine, name).bytes === 0) throw notFound('queue', name);
}

function notFound(kind: 'queue' | 'schedule', name: string): HttpError {
  const text = `${kind} ${percentEncoded(name.slice(0, 100))} not found: smalti ${kind}s lists the names`;
  return new HttpError(404, 'NOT_FOUND', text, 'not-applied', null, `no-${kind}`);
}

function countIn(result: KvResult | undefined): number {
  return result?.kind === 'integer' ? Number(result.value) : 0;
}
