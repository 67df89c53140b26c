import { type Logger, memberKey, type PeerId, type SmaltiError } from '@smalti/core';
import { type AnyGroup, byName, membersAsLed, type NodeService } from '@smalti/node/internal';
import type { ChangeOptions, GroupStatus, MemberChange } from '@smalti/raft';
import { type Context, Hono } from 'hono';
import { askerOf, checkToken } from '../../requests/admin-token.ts';
import { HttpError, noHead } from '../../requests/http-error.ts';
import { flagOf, timeoutOf, wholeNumber } from '../../requests/parameters.ts';
import { type HttpEnv, rawPath } from '../../requests/raw-path.ts';
import { backup, takeCheckpoint } from './backup-routes.ts';
import { readNewMember, readSkip } from './request-bodies.ts';

const PREFIX = '/admin/';
/** The maximum number of nodes in one membership change. */
const MAX_NODES = 256;
/** How long the response to `init` may wait for the archive's listing. The cluster itself never waits for it. */
const ARCHIVE_CHECK_MS = 3_000;

/**
 * The routes under `/admin`, which work on every node. Listing the members needs the same access as `/status`. Membership changes,
 * leadership transfers, skips, checkpoints and backups need the admin token.
 */
export function adminRoutes(service: NodeService, token: string | null, logger: Logger): Hono<HttpEnv> {
  const app = new Hono<HttpEnv>({ getPath: rawPath });

  app.get('/admin/members', async (context) => context.json(await membersView(groupOf(service))));

  // The token is checked first, so that an unauthorized client does not learn whether its request is valid.
  app.use(`${PREFIX}*`, async (context, next) => {
    checkToken(context, token);
    await next();
  });

  app.post('/admin/members', async (context) => {
    const group = groupOf(service);
    const member = await readNewMember(context, group.status());
    return change(context, group, [{ type: 'add', member }]);
  });

  app.delete('/admin/members/:nodes', async (context) => {
    const group = groupOf(service);
    const nodes = nodesOf(context);
    const { members } = group.status();
    // Removing a non-member succeeds, but the response mentions it because the name may be a typo.
    const strangers = nodes.filter((node) => !members.some((member) => isCalled(member, node)));
    try {
      await change(
        context,
        group,
        nodes.map((node) => ({ type: 'remove', node })),
      );
    } catch (error) {
      const self = group.status();
      // This node was among those removed, and learned of its removal before the change returned.
      const gone = (error as SmaltiError).code === 'REMOVED' && nodes.some((node) => isCalled(self, node));
      if (!gone) throw error;
    }
    return context.json({ ...(await membersView(group)), strangers });
  });

  for (const type of ['promote', 'demote'] as const) {
    app.post(`/admin/members/:nodes/${type}`, (context) =>
      change(
        context,
        groupOf(service),
        nodesOf(context).map((node) => ({ type, node })),
      ),
    );
  }

  app.post('/admin/voters/:count', async (context) => {
    const group = groupOf(service);
    const count = wholeNumber('count', context.req.param('count'), MAX_NODES, 'the number of voters');
    await group.members.setVoters(count, { timeoutMs: timeoutOf(context), by: askerOf(context) });
    return context.json({ ...(await membersView(group)), targetVoters: count });
  });

  app.post('/admin/init', async (context) => {
    const group = groupOf(service);
    const created = group.status().cluster === null;
    const timeoutMs = timeoutOf(context);
    const checked = created
      ? service.earlierBackups?.warningWithin(Math.min(ARCHIVE_CHECK_MS, timeoutMs))
      : null;
    await group.members.init({ timeoutMs, by: askerOf(context) });
    const warning = await checked;
    return context.json({ ...(await membersView(group)), created, ...(warning ? { warning } : {}) });
  });

  app.post('/admin/transfer', async (context) => {
    const group = groupOf(service);
    const to = context.req.query('to');
    const timeoutMs = timeoutOf(context);
    const before = group.status().leader;
    await group.members.transfer(to, { timeoutMs, by: askerOf(context) });
    await led(group, to ?? null, before, timeoutMs);
    return done(context, group);
  });

  app.post('/admin/skip/:index', async (context) => {
    const group = groupOf(service);
    const { index, reason } = await readSkip(context);
    const options = { reason, timeoutMs: timeoutOf(context), by: askerOf(context) };
    const { entry, at, by } = await group.skip(index, options);
    return context.json({
      ...(await membersView(group)),
      skipped: { entry: entry.index, at: at.index, by, reason },
    });
  });

  app.post('/admin/checkpoint', async (context) => {
    const taken = await takeCheckpoint(context, service);
    return context.json({ ...(await membersView(groupOf(service))), checkpoint: taken });
  });

  app.get('/admin/backup', noHead, (context) => backup(context, service, logger));

  app.all(`${PREFIX}*`, (context) => {
    throw new HttpError(
      404,
      'NOT_FOUND',
      `${context.req.method} ${context.req.path}: no such route; use GET and POST /admin/members, DELETE ` +
        '/admin/members/{ids}, POST /admin/members/{ids}/promote and /demote, POST /admin/voters/{count}, ' +
        'POST /admin/init, POST /admin/transfer, POST ' +
        '/admin/skip/{index}, POST /admin/checkpoint, POST /admin/queues/pause, /pause-for, /resume, /drain and /delete, ' +
        'POST /admin/jobs/retry, /cancel and /delete, POST /admin/schedules/run and /delete, ' +
        'POST /admin/stored-schedules/run and /delete, or GET /admin/backup',
    );
  });
  return app;
}

