import { join } from 'node:path';
import { RespClient } from '@smalti/config/resp-client';
import { until } from '@smalti/config/until';
import { expect, it } from 'vitest';
import { Cluster, FAST_ELECTIONS } from '../../processes/cluster.ts';
import type { ClusterNode } from '../../processes/cluster-node.ts';
import { Operator, tokenFlags } from '../../processes/operator.ts';
import { SteadyWrites } from '../../processes/steady-writes.ts';

const VOTERS = 'n1 voter, n2 voter, n3 voter';

async function callRedis(node: ClusterNode, ...words: string[]): Promise<string> {
  const client = await RespClient.connect(node.resp);
  try {
    return String(await client.call(...words));
  } finally {
    client.close();
  }
}

it('H49: two of three nodes are lost permanently: a new cluster has all the data of the third', {
  timeout: 120_000,
}, async () => {
  const checkpoints = { everyEntries: 200, keepBytes: 1_024 };
  await using cluster = await Cluster.plan({ timing: FAST_ELECTIONS, joining: true, checkpoints });
  const operator = new Operator(cluster);
  const token = tokenFlags(cluster.directory);
  const [first, second, third] = cluster.nodes as [ClusterNode, ClusterNode, ClusterNode];
  first.launch(['--bootstrap', ...token]);
  await first.ready();
  for (const node of [second, third]) node.launch(['--join', first.listen, ...token]);
  await cluster.ready();
  await operator.untilRoles(VOTERS);

  await using load = new SteadyWrites(cluster);
  await load.untilMore(1_000);
  const session = await callRedis(second, 'SMALTI.SESSION');
  expect(await callRedis(second, 'SMALTI.EXEC', session, '1', '0', 'INCRBY', 'counted once', '5')).toBe('5');
  await load.stop();
  const [before] = await cluster.converge();
  const data = join(cluster.directory, 'recovered');
  const look = ['recover', third.location.data, '--id', 'n3', '--key-file', cluster.keyFile];
  const recover = [...look, '--data', data, '--listen', third.listen];

  // Recovery is refused while the third node and one other are running, because the two could still form a
  // majority.
  const inUse = await operator.run([...look, '--dry-run'], []);
  expect([inUse.code, inUse.error]).toEqual([1, expect.stringContaining('STORAGE_LOCKED')]);
  await Promise.all([first, third].map((node) => node.kill()));
  first.wipe();
  const early = await operator.run([...recover, '--yes', 'anything'], []);
  expect([early.code, early.error]).toEqual([
    1,
    expect.stringMatching(/ALREADY_BORN .*n2 is running\. Together with n3/),
  ]);
  await second.kill();

  // The recover command reports what the third node's directory holds, and changes nothing without
  // confirmation.
  const found = JSON.parse(await operator.mustRun(...look, '--dry-run', '--json'));
  expect(found).toMatchObject({
    cluster: before?.cluster,
    members: ['n1', 'n2', 'n3'],
    lost: 0,
    doubt: false,
  });
  expect(found.last.index).toBeGreaterThanOrEqual(before?.committed ?? 0);
  const refused = await operator.run(recover, []);
  expect([refused.code, refused.error]).toEqual([2, expect.stringContaining(found.words)]);
  const made = JSON.parse(await operator.mustRun(...recover, '--yes', found.words, '--json')).new;
  const belongs = ['--cluster', made.cluster, ...token];

  // The old directory cannot be started by mistake.
  third.launch(['--bootstrap', ...token]);
  expect((await third.ended).code).toBe(1);
  expect(third.output).toMatch(/STORAGE_FOREIGN .*its cluster was abandoned/);
  third.launch(['--bootstrap', '--data', data, ...belongs]);
  await third.ready();
  const [alone] = await cluster.converge([third]);
  expect(alone).toMatchObject({ cluster: made.cluster, digest: { sha256: before?.digest?.sha256 } });

  // A member of the old cluster comes back with its data. It is refused, and reports why.
  second.launch(['--join', third.listen, ...token]);
  const stranger = await until('it is refused', async () =>
    (await second.status()).refusals.find(({ code }) => code === 'WRONG_CLUSTER'),
  );
  expect(stranger.detail).toContain(made.cluster);
  expect((await second.status()).online).toBe(false);
  await second.kill();
  second.wipe();

  for (const node of [first, second]) node.launch(['--join', third.listen, ...belongs]);
  await operator.untilRoles(VOTERS, 30_000);
  await cluster.ready();
  await cluster.converge();
  for (const node of cluster.nodes) expect(await load.audit(node)).toEqual([]);
  // The sequence number was used in the old cluster, so the command is not applied again.
  const again = ['SMALTI.EXEC', session, '1', '0', 'INCRBY', 'counted once', '5'];
  expect(await callRedis(first, ...again)).toBe('5');
  expect(await callRedis(first, 'SMALTI.EXEC', session, '2', '1', 'INCRBY', 'counted once', '1')).toBe('6');
});
