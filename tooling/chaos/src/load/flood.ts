import { setTimeout as pause } from 'node:timers/promises';
import { ErrorReply, RespClient } from '@smalti/integration-tests/processes';
import type { ChaosNode } from '../cluster/chaos-node.ts';

const VALUE = 'x'.repeat(32 * 1024);
const KEY_COUNT = 8;
const BATCH_WRITES = 4;
const BACK_OFF_MS = 20;
const DEADLINE_MS = 3_000;
/**
 * The pause between batches. Writing faster than a follower can replicate only makes the other nodes' logs
 * longer.
 */
const PAUSE_MS = 10;

/**
 * Grows the logs by writing large values to a few keys, through any node that accepts them, until the
 * condition holds.
 *
 * @throws Error if the condition does not hold within the given milliseconds.
 */
export async function flood(
  what: string,
  nodes: readonly ChaosNode[],
  condition: () => boolean,
  timeoutMs: number,
): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  const isOver = (): boolean => condition() || performance.now() > deadline;
  await Promise.all(
    nodes.map(async (node) => {
      while (!isOver()) {
        const taken = node.server.alive && (await writeBatch(node).catch(() => false));
        await pause(taken ? PAUSE_MS : BACK_OFF_MS);
      }
    }),
  );
  if (!condition()) throw new Error(`timed out after ${timeoutMs} ms of large writes: ${what}`);
}

/** Returns false if the node does not accept the writes now. */
async function writeBatch({ server }: ChaosNode): Promise<boolean> {
  const client = await RespClient.connect(server.resp);
  const timer = setTimeout(() => client.close(), DEADLINE_MS);
  try {
    const sets = Array.from({ length: BATCH_WRITES }, (_, i) =>
      client.call('SET', `flood-${i % KEY_COUNT}`, VALUE),
    );
    const replies = await Promise.all(sets);
    return !replies.some((reply) => reply instanceof ErrorReply);
  } finally {
    clearTimeout(timer);
    client.close();
  }
}
