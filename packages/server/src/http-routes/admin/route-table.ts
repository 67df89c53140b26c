import { type NodeService, usesKeyspace } from '@smalti/node/internal';
import { Hono } from 'hono';
import { checkToken } from '../../http-requests/admin-token.ts';
import { HttpError } from '../../http-requests/http-error.ts';
import { acceptsOnly } from '../../http-requests/known-parts.ts';
import { type HttpEnv, rawPath } from '../../http-requests/raw-path.ts';
import type { AdminDeps, AdminRoute } from './admin-route.ts';
import { BACKUP_ROUTE } from './backup-route.ts';
import { CLUSTER_ROUTES } from './cluster-routes.ts';
import { INDEX_ROUTES } from './index-routes.ts';
import { JOB_ROUTES } from './job-routes.ts';
import { SERVICE_ROUTES } from './service-routes.ts';
import { TASK_ROUTES } from './task-routes.ts';

/** All admin routes, in the order of the reference. */
export const ADMIN_ROUTES = [
  ...CLUSTER_ROUTES,
  ...JOB_ROUTES,
  ...SERVICE_ROUTES,
  ...INDEX_ROUTES,
  ...TASK_ROUTES,
  BACKUP_ROUTE,
];

/** The patterns of the admin paths that a node with a custom state machine does not serve. */
export const ADMIN_KEYSPACE_PATHS = new Set(
  JOB_ROUTES.map(({ path }) => `${toHonoPattern(parentOf(path))}/*`),
);

/** Serves the admin routes, and answers any other request under `/admin` with a list of them. */
export function adminRoutes(service: NodeService, token: string | null, deps: AdminDeps): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });
  const serve = <Service>(routes: readonly AdminRoute<Service>[], served: Service): void => {
    for (const route of routes) {
      const { method, path, handle, parameters = [] } = route;
      const known = { ...route, parameters: [...parameters, 'timeout'] };
      app.on(
        method,
        toHonoPattern(path),
        acceptsOnly(known, (context) => handle(context, served, deps)),
      );
    }
  };
  const readable = CLUSTER_ROUTES.filter(({ needs }) => needs === 'password');
  serve(readable, service);
  // The token is checked first, so that an unauthorized client does not learn whether its request is valid.
  app.use('/admin/*', async (context, next) => {
    checkToken(context, token);
    context.header('cache-control', 'no-store');
    await next();
  });
  serve(
    [
      ...CLUSTER_ROUTES.filter((route) => !readable.includes(route)),
      ...SERVICE_ROUTES,
      ...INDEX_ROUTES,
      ...TASK_ROUTES,
      BACKUP_ROUTE,
    ],
    service,
  );
  if (usesKeyspace(service)) serve(JOB_ROUTES, service);
  app.all('/admin/*', (context) => {
    const { method, path } = context.req;
    throw new HttpError(404, 'NOT_FOUND', `${method} ${path}: no such route; use ${listRoutes()}`);
  });
  return app;
}

/**
 * Lists the routes, and names a parent path only once and its deletion last:
 * `POST /admin/schedules/run and /delete`.
 */
function listRoutes(): string {
  const all = new Intl.ListFormat('en-GB');
  const groups = new Map<string, string[]>();
  for (const path of new Set(ADMIN_ROUTES.map((route) => route.path))) {
    const methods = ADMIN_ROUTES.filter((route) => route.path === path).map((route) => route.method);
    const start = `${all.format(methods)} ${parentOf(path)}`;
    groups.set(start, [...(groups.get(start) ?? []), path.slice(parentOf(path).length)]);
  }
  const deleteLast = (a: string, b: string): number => Number(a === '/delete') - Number(b === '/delete');
  const texts = [...groups].map(([start, actions]) => start + all.format(actions.sort(deleteLast)));
  return new Intl.ListFormat('en', { type: 'disjunction' }).format(texts);
}

/** Removes the last segment of a path, unless only `/admin` would remain. */
function parentOf(path: string): string {
  return path.replace(/^(\/admin\/.+)\/[^/]+$/, '$1');
}

/** Converts the parameters of a path to Hono's syntax. */
function toHonoPattern(path: string): string {
  return path.replace(/\{(\w+)\}/g, ':$1');
}
