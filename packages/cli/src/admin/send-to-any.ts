import { type AdminRequest, type Failure, type NodeAnswer, sendRequest } from '../requests/http-request.ts';
import type { AdminSettings } from '../settings/admin-settings.ts';

/** The failures after which another node may succeed. */
const TRY_NEXT_NODE_CODES: ReadonlySet<string> = new Set([
  'UNREACHABLE',
  'NOT_READY',
  'ADMIN_DISABLED',
  'GROUP_CLOSED',
  'STOPPED',
  'REMOVED',
  'DIVERGED',
]);

/**
 * Tries the nodes in turn until one accepts the request. It moves to the next node only if the previous node
 * certainly did nothing. Most requests are safe to repeat, but an operator should inspect an unknown outcome.
 */
export async function sendToAny(settings: AdminSettings, request: AdminRequest): Promise<NodeAnswer> {
  let last: NodeAnswer | null = null;
  for (const address of settings.http) {
    last = await sendRequest(address, request, settings, settings.timeoutMs);
    if (last.ok) return last;
    const { failure } = last;
    // `NOT_FOUND` without a reason means that the node does not know the URL path.
    if (failure.code === 'NOT_FOUND' && failure.reason === null) {
      const message = `${address}: this node runs a release without this command; upgrade it, or name an upgraded node with --http`;
      last = { ok: false, failure: { ...failure, message } };
    } else if (!shouldTryNextNode(failure) || (request.isAdditive && failure.outcome === 'unknown'))
      return last;
  }
  if (last === null) throw new Error('at least one address is required');
  return last;
}

/**
 * A `skip` command must go to the leader, because only the leader knows at which log entry the other nodes'
 * state machines have failed.
 */
function shouldTryNextNode({ code, reason }: Failure): boolean {
  return TRY_NEXT_NODE_CODES.has(code) || (code === 'SKIP_REFUSED' && reason === 'not-leader');
}
