import { memberKey, type PeerId, type SmaltiError } from '@smalti/core';
import { type AnyGroup, byName, membersWithProgress, type NodeService } from '@smalti/node/internal';
import type { GroupStatus, MemberChange } from '@smalti/raft';
import type { Context } from 'hono';
import { describeCaller } from '../../http-requests/admin-token.ts';
import { HttpError, notReady } from '../../http-requests/http-error.ts';
import { parseFlag, parseTimeout, wholeNumber } from '../../http-requests/parameters.ts';
import type { HttpEnv } from '../../http-requests/raw-path.ts';
import type { AdminRoute } from './admin-route.ts';
import { takeCheckpoint } from './backup-route.ts';
import { readNewMember, readSkipRequest } from './request-bodies.ts';

/** The maximum number of nodes in one membership change. */
const MAX_NODES = 256;

/** The admin routes that work with any state machine. */
export const CLUSTER_ROUTES: readonly AdminRoute[] = [
  {
    method: 'GET',
    path: '/admin/members',
    needs: 'password',
    answer:
      'The members known to this node. Reachability (`heard`, `heardMs`) and replication progress ' +
      '(`match`, `lag`) come from the leader, or from this node if the leader does not respond.',
    handle: (context, service) => sendMembers(context, requireGroup(service)),
  },
  {
    method: 'POST',
    path: '/admin/members',
    parameters: ['force'],
    hasBody: true,
    answer:
      'Adds a node as a learner: `{"id", "incarnation"?, "address"?, "preference"?}`. Omitted fields default ' +
      'to what the receiving node knows about the new one.',
    async handle(context, service) {
      const group = requireGroup(service);
      const member = await readNewMember(context, group.status());
      return changeMembers(context, group, [{ type: 'add', member }]);
    },
  },
  {
    method: 'DELETE',
    path: '/admin/members/{ids}',
    parameters: ['force'],
    answer:
      'Removes one member, or several comma-separated members in one change. `strangers` lists the given names that were not members.',
    async handle(context, service) {
      const group = requireGroup(service);
      const nodes = parseNodes(context);
      const { members } = group.status();
      // Removing a non-member succeeds, but the response mentions it because the name may be a typo.
      const strangers = nodes.filter((node) => !members.some((member) => matchesName(member, node)));
      try {
        await changeMembers(
          context,
          group,
          nodes.map((node) => ({ type: 'remove', node })),
        );
      } catch (error) {
        const self = group.status();
        // This node was among those removed, and learned of its removal before the change returned.
        const gone =
          (error as SmaltiError).code === 'REMOVED' && nodes.some((node) => matchesName(self, node));
        if (!gone) throw error;
      }
      return context.json({ ...(await membersView(group)), strangers });
    },
  },
  {
    method: 'POST',
    path: '/admin/members/{ids}/promote',
    parameters: ['force'],
    answer: 'Promotes learners to voters.',
    handle: (context, service) => changeRoles(context, requireGroup(service), 'promote'),
  },
  {
    method: 'POST',
    path: '/admin/members/{ids}/demote',
    parameters: ['force'],
    answer: 'Demotes voters to learners.',
    handle: (context, service) => changeRoles(context, requireGroup(service), 'demote'),
  },
  {
    method: 'POST',
    path: '/admin/voters/{count}',
    answer: 'Sets the odd number of voters that the group aims for.',
    async handle(context, service) {
      const group = requireGroup(service);
      const count = wholeNumber('count', context.req.param('count') ?? '', MAX_NODES, 'the number of voters');
      await group.members.setVoters(count, { timeoutMs: parseTimeout(context), by: describeCaller(context) });
      return context.json({ ...(await membersView(group)), targetVoters: count });
    },
  },
  {
    method: 'POST',
    path: '/admin/init',
    answer:
      'Permits the discovered nodes to create a cluster. `created` is false if this node already belonged to a cluster. The request fails if the archive has unconfirmed backups of another cluster, or cannot be listed.',
    async handle(context, service) {
      const group = requireGroup(service);
      const created = group.status().cluster === null;
      await group.members.init({ timeoutMs: parseTimeout(context), by: describeCaller(context) });
      return context.json({ ...(await membersView(group)), created });
    },
  },
  {
    method: 'POST',
    path: '/admin/transfer',
    parameters: ['to'],
    answer: 'Transfers leadership to `?to=ID`, or to the most up-to-date voter.',
    async handle(context, service) {
      const group = requireGroup(service);
      const to = context.req.query('to');
      const timeoutMs = parseTimeout(context);
      const before = group.status().leader;
      await group.members.transfer(to, { timeoutMs, by: describeCaller(context) });
      await waitForLeader(group, to ?? null, before, timeoutMs);
      return sendMembers(context, group);
    },
  },
  {
    method: 'POST',
    path: '/admin/skip/{index}',
    hasBody: true,
    answer: 'Makes all nodes skip the command in that entry. The body is `{"reason"}`.',
    async handle(context, service) {
      const group = requireGroup(service);
      const { index, reason } = await readSkipRequest(context);
      const options = { reason, timeoutMs: parseTimeout(context), by: describeCaller(context) };
      const { entry, at, by } = await group.skip(index, options);
      return context.json({
        ...(await membersView(group)),
        skipped: { entry: entry.index, at: at.index, by, reason },
      });
    },
  },
  {
    method: 'POST',
    path: '/admin/checkpoint',
    answer:
      'Takes a checkpoint now. The response has `checkpoint`, with its log index (`marker`) and its size (`bytes`).',
    async handle(context, service) {
      const taken = await takeCheckpoint(context, service);
      return context.json({ ...(await membersView(requireGroup(service))), checkpoint: taken });
    },
  },
];

