import type { ErrorCode, Logger } from '@smalti/core';
import { serviceOf } from '@smalti/core-internal';
import { Access, CALL_ERROR_CODES, type NodeService, usesKeyspace } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { dashboardRoutes } from '../dashboard/dashboard-routes.ts';
import { guardCalls } from '../http-requests/cross-origin.ts';
import { clientAborted, HttpError, STATUS, sendError, toHttpError } from '../http-requests/http-error.ts';
import { HTTP_ERROR_CATALOGUE } from '../http-requests/http-error-catalogue.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { ADMIN_KEYSPACE_PATHS, adminRoutes } from '../http-routes/admin/route-table.ts';
import { kvRoutes } from '../http-routes/kv-routes.ts';
import { listingRoutes } from '../http-routes/listing-routes.ts';
import { monitoringRoutes } from '../http-routes/monitoring-routes.ts';
import { noSuchPath } from '../http-routes/route-catalogue.ts';
import { isCallerPath, serviceRoutes } from '../http-routes/service-routes.ts';
import { sessionRoutes } from '../http-routes/session-routes.ts';
import { statusRoutes } from '../http-routes/status-routes.ts';
import { taskRoutes } from '../http-routes/task-routes.ts';
import { processClock } from '../shares/process-clock.ts';
import { Shares } from '../shares/shares.ts';
import { checkAccess } from './check-access.ts';
import { enforceShare } from './enforce-share.ts';

/** The codes that an error response can have. The error counter starts at 0 for each of them. */
const RESPONSE_ERROR_CODES: ReadonlySet<string> = new Set([
  ...Object.keys(HTTP_ERROR_CATALOGUE),
  ...STATUS.keys(),
  ...CALL_ERROR_CODES,
  ...(['CHECKPOINT_FAILED', 'NOT_BLANK', 'ALREADY_BORN'] satisfies ErrorCode[]),
]);

const KEYSPACE_PATHS = [
  '/kv/*',
  '/sessions',
  '/page/keys',
  '/page/key',
  '/queues',
  '/queues/attention',
  '/jobs',
  '/batches',
  '/schedules',
  '/stored-schedules',
  '/locks',
  ...ADMIN_KEYSPACE_PATHS,
];

function noKeyspaceError({ machine }: NodeService): HttpError {
  const hint =
    serviceOf(machine) === undefined ? '' : '; smalti tasks lists the scheduled tasks of a service';
  const text = `this route needs the built-in keyspace, but this node runs the state machine ${machine.descriptor.name}${hint}`;
  return new HttpError(404, 'NOT_FOUND', text, 'not-applied', null, 'no-keyspace');
}

/** Returns the application with all routes. */
export function createApp(
  service: NodeService,
  logger: Logger,
  {
    maxValueBytes,
    adminToken,
    allowedOrigins = [],
  }: {
    readonly maxValueBytes: number;
    readonly adminToken: string | null;
    readonly allowedOrigins?: readonly string[];
  },
  access = new Access(),
  shares = new Shares(processClock),
): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const callGuard = guardCalls(allowedOrigins);
  app.use((context, next) => {
    const { path } = context.req;
    return path === '/sessions' || isCallerPath(service, path) ? callGuard(context, next) : next();
  });
  app.use(checkAccess(service, access, adminToken));
  if (usesKeyspace(service) || serviceOf(service.machine) !== undefined) {
    app.use(enforceShare(service, shares, maxValueBytes));
    app.route('/', sessionRoutes(service));
  }
  app.route('/', serviceRoutes(service, shares, maxValueBytes));
  if (usesKeyspace(service)) {
    app.route('/', kvRoutes(service, shares, maxValueBytes));
    app.route('/', listingRoutes(service));
  } else {
    for (const path of KEYSPACE_PATHS) app.all(path, () => Promise.reject(noKeyspaceError(service)));
  }
  app.route('/', taskRoutes(service, adminToken));
  app.route('/', statusRoutes(service));
  app.route('/', monitoringRoutes(service, adminToken, processClock));
  app.route('/', adminRoutes(service, adminToken, { logger, maxBodyBytes: maxValueBytes }));
  app.route('/', dashboardRoutes(service, adminToken));
  for (const code of RESPONSE_ERROR_CODES) service.metrics.meter.count('http.errors', 0, { code });
  const refuse = (context: Context<HttpEnv>, error: HttpError): Response => {
    service.metrics.meter.count('http.errors', 1, { code: error.code });
    return sendError(context, error);
  };
  app.notFound((context) => refuse(context, noSuchPath()));
  app.onError((error, context) => {
    // The client disconnected during the request. That is not a server error, and the response is never
    // received.
    if (context.req.raw.signal.aborted && 'code' in error && error.code === 'ECONNRESET')
      return sendError(context, clientAborted());
    const answer = toHttpError(error);
    if (answer.code === 'INTERNAL') logger.error('a request failed', { path: context.req.path, error });
    return refuse(context, answer);
  });
  return app;
}
