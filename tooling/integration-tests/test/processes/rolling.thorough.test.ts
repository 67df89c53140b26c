import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const LONG_TIMEOUT = { timeout: 120_000 };
/** The timing after the rolling restart. Every value differs from the initial timing. */
const NEW_TIMING = { heartbeatMs: 80, electionMinMs: 500, electionMaxMs: 1_000, diskStallMs: 1_500 };
/** Three elections of maximum length, plus a margin for a busy machine. */
const ONE_ELECTION_MS = 5_000;
const WRITES_PER_PHASE = 100;

/** Restarts the nodes one by one, waiting for each to be back before restarting the next. */
async function restartAll(cluster: Cluster, load: SteadyWrites, more: readonly string[] = []): Promise<void> {
  for (const node of cluster.nodes) {
    expect(await node.stop()).toEqual({ code: 0, signal: null });
    node.launch(more);
    await node.ready();
    await load.untilMore(WRITES_PER_PHASE);
  }
}

/** Returns the nodes' group identity, which must not depend on their flags. */
async function fetchIdentities(nodes: readonly ClusterNode[]): Promise<readonly string[]> {
  const statuses = await Promise.all(nodes.map((node) => node.status()));
  const members = statuses.map(({ members: all }) =>
    all.map(({ id, incarnation }) => `${id}@${incarnation}`).sort(),
  );
  return statuses.map(({ cluster, group }, i) => `${cluster} ${group} ${members[i]?.join()}`);
}

async function verify(cluster: Cluster, load: SteadyWrites, what: string): Promise<void> {
  await load.stop();
  expect(load.failed).toEqual([]);
  const { gapMs, waitMs } = load.takeLongestDelays();
  expect(waitMs).toBeLessThan(ONE_ELECTION_MS);
  for (const node of cluster.nodes) expect(await load.audit(node)).toEqual([]);
  await cluster.converge();
  const { acknowledged, refused, unknown } = load.writes;
  console.log(
    `${what}: ${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown, ` +
      `at most ${gapMs} ms without a write, and ${waitMs} ms for one`,
  );
}

it(
  'H25: a rolling change of every timeout and of the group key, under load: one group throughout',
  LONG_TIMEOUT,
  async () => {
    await using cluster = await Cluster.start({ timing: FAST_ELECTIONS });
    await using load = new SteadyWrites(cluster);
    const before = await fetchIdentities(cluster.nodes);
    const [old, fresh] = ['k'.repeat(32), 'f'.repeat(32)];
    const { group } = await (await cluster.leader()).status();
    writeFileSync(cluster.config, JSON.stringify({ timing: NEW_TIMING }));
    // First all nodes accept both keys, then all prefer the new one, and then the old one is removed.
    for (const [keys, more] of [
      [[old, fresh], []],
      [[fresh, old], []],
      [[fresh], ['--group', group]],
    ] as const) {
      writeFileSync(cluster.keyFile, keys.map((key) => `${key}\n`).join(''));
      await restartAll(cluster, load, more);
    }
    expect(new Set([...before, ...(await fetchIdentities(cluster.nodes))]).size).toBe(1);
    await verify(cluster, load, 'timeouts and key changed');
  },
);