function changeRoles(
  context: Context<HttpEnv>,
  group: AnyGroup,
  type: 'promote' | 'demote',
): Promise<Response> {
  const changes = parseNodes(context).map((node) => ({ type, node }));
  return changeMembers(context, group, changes);
}

async function changeMembers(
  context: Context<HttpEnv>,
  group: AnyGroup,
  changes: readonly MemberChange[],
): Promise<Response> {
  const options = {
    force: parseFlag(context, 'force'),
    timeoutMs: parseTimeout(context),
    by: describeCaller(context),
  };
  await group.members.change(changes, options);
  return sendMembers(context, group);
}

/** Waits until this node knows the new leader, which can be after the transfer has returned. */
async function waitForLeader(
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

/** Responds with this node's view of the members, which may not include a change that has just succeeded. */
async function sendMembers(context: Context<HttpEnv>, group: AnyGroup): Promise<Response> {
  return context.json(await membersView(group));
}

async function membersView(of: AnyGroup): Promise<Record<string, unknown>> {
  const known = await membersWithProgress(of);
  const { id, role, leader, term, group, cluster, committed, targetVoters } = of.status();
  const members = known.toSorted((a, b) => byName(a.id, b.id));
  return { id, role, leader, term, group, cluster, committed: committed.index, targetVoters, members };
}

/** Parses the comma-separated node names, which form one change. */
function parseNodes(context: Context<HttpEnv>): string[] {
  const nodes = (context.req.param('ids') ?? '').split(',');
  if (nodes.length > MAX_NODES) {
    const text = `lists ${nodes.length} nodes, but one change allows at most ${MAX_NODES}`;
    throw new HttpError(400, 'BAD_REQUEST', text);
  }
  return nodes;
}

function matchesName({ id, incarnation }: Pick<GroupStatus, 'id' | 'incarnation'>, node: string): boolean {
  return node === id || node === memberKey(id, incarnation);
}

function requireGroup(service: NodeService): AnyGroup {
  const { group } = service;
  if (group === null) throw notReady('not-applied');
  return group;
}
