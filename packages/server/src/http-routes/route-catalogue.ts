import { HttpError } from '../http-requests/http-error.ts';
import { ADMIN_ROUTES } from './admin/route-table.ts';

/** A route of the HTTP API, as the reference describes it. */
export interface HttpRoute {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  /** The credential that the route needs: none, the password if the node has one, or the admin token. */
  readonly needs: 'nothing' | 'password' | 'token';
  readonly answer: string;
}

/**
 * All routes except the dashboard's internal ones. The admin routes come from their own rows, and a test
 * compares the others with the served routes.
 */
export const HTTP_ROUTES: readonly HttpRoute[] = [
  {
    method: 'GET',
    path: '/',
    needs: 'password',
    answer: 'The dashboard, for browsers. Other clients get 404 with a list of the valid paths.',
  },
  {
    method: 'GET',
    path: '/kv/{key}',
    needs: 'password',
    answer:
      '200 with the value and its [ETag](#conditional-requests), 404 `KEY_NOT_FOUND`, or 409 `WRONG_TYPE` ' +
      "for a collection. Reads are linearizable. `?consistency=weak` reads this node's possibly stale state, " +
      'and `?maxAge=MS` does so only if that state is known to be at most `MS` milliseconds old.',
  },
  {
    method: 'PUT',
    path: '/kv/{key}',
    needs: 'password',
    answer:
      '204 with the new ETag once the body is stored as the value, or 409 `WRONG_TYPE` for a collection.',
  },
  {
    method: 'DELETE',
    path: '/kv/{key}',
    needs: 'password',
    answer: '204, or 404 `KEY_NOT_FOUND`. Like `DEL` in Redis, it also deletes a collection.',
  },
  {
    method: 'POST',
    path: '/commands/{name}',
    needs: 'password',
    answer:
      '200 with the result of a [command of a service](#calls-of-a-service), whose input is the JSON body.',
  },
  {
    method: 'POST',
    path: '/queries/{name}',
    needs: 'password',
    answer:
      '200 with the result of a query of a service. It is linearizable, and takes `?consistency` and `?maxAge` as `GET /kv/{key}` does.',
  },
  {
    method: 'POST',
    path: '/sessions',
    needs: 'password',
    answer: '201 with the name of a new client session, for exactly-once writes.',
  },
  {
    method: 'GET',
    path: '/healthz',
    needs: 'nothing',
    answer: '200 while the process is alive.',
  },
  {
    method: 'GET',
    path: '/readyz',
    needs: 'nothing',
    answer:
      '200 if the node leads or follows a leader, has applied the entries that were committed when it began to do so, and is not ' +
      'stalled; otherwise 503 with the reason. A non-ephemeral node of a new group also returns 200, with `"status":"waiting"`, ' +
      'while it waits for peers that do not respond at all.',
  },
  {
    method: 'GET',
    path: '/status',
    needs: 'password',
    answer:
      'The status of the node, with a digest of its state. The digest scans the whole state, so pass ' +
      '`?digest=none` when polling. `?digest=INDEX` waits up to `&timeout=MS` for that index and returns ' +
      'the digest at that index, which is the same on all nodes, or 410 `INDEX_PASSED` if the node has already ' +
      "applied a later entry. `?backups=true` adds the state of the cluster's backups, on any node.",
  },
  {
    method: 'GET',
    path: '/metrics',
    needs: 'password',
    answer: 'The [metrics](metrics.md) of the node, for Prometheus.',
  },
  {
    method: 'GET',
    path: '/events',
    needs: 'password',
    answer:
      "The node's events from now on: one JSON object per line, or server-sent events if the request accepts `text/event-stream`. Every 15 s, a heartbeat keeps proxies from closing the stream: an empty line, or a comment.",
  },
  {
    method: 'GET',
    path: '/queues',
    needs: 'password',
    answer:
      'A [page](dashboard.md#over-http) of the job queues, with their counts, workers, limits, totals and memory.',
  },
  {
    method: 'GET',
    path: '/queues/attention',
    needs: 'password',
    answer: 'A page of the queues that have dead jobs or are paused.',
  },
  {
    method: 'GET',
    path: '/jobs',
    needs: 'password',
    answer:
      'A page of the jobs of `?queue=NAME` in `&state=STATE` (default `waiting`), up to `&limit=N` (default 20, at most 100), or only the job `&id=ID`.',
  },
  {
    method: 'GET',
    path: '/batches',
    needs: 'password',
    answer:
      'A page of the batches with their progress, newest first, up to `?limit=N` (default 20, at most 100). `?batch=NAME` returns only the newest [run](words.md#run) of that batch, or the run that `&run=RUN` names.',
  },
  {
    method: 'GET',
    path: '/schedules',
    needs: 'password',
    answer:
      'A page of the declared cron schedules with their next occurrences and recent runs, or only `?schedule=NAME`.',
  },
  {
    method: 'GET',
    path: '/stored-schedules',
    needs: 'password',
    answer:
      'A page of the stored schedules of `?queue=NAME`, up to `&limit=N` (default 20, at most 100), or only `&schedule=ID`.',
  },
  {
    method: 'GET',
    path: '/tasks',
    needs: 'password',
    answer:
      "A [page of a service's scheduled tasks](#tasks) in the order of their keys, up to `?limit=N` (default 20, at most 100). `&name=NAME`, `&state=pending` or `failed`, and `&prefix=TEXT` select tasks. With the admin token, each task has its `input`.",
  },
  {
    method: 'GET',
    path: '/locks',
    needs: 'password',
    answer: 'A page of the locks, with their holders and waiters.',
  },
  {
    method: 'GET',
    path: '/audit',
    needs: 'token',
    answer:
      'The audit log of membership changes, leadership transfers, skips, restores, recoveries, changes to queues and tasks, and admin calls made through ' +
      'this node: `entries`, oldest first, with `time`, `node`, `order`, `detail`, `by` and ' +
      '`outcome`.',
  },
  ...ADMIN_ROUTES.map(({ method, path, needs = 'token' as const, answer }) => ({
    method,
    path,
    needs,
    answer,
  })),
];

/** The API paths, for error messages. */
const PATHS = [...new Set(HTTP_ROUTES.map(({ path }) => path))].filter((path) => path !== '/').join(', ');

/** Returns the error for an unknown path. */
export function noSuchPath(): HttpError {
  return new HttpError(404, 'NOT_FOUND', `not found; the valid paths are ${PATHS}, and / for the dashboard`);
}

/** Returns the error for a request to `/` that does not accept HTML. */
export function htmlRequiredError(): HttpError {
  const text = `the dashboard is served only to requests that accept text/html; the paths for programs are ${PATHS}`;
  return new HttpError(404, 'NOT_FOUND', text);
}
