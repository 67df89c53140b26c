import { RespClient } from '@smalti/config/resp-client';
import type { ClusterNode } from './cluster-node.ts';

const PIPELINE_DEPTH = 500;

/**
 * Sets `count` keys, in pipelines.
 * @throws Error if a write is not acknowledged.
 */
export async function fill(node: ClusterNode, count: number, value: string): Promise<void> {
  const client = await RespClient.connect(node.resp);
  for (let from = 0; from < count; from += PIPELINE_DEPTH) {
    const sets = Array.from({ length: Math.min(PIPELINE_DEPTH, count - from) }, (_, i) =>
      client.call('SET', `fill-${from + i}`, value),
    );
    for (const reply of await Promise.all(sets)) {
      if (reply !== 'OK') throw new Error(`a write was answered with ${String(reply)}`);
    }
  }
  client.close();
}
