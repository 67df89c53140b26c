import { ErrorReply, RespClient } from '@smalti/config/resp-client';
import type { Cluster } from './cluster.ts';
import type { ClusterNode } from './cluster-node.ts';
import type { KnownWrites } from './known-writes.ts';

const CONCURRENCY = 200;

/** Reads these keys from a node with linearizable reads. */
export async function readAll(
  node: Pick<ClusterNode, 'resp'>,
  keys: readonly string[],
): Promise<Map<string, string | null>> {
  const client = await RespClient.connect(node.resp);
  try {
    const values = new Map<string, string | null>();
    for (let at = 0; at < keys.length; at += CONCURRENCY) {
      const part = keys.slice(at, at + CONCURRENCY);
      const replies = await Promise.all(part.map((key) => client.call('GET', key)));
      for (const [i, key] of part.entries()) {
        const reply = replies[i] ?? null;
        if (reply instanceof ErrorReply) throw reply;
        values.set(key, reply === null ? null : String(reply));
      }
    }
    return values;
  } finally {
    client.close();
  }
}

/**
 * Checks that every node has all acknowledged writes and no unexpected ones, and that the replicas are equal.
 * Returns the violations.
 */
export async function auditCluster(cluster: Cluster, writes: KnownWrites): Promise<string[]> {
  const names = [...writes.keys.map(({ name }) => name), writes.counter];
  const faults: string[] = [];
  for (const node of cluster.nodes) {
    const found = writes.audit(await readAll(node, names));
    faults.push(...found.map((fault) => `${node.id}: ${fault}`));
  }
  await cluster.converge();
  return faults;
}
