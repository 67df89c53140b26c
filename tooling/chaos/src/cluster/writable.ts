import { setTimeout as pause } from 'node:timers/promises';
import { RespClient } from '@smalti/integration-tests/processes';
import type { ChaosNode } from './chaos-node.ts';

const ATTEMPT_TIMEOUT_MS = 1_000;
const PAUSE_MS = 50;

/** Returns the milliseconds until any node acknowledged a write, or null on timeout. */
export async function timeUntilWritable(
  nodes: readonly ChaosNode[],
  timeoutMs: number,
): Promise<number | null> {
  const began = performance.now();
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), timeoutMs);
  const attempts = nodes.map((node) => untilWritten(node, late.signal));
  try {
    await Promise.any(attempts);
    return performance.now() - began;
  } catch {
    return null;
  } finally {
    clearTimeout(timer);
    late.abort();
    await Promise.allSettled(attempts);
  }
}

async function untilWritten({ server }: ChaosNode, late: AbortSignal): Promise<void> {
  while (!late.aborted) {
    try {
      const client = await RespClient.connect(server.resp, ATTEMPT_TIMEOUT_MS);
      const close = (): void => client.close();
      const timer = setTimeout(close, ATTEMPT_TIMEOUT_MS);
      late.addEventListener('abort', close, { once: true });
      try {
        if ((await client.call('SET', `writable-${server.id}`, 'yes')) === 'OK') return;
      } finally {
        clearTimeout(timer);
        late.removeEventListener('abort', close);
        client.close();
      }
    } catch {
      // The node is down, or has just gone down.
    }
    await pause(PAUSE_MS);
  }
  throw new Error('not in time');
}
