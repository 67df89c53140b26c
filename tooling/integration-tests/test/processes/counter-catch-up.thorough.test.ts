import { until } from '@smalti/config/until';
import { describe, expect, it } from 'vitest';
import { LocalCluster, type LocalNode } from '../../processes/local-cluster.ts';

const LONG_TIMEOUT = { timeoutMs: 20_000 };

/**
 * Sends one add command for each number from 0 to 199. The state machine rejects adding 0, but that command
 * still takes a log entry.
 */
async function addAll({ group }: LocalNode): Promise<void> {
  const adds = Array.from({ length: 200 }, (_, i) => group.execute(i, LONG_TIMEOUT).catch(ignoreZero));
  await Promise.all(adds);
}

function ignoreZero(error: { readonly code?: string }): void {
  if (error.code !== 'REJECTED') throw error;
}

/** Checks that the node has applied the leader's log, and fetched the missing entries from both peers. */
async function expectCaughtUp(
  node: LocalNode,
  cluster: LocalCluster,
  value: number,
  batchEntries: number,
): Promise<void> {
  const { index } = (await cluster.leader()).group.status().committed;
  await node.group.when.reaches('applied', index, LONG_TIMEOUT);
  expect(node.machine.value).toBe(value);
  const sync = await until('it fetches no more', () => {
    const { sync: now } = node.group.status();
    return now?.session === null && now;
  });
  expect(sync.failure).toBeNull();
  expect(sync.totals.done).toBeGreaterThan(0);
  expect(sync.totals.entries).toBeGreaterThan(150);
  const others = [...cluster.nodes.keys()].filter((id) => id !== node.id);
  const bySource: Readonly<Record<string, number>> = sync.totals.bySource;
  const served = others.filter((id) => bySource[id] !== undefined);
  // If there are enough batches, both peers serve some.
  if (batchEntries < 50) expect(served).toEqual(others);
  else expect(served.length).toBeGreaterThan(0);
}

describe('catching up on real sockets and disks', () => {
  it.each([7, 20, 100, 1000])(
    'with %d entries per request: 19,900, and then 39,800 through a follower',
    async (batchEntries) => {
      await using cluster = await LocalCluster.start({ batchEntries });
      const [joiner, other] = cluster.followers;
      if (joiner === undefined || other === undefined) throw new Error('two follow');
      await cluster.stop(joiner.id);
      await addAll(await cluster.leader());
      await expectCaughtUp(await cluster.boot(joiner.id), cluster, 19_900, batchEntries);
      await cluster.stop(other.id);
      await addAll(cluster.nodes.get(joiner.id) as LocalNode);
      await expectCaughtUp(await cluster.boot(other.id), cluster, 39_800, batchEntries);
    },
  );
});
