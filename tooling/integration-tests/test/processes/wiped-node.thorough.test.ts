import { cpSync } from 'node:fs';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { auditCluster } from '../../processes/audit.ts';
import { Cluster } from '../../processes/cluster.ts';
import { Prober, successfulAnswers } from '../../processes/prober.ts';
import { Load } from '../../processes/writers.ts';

it('H5: a node that lost its disk returns as a new incarnation, catches up, and does not count for the quorum', {
  timeout: 60_000,
}, async () => {
  // With the default policy, the node would become a voter again after keeping up for two seconds.
  await using cluster = await Cluster.start({ flags: ['--policy', 'none'] });
  await using load = new Load(cluster.nodes, 4);
  await load.writes.acknowledgedSince(0, 300);
  const wiped = cluster.others(await cluster.leader())[0] ?? cluster.node('n1');
  const before = await wiped.status();
  await wiped.kill();
  wiped.wipe();
  wiped.launch();
  await until('the wiped node has caught up', async () => {
    const { applied, digest } = await wiped.status();
    return applied >= before.applied && digest !== null;
  });
  const after = await wiped.status();
  expect(after.incarnation).not.toBe(before.incarnation);
  expect(after.cluster).toBe(before.cluster);
  expect(after.voter).toBe(false);
  // Once the node is listed as a learner, it has no problem to report.
  expect(after.trouble ?? 'not counted').toMatch(/not counted/);
  const writes = await load.stop();
  expect(await auditCluster(cluster, writes)).toEqual([]);

  // Two of three processes are alive, but only one of the two voters, so nothing can be committed.
  const leader = await cluster.leader();
  const other = cluster.others(leader).find((node) => node !== wiped);
  if (other === undefined) throw new Error('there are three');
  await other.kill();
  const { committed } = await leader.status();
  await using alone = new Prober(leader, 'with one voter', 'must not be');
  await using uncounted = new Prober(wiped, 'with one voter', 'must not be');
  await until('the only voter has given up leading', async () => (await leader.status()).role !== 'leader');
  const reported = alone.writes.length + uncounted.writes.length;
  await until('both were asked again', () => alone.writes.length + uncounted.writes.length > reported + 4);
  await alone.stop();
  await uncounted.stop();
  const answers = [...alone.writes, ...alone.reads, ...uncounted.writes, ...uncounted.reads];
  expect(successfulAnswers(answers)).toEqual([]);
  expect((await leader.status()).committed).toBe(committed);

  other.launch();
  await Promise.all([leader.ready(), other.ready()]);
  expect(await auditCluster(cluster, writes)).toEqual([]);
});

it('a node that starts from an image of its earlier disk fails, and names the newer directory', {
  timeout: 60_000,
}, async () => {
  await using cluster = await Cluster.start({ flags: ['--promote-after', '200'] });
  const node = cluster.others(await cluster.leader())[0] ?? cluster.node('n1');
  const { data } = node.location;
  await node.kill();
  cpSync(data, `${data}-image`, { recursive: true });
  node.wipe();
  node.launch();
  await node.ready();
  const { incarnation } = await node.status();
  await node.kill();
  node.wipe();
  cpSync(`${data}-image`, data, { recursive: true });
  node.launch();
  expect(await node.ended).toEqual({ code: 1, signal: null });
  expect(node.output).toContain(`another data directory (incarnation ${incarnation})`);
});