async function change(
  context: Context<HttpEnv>,
  group: AnyGroup,
  changes: readonly MemberChange[],
): Promise<Response> {
  const options: ChangeOptions = {
    force: flagOf(context, 'force'),
    timeoutMs: timeoutOf(context),
    by: askerOf(context),
  };
  await group.members.change(changes, options);
  return done(context, group);
}

/** Waits until this node knows the new leader, which can be after the transfer has returned. */
async function led(
  group: AnyGroup,
  to: string | null,
  before: PeerId | null,
  timeoutMs: number,
): Promise<void> {
  if (to !== null) return group.when.leaderIs(to.split('@')[0] as PeerId, { timeoutMs });
  while (group.status().leader === null || group.status().leader === before) {
    await group.when.leaderChanged({ timeoutMs });
  }
}

/** Responds to a successful change with this node's view of the members, which may not include the change yet. */
async function done(context: Context<HttpEnv>, group: AnyGroup): Promise<Response> {
  return context.json(await membersView(group));
}

async function membersView(of: AnyGroup): Promise<Record<string, unknown>> {
  const known = await membersAsLed(of);
  const { id, role, leader, term, group, cluster, committed, targetVoters } = of.status();
  const members = known.toSorted((a, b) => byName(a.id, b.id));
  return { id, role, leader, term, group, cluster, committed: committed.index, targetVoters, members };
}

/** Parses the comma-separated node names, which form one change. */
function nodesOf(context: Context<HttpEnv>): string[] {
  const nodes = (context.req.param('nodes') ?? '').split(',');
  if (nodes.length > MAX_NODES) {
    throw new HttpError(
      400,
      'BAD_REQUEST',
      `lists ${nodes.length} nodes, but one change allows at most ${MAX_NODES}`,
    );
  }
  return nodes;
}

function isCalled({ id, incarnation }: Pick<GroupStatus, 'id' | 'incarnation'>, node: string): boolean {
  return node === id || node === memberKey(id, incarnation);
}

function groupOf(service: NodeService): AnyGroup {
  const { group } = service;
  if (group === null) {
    throw new HttpError(503, 'NOT_READY', 'this node is starting or shutting down', 'not-applied');
  }
  return group;
}
