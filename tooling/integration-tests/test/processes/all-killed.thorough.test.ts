import { expect, it } from 'vitest';
import { auditCluster } from '../../processes/audit.ts';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import { Load } from '../../processes/writers.ts';

const TIMES = 10;

it(`kill -9 of all three under load, ${TIMES} times: every acknowledged write survives`, {
  timeout: 120_000,
}, async () => {
  await using cluster = await Cluster.start({ timing: FAST_ELECTIONS });
  await using load = new Load(cluster.nodes);
  for (let time = 0; time < TIMES; time++) {
    await load.writes.acknowledgedSince(performance.now(), 400);
    await Promise.all(cluster.nodes.map((node) => node.kill()));
    cluster.launch();
    await cluster.ready();
  }
  await load.writes.acknowledgedSince(performance.now(), 400);
  const writes = await load.stop();
  expect(await auditCluster(cluster, writes)).toEqual([]);
  const { acknowledged, refused, unknown } = writes;
  console.log(
    `all killed ${TIMES} times: ${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown`,
  );
});
