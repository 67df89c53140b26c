import { needs } from '@smalti/config/requirements';
import { until } from '@smalti/config/until';
import { describe, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { http } from '../../processes/http.ts';
import { Namespaces } from '../../processes/namespaces.ts';
import { Operator, tokenFlags } from '../../processes/operator.ts';

const LONG_TIMEOUT = { timeout: 90_000 };

/**
 * Bootstraps a group on the first node and joins the others to it. `own` returns each node's additional
 * flags.
 */
async function bootstrapCluster(
  cluster: Cluster,
  own: (node: ClusterNode) => readonly string[],
): Promise<void> {
  const [first, ...others] = cluster.nodes;
  if (first === undefined) throw new Error('there is a first');
  const token = tokenFlags(cluster.directory);
  first.launch(['--bootstrap', ...token, ...own(first)]);
  await first.ready();
  for (const node of others) node.launch(['--join', first.listen, ...token, ...own(node)]);
  await cluster.ready();
  await new Operator(cluster).untilRoles('n1 voter, n2 voter, n3 voter');
}

/** Returns each member's address as this node reports it. */
async function memberAddresses(node: ClusterNode): Promise<Readonly<Record<string, string>>> {
  const { members } = (await node.status()) as unknown as {
    readonly members: readonly { readonly id: string; readonly address: string }[];
  };
  return Object.fromEntries(members.map(({ id, address }) => [id, address]));
}

/** Resolves when the node lists the members at these addresses. */
async function untilListed(node: ClusterNode, where: Readonly<Record<string, string>>): Promise<void> {
  await until(`${node.id} finds the others`, async () => {
    const found = await memberAddresses(node);
    if (JSON.stringify(found) !== JSON.stringify(where)) throw new Error(JSON.stringify(found));
    return true;
  });
}

async function expectWritable(nodes: readonly ClusterNode[]): Promise<void> {
  for (const node of nodes) {
    await until(`${node.id} takes a write`, async () => {
      const { status, body } = await http(node.http, `/kv/${node.id}`, { method: 'PUT', body: node.id });
      if (status >= 300) throw new Error(body);
      return true;
    });
  }
}

describe('nodes that listen on all addresses of their machines', needs('namespaces'), () => {
  it(
    'are reached at the right ones, and continue when the node that all joined through is lost',
    LONG_TIMEOUT,
    async () => {
      using namespaces = new Namespaces(3);
      await using cluster = await Cluster.plan({ joining: true, timing: FAST_ELECTIONS, namespaces });
      await bootstrapCluster(cluster, ({ location }) => ['--listen', `0.0.0.0:${location.ports.listen}`]);
      const [first, ...others] = cluster.nodes;
      const where = Object.fromEntries(cluster.nodes.map(({ id, listen }) => [id, listen]));
      for (const node of cluster.nodes) await untilListed(node, where);

      await first?.kill();
      await cluster.leader(others);
      await expectWritable(others);
    },
  );
});
