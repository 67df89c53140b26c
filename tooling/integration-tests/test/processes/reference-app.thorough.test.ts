import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster } from '../../processes/cluster.ts';
import { fill } from '../../processes/fill.ts';

const MAIN = join(import.meta.dirname, '../../../../apps/node-cluster/src/main.ts');
const MISSED_WRITES = 2_000;

/** Returns the reference app without one strategy, with imports that work in any folder. */
function mainWithout(strategy: string): string {
  const { resolve } = createRequire(MAIN);
  return readFileSync(MAIN, 'utf8')
    .replace(new RegExp(`^import \\{ ${strategy} \\}.*\\n`, 'm'), '')
    .replace(new RegExp(`, ${strategy}\\(.*?\\)|${strategy}\\(\\), `), '')
    .replace(/from '(.+)'/g, (_, name: string) => `from '${pathToFileURL(resolve(name))}'`);
}

// The options favour the removed strategy: the first case lets the peers compact their logs, and the second
// makes them keep their logs.
it.each([
  ['snapshotSync', 'log-replay', 'snapshot-sync', { everyEntries: 5, keepBytes: 0 }],
  ['logReplay', 'snapshot-sync', 'log-replay', { everyEntries: 5 }],
])(
  'without %s in main.ts, a lagging node catches up by %s',
  { timeout: 120_000 },
  async (removed, used, unused, checkpoints) => {
    // The leader keeps so little of the log in memory that the node needs a strategy.
    await using cluster = await Cluster.plan({
      limits: { windowBytes: 1024 },
      checkpoints,
    });
    const program = join(cluster.directory, 'main.mts');
    writeFileSync(program, mainWithout(removed));
    for (const node of cluster.nodes) node.program = program;
    cluster.launch();
    await cluster.ready(60_000);
    const leader = await cluster.leader();
    const [behind] = cluster.others(leader);
    if (behind === undefined) throw new Error('the cluster has three nodes');
    await behind.kill();
    for (let round = 0; round < 10; round++) await fill(leader, MISSED_WRITES / 10, `${round}`.repeat(100));
    const { committed } = await until('the group has agreed on a checkpoint', async () => {
      const now = await leader.status();
      return now.checkpoints?.kept.some(({ agreed }) => agreed) === true && now;
    });

    behind.launch();
    const status = await until(
      'the node has caught up',
      async () => {
        const now = await behind.status();
        return now.applied >= committed && now.sync?.session === null && now;
      },
      60_000,
    );
    await cluster.converge();

    const { plugins } = status as unknown as { plugins: { kind: string; name: string }[] };
    expect(plugins.filter(({ kind }) => kind === 'strategies').map(({ name }) => name)).toEqual([
      `@smalti/${used}`,
    ]);
    expect(behind.output).toContain(`catching up with ${used}`);
    for (const node of cluster.nodes) expect(node.output).not.toContain(unused);
    // An installed checkpoint replaces the log. With log replay alone, no node compacts its log.
    expect(status.log.first > 1).toBe(used === 'snapshot-sync');
  },
);
