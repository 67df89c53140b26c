import type { KvMachine, KvQuery } from '@smalti/keyspace';
import type { QueueView } from '@smalti/keyspace/internal/wire';

/**
 * The metrics and the out-of-memory advice examine at most this many queues, because the scan blocks the
 * event loop.
 */
export const MAX_QUEUES_SCANNED = 1_000;

/**
 * Runs a query on the local state, and parses its JSON result. This works at every state machine version,
 * because no other member has to decode the query.
 */
export function queryJson<Answer>(machine: KvMachine, query: KvQuery): Answer {
  const result = machine.query(query);
  if (result.kind === 'value' && result.value !== null) return JSON.parse(result.value) as Answer;
  throw new Error(`unexpected result of ${query.op}: ${result.kind}`);
}

/** Returns the first {@link MAX_QUEUES_SCANNED} queues in the order of their names. */
export function scanQueues(machine: KvMachine): readonly QueueView[] {
  const all: QueueView[] = [];
  while (all.length < MAX_QUEUES_SCANNED) {
    const after = all.at(-1)?.name ?? null;
    const page = queryJson<QueueView[]>(machine, { op: 'queues', after, scheduled: false });
    if (page.length === 0) break;
    all.push(...page);
  }
  return all.slice(0, MAX_QUEUES_SCANNED);
}

/** Decodes a stored latin1 string as UTF-8. Invalid bytes become U+FFFD. */
export function storedText(stored: string): string {
  return Buffer.from(stored, 'latin1').toString();
}

/** Percent-encodes a stored name, so that it fits into a URL and different bytes stay different. */
export function percentEncoded(stored: string): string {
  return stored.replaceAll(/[^\w.:~-]/g, (byte) => `%${byte.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
