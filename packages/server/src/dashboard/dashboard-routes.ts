import { isKeyType } from '@smalti/keyspace/internal';
import {
  type KvDemoMode,
  type KvService,
  type NodeService,
  readTaskHold,
  readUnhandledTasks,
  timeOf,
  toIndexReport,
  usesKeyspace,
} from '@smalti/node/internal';
import type { DemoFault } from '@smalti/node/internal/view';
import { type Context, Hono } from 'hono';
import { checkToken, hasToken } from '../http-requests/admin-token.ts';
import { sameOriginOnly } from '../http-requests/cross-origin.ts';
import { awaitGroup, checkWeakRead, staleStateNotices } from '../http-requests/group-handles.ts';
import { HttpError, notReady } from '../http-requests/http-error.ts';
import { binaryParameter } from '../http-requests/parameters.ts';
import { computeEtag } from '../http-requests/preconditions.ts';
import { type HttpEnv, rawPath } from '../http-requests/raw-path.ts';
import { requireService } from '../http-requests/service-requests.ts';
import { htmlRequiredError, noSuchPath } from '../http-routes/route-catalogue.ts';
import { keyContent } from './key-content.ts';
import { keyPage } from './key-pages.ts';
import { sendFile } from './static-files.ts';

const FAULTS: readonly string[] = ['kill', 'pause', 'cut-off', 'heal'] satisfies DemoFault[];
const MAX_FAILED_TASKS = 20;

/** The routes of the dashboard: the page at `/`, and its files and API under `/page/`. */
export function dashboardRoutes(service: NodeService, token: string | null): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.get('/', (context) => {
    // Clients other than browsers get the list of routes.
    if (!(context.req.header('accept') ?? '').includes('text/html')) throw htmlRequiredError();
    return sendFile(context, 'index.html');
  });

  app.use('/page/*', sameOriginOnly);

  app.get('/page/cluster', async (context) => {
    const view = service.overview.look();
    if (view === null) throw notReady();
    return sendJson(context, await view);
  });

  app.get('/page/token', (context) => {
    checkToken(context, token);
    return context.body(null, 204);
  });

  // `/sessions` serves only the pages in `--allowed-origins`.
  app.post('/page/session', async (context) => {
    checkToken(context, token);
    return context.json({ session: await (await awaitGroup(service)).openSession() }, 201);
  });

  if (usesKeyspace(service)) addKeyRoutes(app, service);

  app.get('/page/service', async (context) => {
    const hooks = requireService(service);
    const time = (await awaitGroup(service)).time ?? Date.now();
    const isOperator = hasToken(context, token);
    const outline = isOperator ? hooks.describe() : {};
    const stats = hooks.stats(MAX_FAILED_TASKS);
    const indexes = stats.indexes.map((index) => toIndexReport(index, isOperator));
    const warnings = { taskHold: readTaskHold(service), unhandledTasks: readUnhandledTasks(service) };
    const facts = { ...stats, ...outline, indexes, ...warnings };
    return sendJson(context, JSON.stringify({ time, notices: staleStateNotices(service), ...facts }));
  });

  app.post('/page/nodes/:node/:fault', (context) => {
    const demo = requireDemoMode(context, service, token);
    const { node, fault } = context.req.param();
    if (!FAULTS.includes(fault)) throw noSuchPath();
    refuseStoppingLastNode(demo, node, fault as DemoFault);
    return respondThenRun(context, () => demo.strike(node, fault as DemoFault));
  });

  app.post('/page/writes/:wanted', (context) => {
    const demo = requireDemoMode(context, service, token);
    const { wanted } = context.req.param();
    if (!usesKeyspace(service))
      throw new HttpError(409, 'BAD_REQUEST', 'demo writes need the built-in keyspace', 'not-applied');
    return respondThenRun(context, () => demo.write(wanted === 'on'));
  });

  app.get('/page/:file', (context) => sendFile(context, context.req.param('file')));
  return app;
}

function addKeyRoutes(app: Hono<HttpEnv>, service: KvService): void {
  app.get('/page/keys', async (context) => {
    await checkWeakRead(context, service);
    const type = context.req.query('type') ?? '';
    const question = {
      prefix: binaryParameter(context, 'prefix') ?? '',
      after: binaryParameter(context, 'after'),
      type: isKeyType(type) ? type : null,
    };
    const page = keyPage(service.machine, timeOf(service), question);
    return sendJson(context, JSON.stringify({ ...page, notices: staleStateNotices(service) }));
  });

  app.get('/page/key', async (context) => {
    await checkWeakRead(context, service);
    // The key is a query parameter, because browsers resolve `..` in a path.
    const key = binaryParameter(context, 'key') ?? '';
    const content = keyContent(service.machine, timeOf(service), key, binaryParameter(context, 'from'));
    if (content === null) throw new HttpError(404, 'KEY_NOT_FOUND', 'key not found');
    const { value, size } = content;
    const etag = value?.length === size ? await computeEtag(value) : undefined;
    return sendJson(context, JSON.stringify({ ...content, etag, notices: staleStateNotices(service) }));
  });
}

function sendJson(context: Context<HttpEnv>, text: string): Response {
  context.header('cache-control', 'no-store');
  context.header('content-type', 'application/json');
  return context.body(text);
}

function requireDemoMode(context: Context<HttpEnv>, service: NodeService, token: string | null): KvDemoMode {
  checkToken(context, token);
  const { rehearsal: demo } = service;
  if (demo !== null && demo.view !== null) return demo;
  const why = 'the dashboard can inject faults only into nodes that smalti start runs';
  throw new HttpError(409, 'BAD_REQUEST', why, 'not-applied');
}

/** Refuses to stop the last running node, because no dashboard would be left to heal the others. */
function refuseStoppingLastNode(demo: KvDemoMode, node: string, fault: DemoFault): void {
  const nodes = demo.view?.nodes ?? [];
  if (!nodes.some(({ id }) => id === node)) {
    throw new HttpError(404, 'NOT_FOUND', `smalti start is not running a node ${node}`, 'not-applied');
  }
  const answers = ({ id, state }: (typeof nodes)[number]): boolean =>
    id !== node && (state === 'runs' || state === 'cut-off');
  if (fault === 'heal' || fault === 'cut-off' || nodes.some(answers)) return;
  const why = `${node} is the last running node: heal another one first`;
  throw new HttpError(409, 'BAD_REQUEST', why, 'not-applied');
}

/** Responds before running the action, because the action may kill this node. */
function respondThenRun(context: Context<HttpEnv>, then: () => void): Response {
  context.env.outgoing.once('finish', then);
  return context.body(null, 202);
}
