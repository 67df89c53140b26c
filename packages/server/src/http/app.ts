import type { ErrorCode, Logger } from '@smalti/core';
import { SmaltiError } from '@smalti/core';
import { serviceOf } from '@smalti/core-internal';
import { Access, CALL_ERROR_CODES, type NodeService, usesKeyspace } from '@smalti/node/internal';
import { type Context, Hono } from 'hono';
import { dashboardRoutes } from '../dashboard/dashboard-routes.ts';
import { HttpError, STATUS, sendError, toHttpError } from '../http-requests/http-error.ts';
import { HTTP_ERROR_CATALOGUE } from '../http-requests/http-error-catalogue.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { sendEarlyError } from '../http-requests/responses.ts';
import { ADMIN_KEYSPACE_PATHS, adminRoutes } from '../http-routes/admin/route-table.ts';
import { kvRoutes } from '../http-routes/kv-routes.ts';
import { listingRoutes } from '../http-routes/listing-routes.ts';
import { monitoringRoutes } from '../http-routes/monitoring-routes.ts';
import { noSuchPath } from '../http-routes/route-catalogue.ts';
import { serviceRoutes } from '../http-routes/service-routes.ts';
import { sessionRoutes } from '../http-routes/session-routes.ts';
import { statusRoutes } from '../http-routes/status-routes.ts';
import { taskRoutes } from '../http-routes/task-routes.ts';
import { errorFor } from '../shares/hidden-exceptions.ts';
import { processClock } from '../shares/process-clock.ts';
import { Shares } from '../shares/shares.ts';
import { type AdmissionLimits, admitRequests, KEYSPACE_LISTING_PATHS } from './admit-requests.ts';

/** The codes that an error response can have. The error counter starts at 0 for each of them. */
const RESPONSE_ERROR_CODES: ReadonlySet<string> = new Set([
  ...Object.keys(HTTP_ERROR_CATALOGUE),
  ...STATUS.keys(),
  ...CALL_ERROR_CODES,
  ...(['CHECKPOINT_FAILED', 'NOT_BLANK', 'ALREADY_BORN'] satisfies ErrorCode[]),
]);

const KEYSPACE_PATHS = ['/kv/*', '/sessions', ...KEYSPACE_LISTING_PATHS, ...ADMIN_KEYSPACE_PATHS];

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
  limits: AdmissionLimits,
  access = new Access(),
  shares = new Shares(processClock),
): Hono<HttpEnv> {
  const { maxValueBytes, adminToken } = limits;
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  app.use(admitRequests(service, logger, limits, access, shares));
  if (usesKeyspace(service) || serviceOf(service.machine) !== undefined)
    app.route('/', sessionRoutes(service));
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
    const { readableFlowing, readable } = context.env.incoming;
    return readableFlowing && readable ? sendEarlyError(context, error) : sendError(context, error);
  };
  app.notFound((context) => refuse(context, noSuchPath()));
  app.onError((error, context) => {
    const answer = toHttpError(error instanceof SmaltiError ? errorFor(context.get('ticket'), error) : error);
    if (answer.code === 'INTERNAL') logger.error('a request failed', { path: context.req.path, error });
    return refuse(context, answer);
  });
  return app;
}
