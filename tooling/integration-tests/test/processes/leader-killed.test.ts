import { expect, it } from 'vitest';
import { auditCluster } from '../../processes/audit.ts';
import { Cluster } from '../../processes/cluster.ts';
import { Load } from '../../processes/writers.ts';

/** Writes must resume within this many milliseconds after the leader is killed. */
const MAX_WRITE_OUTAGE_MS = 10_000;

it('kill -9 of the leader under load: writes continue, and it returns to the same state', async () => {
  await using cluster = await Cluster.start();
  await using load = new Load(cluster.nodes);
  await load.writes.acknowledgedSince(0, 500);
  const figures: number[] = [];
  for (let round = 0; round < 2; round++) {
    const leader = await cluster.leader();
    await leader.kill();
    const killed = performance.now();
    const again = (await load.writes.acknowledgedSince(killed)) - killed;
    expect(again).toBeLessThan(MAX_WRITE_OUTAGE_MS);
    figures.push(Math.round(again));
    await load.writes.acknowledgedSince(killed, 300);
    leader.launch();
    await leader.ready();
    await cluster.convergeUnderLoad();
  }
  const writes = await load.stop();
  expect(await auditCluster(cluster, writes)).toEqual([]);
  const { acknowledged, refused, unknown } = writes;
  console.log(
    `leader killed: writes went on after ${figures.join(' and ')} ms; ` +
      `${acknowledged} acknowledged, ${refused} refused, ${unknown} unknown`,
  );
});
