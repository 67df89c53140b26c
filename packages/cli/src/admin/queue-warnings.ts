import type { QueueListing, QueueSummary } from '@smalti/node/internal/view';
import { type Failure, sendRequest } from '../requests/http-request.ts';
import type { AdminSettings } from '../settings/admin-settings.ts';
import { printable } from '../terminal/format.ts';
import { formatQueueState, formatTable } from './job-views.ts';

/** `smalti status` stops reading pages at this many queues, or after this many requests. */
const MAX_QUEUES = 20;
const MAX_REQUESTS = 20;

/** The queues that have dead jobs or are paused, or the reason why they are unknown. */
export type QueueWarnings =
  { readonly queues: readonly QueueSummary[]; readonly hasMore: boolean } | { readonly failure: Failure };

/** Returns null if the node has no such listing, because it runs a custom machine. */
export async function fetchQueueWarnings(
  address: string,
  settings: AdminSettings,
): Promise<QueueWarnings | null> {
  const queues: QueueSummary[] = [];
  for (let [query, requests] = ['', 1]; ; requests++) {
    const request = { method: 'GET', path: `/queues/attention${query}`, body: null } as const;
    const answer = await sendRequest(address, request, settings, settings.timeoutMs);
    if (!answer.ok) return answer.failure.code === 'NOT_FOUND' ? null : { failure: answer.failure };
    const { queues: found = [], next = null } = answer.body as Partial<QueueListing>;
    queues.push(...found);
    if (next === null || queues.length >= MAX_QUEUES || requests === MAX_REQUESTS)
      return { queues, hasMore: next !== null };
    query = `?after=${next}`;
  }
}

/**
 * Formats the queues with the addresses of their pages in the node's dashboard. Returns an empty string if
 * there are none.
 */
export function showQueueWarnings(warnings: QueueWarnings, address: string, { tls }: AdminSettings): string {
  if ('failure' in warnings)
    return `\nthe state of the queues is unknown: ${printable(warnings.failure.message)}\n`;
  const dashboard = `${tls == null ? 'http' : 'https'}://${address}/`;
  const rows = warnings.queues.map((queue) => [
    queue.name,
    formatQueueState(queue),
    String(queue.dead),
    String(queue.waiting),
    `${dashboard}#queues/${queue.encodedName}/${queue.dead > 0 ? 'dead' : 'waiting'}`,
  ]);
  const shown =
    rows.length === 0
      ? ''
      : `\n${formatTable('queues', ['QUEUE', 'STATE', 'DEAD', 'WAITING', 'PAGE'], rows)}`;
  return warnings.hasMore ? `${shown}more queues may have dead jobs or be paused: see ${dashboard}\n` : shown;
}
